import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { say } from '../program.ts';
import { peakResidentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { watchBlocks, type Blocks } from './blocks.ts';
import { leaderFirst, type Replica, type Replicas } from './replicas.ts';

const LOAD_STEP_BYTES = 250e6;
const WRITERS = 8;

/** This process is idle, so its blocks are pauses of the whole machine. */
let takeOwnBlocks: () => Blocks;

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return (performance.now() - beganMs) / 1000;
}

/** Runs one step while `writer`, if given, inserts. Returns its row of the table. */
async function measure(
  { all }: Replicas,
  title: string,
  writer: Replica | undefined,
  work: () => Promise<unknown>,
): Promise<string[]> {
  await Promise.all(all.map((replica) => replica.ask('blocks')));
  takeOwnBlocks();
  const writing = writer?.ask('insert', { writers: WRITERS });
  const seconds = await secondsOf(work);
  await writer?.ask('stop');
  const inserts = await writing;
  if (inserts?.failures) throw new Error(`${inserts.failures} inserts failed during "${title}"`);
  const blocks = await Promise.all(all.map((replica) => replica.ask('blocks')));
  const worst = [
    blocks.map(({ blockMs }) => blockMs),
    blocks.map(({ delayMs }) => delayMs),
    [takeOwnBlocks().blockMs],
    all.map(({ pid }) => peakResidentMb(pid!)),
  ].map((values) => whole(Math.max(...values)));
  const load = inserts === undefined ? ['', ''] : [inserts.rate, inserts.pauseMs].map(whole);
  const row = [title, seconds.toFixed(2), ...load, ...worst];
  say(row.join('  '));
  return row;
}

async function fill(leader: Replica, bytes: number): Promise<void> {
  for (let loaded = 0; loaded < bytes; loaded += LOAD_STEP_BYTES) {
    await leader.ask('load', Math.min(LOAD_STEP_BYTES, bytes - loaded));
    say(`loaded ${whole(Math.min(loaded + LOAD_STEP_BYTES, bytes) / 1e6)} MB`);
  }
}

/** From the start of the process until it has answered a linearizable read. */
async function restart(replica: Replica): Promise<void> {
  await replica.kill();
  await Promise.all([replica.open(), replica.ask('blocks')]);
  await replica.ask('isLeader');
}

/** Memory, pauses, restarts and catching up with a large database. */
export async function measureLarge(replicas: Replicas, bytes: number): Promise<string> {
  takeOwnBlocks = watchBlocks();
  const [first, second] = await leaderFirst(replicas);
  const restartAll = (): Promise<unknown> => Promise.all(replicas.all.map(restart));
  const rows = [
    await measure(replicas, 'empty: restart of a follower', first, () => restart(second)),
    await measure(replicas, 'empty: restart, without writes', undefined, () => restart(second)),
    await measure(replicas, 'empty: restart of all three', undefined, restartAll),
  ];
  const [loader] = await leaderFirst(replicas);
  rows.push(await measure(replicas, 'load', undefined, () => fill(loader, bytes)));
  const [leader, follower, other] = await leaderFirst(replicas);
  const file = join(replicas.directory, 'backup.db');
  const steps: Readonly<Record<string, () => Promise<unknown>>> = {
    'writes only': () => new Promise((resolve) => setTimeout(resolve, 10_000)),
    'backup on a follower': () => other.ask('backup', file),
    'restart of a follower': () => restart(follower),
    'new replica catches up': async () => {
      await follower.kill();
      // Deleting gigabytes would stall the disk that all replicas share.
      renameSync(follower.place.dataDir, `${follower.place.dataDir}.lost`);
      await restart(follower);
    },
  };
  for (const [title, step] of Object.entries(steps)) {
    rows.push(await measure(replicas, title, leader, step));
    await leaderFirst(replicas);
  }
  rows.push(await measure(replicas, 'restart, without writes', undefined, () => restart(follower)));
  rows.push(await measure(replicas, 'restart of all three', undefined, restartAll));
  const counts = new Set(await Promise.all(replicas.all.map((replica) => replica.ask('orders'))));
  if (counts.size > 1) throw new Error('the replicas have different numbers of rows');
  const size = `${whole(bytes / 1e6)} MB database`;
  const load = ['inserts/s', 'their longest pause, ms'];
  const worst = ['longest block, ms', 'with CPU wait, ms', 'in an idle process, ms', 'peak MB'];
  return formatTable([[size, 'seconds', ...load, ...worst], ...rows]);
}
