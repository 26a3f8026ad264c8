// Prints the stack of an error that the consensus thread throws: the data directory is a file.
import { Cluster } from 'bellwether';
import { Counter } from './next/counter.js';

const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
Cluster.start({ id: 1, peers, dataDir: 'package.json', stateMachine: new Counter() }).catch(
  (error) => console.log(error.cause.stack),
);
