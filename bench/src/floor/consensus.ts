// A minimal consensus process: node 1 always leads, and an entry is committed once two disks have
// it.
import { constants, ftruncateSync, openSync, write } from 'node:fs';
import { connect, createServer, Socket } from 'node:net';
import { POLL_INTERVAL_MS } from '../limits.ts';
import type { ServerPlan } from '../zoo-config.ts';
import { Kind, LEADER_ID, openLine, type Message } from './line.ts';

const RECORD = Buffer.alloc(250, 1);
const LOG_BYTES = 64 * 1024 * 1024;

const plan = JSON.parse(process.argv[2]!) as ServerPlan;
const isLeader = plan.id === LEADER_ID;
const leader = plan.peers.find(({ id }) => id === LEADER_ID)!;
const log = openSync(
  `${plan.dataDirectory}/entries`,
  constants.O_CREAT | constants.O_WRONLY | constants.O_DSYNC,
);
const toService = openLine(new Socket({ fd: 3 }), onMessage);
/** The followers, or the leader. */
const toPeers: Message[] = [];
/** The origin of each undelivered entry. */
const origins: number[] = [];
/** delivered <= flushed <= flushing <= last */
const index = { last: 0, flushing: 0, flushed: 0, flushedElsewhere: 0, delivered: 0 };

function onMessage(kind: number, at: number, origin: number): void {
  if (kind === Kind.ready) return toService(kind, 0, 0);
  if (kind === Kind.propose && !isLeader) return tellPeers(kind, 0, origin);
  if (kind === Kind.flushed) {
    index.flushedElsewhere = Math.max(index.flushedElsewhere, at);
    return deliver();
  }
  index.last += 1;
  origins.push(origin);
  flush();
  if (isLeader) tellPeers(Kind.append, index.last, origin);
}

function tellPeers(kind: number, at: number, origin: number): void {
  for (const toPeer of toPeers) toPeer(kind, at, origin);
}

function flush(): void {
  if (index.flushing > index.flushed || index.flushed === index.last) return;
  index.flushing = index.last;
  write(log, RECORD, 0, RECORD.length, index.last * RECORD.length, onFlushed);
}

function onFlushed(error: Error | null): void {
  if (error !== null) throw error;
  index.flushed = index.flushing;
  tellPeers(Kind.flushed, index.flushed, 0);
  deliver();
  flush();
}

function deliver(): void {
  while (index.delivered < Math.min(index.flushed, index.flushedElsewhere)) {
    toService(Kind.committed, (index.delivered += 1), origins.shift()!);
  }
}

function onFollower(socket: Socket): void {
  if (toPeers.push(openLine(socket, onMessage)) < plan.peers.length - 1) return;
  tellPeers(Kind.ready, 0, 0);
  toService(Kind.ready, 0, 0);
}

function dial(): void {
  const socket = connect(leader.peerPort, leader.address);
  socket.once('connect', () => toPeers.push(openLine(socket, onMessage)));
  socket.once('error', () => setTimeout(dial, POLL_INTERVAL_MS));
}

ftruncateSync(log, LOG_BYTES);
if (isLeader) createServer(onFollower).listen(leader.peerPort, leader.address);
else dial();
