import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { say } from '../program.ts';
import { peakResidentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import type { Replica, Replicas } from './replicas.ts';

const LOAD_STEP_BYTES = 250e6;
const WRITERS = 8;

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
  await Promise.all(all.map((replica) => replica.ask('blockedMs')));
  const writing = writer?.ask('insert', { writers: WRITERS });
  const seconds = await secondsOf(work);
  await writer?.ask('stop');
  const { rate, failures = 0 } = (await writing) ?? {};
  if (failures > 0) throw new Error(`${failures} inserts failed during "${title}"`);
  const blockedMs = await Promise.all(all.map((replica) => replica.ask('blockedMs')));
  const memoryMb = all.map(({ pid }) => peakResidentMb(pid));
  say(
    `${title}: ${seconds.toFixed(1)} s; blocked ${blockedMs.map(whole).join(', ')} ms; ${memoryMb.map(whole).join(', ')} MB`,
  );
  const worst = [blockedMs, memoryMb].map((values) => whole(Math.max(...values)));
  return [title, seconds.toFixed(1), rate === undefined ? '' : whole(rate), ...worst];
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
  await replica.start();
  await replica.ask('leaderId');
}

/** Memory, pauses, restarts and catching up with a large database. */
export async function measureLarge(replicas: Replicas, bytes: number): Promise<string> {
  const [first] = await replicas.leaderFirst();
  const rows = [await measure(replicas, 'load', undefined, () => fill(first, bytes))];
  const [leader, follower, other] = await replicas.leaderFirst();
  const file = join(replicas.directory, 'backup.db');
  const steps: Readonly<Record<string, () => Promise<unknown>>> = {
    'writes only': () => new Promise((resolve) => setTimeout(resolve, 10_000)),
    'backup on a follower': () => other.ask('backup', file),
    'restart after kill -9': () => restart(follower),
    'new replica catches up': async () => {
      await follower.kill();
      rmSync(follower.dataDir, { recursive: true });
      await restart(follower);
    },
  };
  for (const [title, step] of Object.entries(steps)) {
    rows.push(await measure(replicas, title, leader, step));
    rmSync(file, { force: true });
    await replicas.leaderFirst();
  }
  const restartAll = (): Promise<unknown> => Promise.all(replicas.all.map(restart));
  rows.push(await measure(replicas, 'restart of all after kill -9', undefined, restartAll));
  const counts = new Set(await Promise.all(replicas.all.map((replica) => replica.ask('orders'))));
  if (counts.size > 1) throw new Error('the replicas have different numbers of rows');
  const size = `${whole(bytes / 1e6)} MB database`;
  return formatTable([[size, 'seconds', 'inserts/s', 'longest block, ms', 'peak MB'], ...rows]);
}
