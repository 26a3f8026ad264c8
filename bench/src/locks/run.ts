// Compares the systems that Node.js programs use for locks, elections and registries.
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { builtFile, checkoutIn } from '../checkout.ts';
import { findEtcd } from '../failover/systems.ts';
import { NODES } from '../limits.ts';
import { parseNumber, splitList, UsageError } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { findBellwether, findZooKeeper, inCheckout } from '../systems.ts';
import { connectBellwether } from './bellwether.ts';
import type { Rival } from './coordination.ts';
import { connectEtcd } from './etcd.ts';
import { connectRedis, findRedis } from './redis.ts';
import { contestTable, speedTable } from './report.ts';
import { measureRound, type Round } from './round.ts';
import { connectZooKeeper } from './zookeeper.ts';

const RIVALS = new Map([
  [
    'bellwether',
    { find: findBellwether, servers: NODES, client: 'its own', connect: connectBellwether },
  ],
  [
    'zookeeper',
    {
      find: findZooKeeper,
      servers: NODES,
      client: 'node-zookeeper-client',
      connect: connectZooKeeper,
    },
  ],
  ['etcd', { find: findEtcd, servers: NODES, client: 'etcd3', connect: connectEtcd }],
  [
    'redis',
    { find: findRedis, servers: 2 * NODES, client: 'redis-semaphore', connect: connectRedis },
  ],
]);
const NAMES = [...RIVALS.keys()];

const USAGE = `Measures locks, elections, registrations and watches from Node.js, on each system that is installed.

usage: npm run bench -- locks [options]
  --seconds N       length of each measurement (default 3)
  --system NAME,... of: ${NAMES.join(', ')} (default: all)
  --rounds N        new clusters of each system, by turns; the tables have medians (default 1)
  --against DIR     the servers and the client of another checkout too
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

function findRival(name: string): Rival[] {
  const rival = RIVALS.get(name);
  if (rival === undefined) {
    throw new UsageError(`--system: unknown value "${name}"; the systems are ${NAMES.join(', ')}`);
  }
  const system = rival.find();
  if (!('missing' in system)) return [{ ...rival, system }];
  say(`${name} is skipped: ${system.missing}`);
  return [];
}

/** The servers and the client of another checkout. */
async function rivalIn(directory: string): Promise<Rival> {
  const file = builtFile(checkoutIn(directory), 'bench/dist/locks/bellwether.js');
  const theirs = (await import(pathToFileURL(file).href)) as {
    connectBellwether: Rival['connect'];
  };
  const system = inCheckout(findBellwether(), directory);
  return { system, servers: NODES, client: 'its own', connect: theirs.connectBellwether };
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      seconds: { type: 'string', default: '3' },
      system: { type: 'string', default: NAMES.join(',') },
      rounds: { type: 'string', default: '1' },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const seconds = parseNumber('--seconds', values.seconds, 1, 3600);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  if (values.write !== undefined) checkPart(values.write);
  // Third-party clients leave rejected promises unhandled when a server dies.
  process.on('unhandledRejection', (error) => say(`within a client: ${String(error)}`));
  const rivals = splitList(values.system).flatMap(findRival);
  if (values.against !== undefined) rivals.push(await rivalIn(values.against));
  const results = rivals.map((rival) => ({ rival, rounds: [] as Round[] }));
  for (let round = 0; round < rounds; round++) {
    for (const result of results) result.rounds.push(await measureRound(result.rival, seconds));
  }
  publish('locks', [speedTable(results), contestTable(results)], values.write);
});
