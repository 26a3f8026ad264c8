// A minimal service process: replies with zeros once a request is committed. Each client may have
// one request in flight.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { DirectOutput, readDirectly } from '@bellwether/cluster/internal';
import { REPLY_HEADER_BYTES, STAT_BYTES } from '../wire.ts';
import type { ServerPlan } from '../zoo-config.ts';
import { Kind, LEADER_ID, openLine } from './line.ts';

const REPLY = frameOf(0);
/** The load generator checks only that the session id is not 0. */
const SESSION = frameOf(1);

const planText = readFileSync(process.argv[2]!, 'utf8');
const { id, clientPort, address } = JSON.parse(planText) as ServerPlan;
const waiting: DirectOutput[] = [];
const script = fileURLToPath(new URL('./consensus.js', import.meta.url));
const child = spawn(process.execPath, [script, planText], { stdio: [0, 1, 2, 'pipe'] });

const toConsensus = openLine(child.stdio[3] as Socket, (kind, _index, origin) => {
  if (kind === Kind.ready) createServer({ noDelay: true }, onClient).listen(clientPort, address);
  else if (origin === id) waiting.shift()?.write(REPLY);
});

function onClient(socket: Socket): void {
  const output = new DirectOutput(socket);
  readDirectly(socket);
  socket.on('error', () => undefined);
  socket.once('data', (first) => {
    const isWord = first[0] !== 0;
    if (isWord) return void socket.end(`Mode: ${id === LEADER_ID ? 'leader' : 'follower'}\n`);
    output.write(SESSION);
    socket.on('data', () => {
      waiting.push(output);
      toConsensus(Kind.propose, 0, id);
    });
  });
}

function frameOf(fill: number): Buffer {
  const frame = Buffer.alloc(REPLY_HEADER_BYTES + STAT_BYTES, fill);
  frame.writeInt32BE(frame.length - 4);
  return frame;
}
