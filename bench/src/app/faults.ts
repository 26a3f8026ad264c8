// What happens to a singleton when its replica stops, crashes, freezes or blocks.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Signal } from '@bellwether/testbed';
import { say } from '../program.ts';
import { median } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { machineMs } from './load.ts';
import { modeOf, type Replica, withVoters } from './replicas.ts';

const FAULTS = [
  { name: 'SIGTERM', signal: 'SIGTERM' },
  { name: 'kill -9', signal: 'SIGKILL' },
  { name: 'freeze', signal: 'SIGSTOP' },
] as const;
/** Positions in `Voters`. */
const ROLES = [
  { role: 'a follower', at: 1 },
  { role: 'the leader', at: 0 },
] as const;
const BLOCKS = [
  { name: 'the holder, a follower', holder: 1, blocked: 1 },
  { name: 'the holder, the leader', holder: 0, blocked: 0 },
  { name: 'the leader, not the holder', holder: 1, blocked: 0 },
] as const;
const BLOCK_MS = 6_000;
/** A fault comes after one to two times this, so that it meets the timers in any phase. */
const SETTLE_MS = 1_000;
/** Time for which the replicas are still observed after a hand-over or a block. */
const AFTERWARDS_MS = { handOver: 300, block: 3_500 };

/** Starts the singleton on `holder`, with the others standing by. */
async function place(holder: Replica, all: readonly Replica[], file?: string): Promise<void> {
  await holder.ask('declare', file);
  await holder.ask('started');
  await Promise.all(all.filter((one) => one !== holder).map((one) => one.ask('declare', file)));
  await sleep(SETTLE_MS * (1 + Math.random()));
}

/** Counts the moments at which a replica saw the singleton as held after its successor had. */
function countOverlaps(witnessed: string): number {
  const lines = witnessed.trim().split('\n');
  const moments = lines.map((line) => line.split(' ').map(Number) as [number, number]);
  let newest = 0;
  return moments
    .toSorted(([one], [other]) => one - other)
    .filter(([, token]) => token < (newest = Math.max(newest, token))).length;
}

async function handOver(signal: Signal, at: number) {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-bench-'));
  const file = join(directory, 'held');
  try {
    const ms = await withVoters(async (voters) => {
      const holder = voters[at]!;
      await place(holder, voters, file);
      const starts = voters.filter((one) => one !== holder).map((one) => one.ask('started'));
      const faultMs = machineMs();
      holder.signal(signal);
      const startMs = await Promise.race([...starts, sleep(60_000, NaN, { ref: false })]);
      if (!(startMs > faultMs)) throw new Error(`the singleton moved before ${signal}, or never`);
      holder.signal('SIGCONT');
      await sleep(AFTERWARDS_MS.handOver);
      return startMs - faultMs;
    });
    return { ms, overlaps: countOverlaps(readFileSync(file, 'utf8')) };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

export async function measureHandOvers(rounds: number): Promise<string> {
  const rows = [['singleton runs elsewhere after', 'median, ms', 'worst', 'held twice']];
  for (const { name, signal } of FAULTS) {
    for (const { role, at } of ROLES) {
      const [times, title] = [[] as number[], `${name} of ${role}`];
      let overlaps = 0;
      while (times.length < rounds) {
        const result = await handOver(signal, at);
        say(`${title}: ${whole(result.ms)} ms`);
        times.push(result.ms);
        overlaps += result.overlaps;
      }
      rows.push([title, ...[median(times), Math.max(...times), overlaps].map(whole)]);
    }
  }
  return formatTable(rows);
}

function block({ holder, blocked }: (typeof BLOCKS)[number]) {
  return withVoters(async (voters) => {
    await voters[holder].ask('lock');
    await place(voters[holder], voters);
    await Promise.all(voters.map((one) => one.ask('takeEvents')));
    const [{ bad, longestMs }] = await Promise.all([
      voters[2].ask('writeSteadily', BLOCK_MS + AFTERWARDS_MS.block),
      voters[blocked].ask('block', BLOCK_MS),
    ]);
    const events = (await Promise.all(voters.map((one) => one.ask('takeEvents')))).flat();
    if (bad > 0) events.push('write missing');
    if ((await modeOf(voters[0])) !== 'leader') events.push('leader changed');
    return { events, longestMs };
  });
}

export async function measureBlocks(rounds: number): Promise<string> {
  const rows = [
    [
      `event loop blocked for ${BLOCK_MS / 1_000} s on`,
      'lost or moved',
      'longest write elsewhere, ms',
    ],
  ];
  for (const each of BLOCKS) {
    const events: string[] = [];
    let longestMs = 0;
    for (let round = 1; round <= rounds; round++) {
      const result = await block(each);
      say(`blocked ${each.name}: ${result.events.join(', ') || 'nothing happened'}`);
      events.push(...result.events);
      longestMs = Math.max(longestMs, result.longestMs);
    }
    rows.push([each.name, [...new Set(events)].join(', ') || 'nothing', whole(longestMs)]);
  }
  return formatTable(rows);
}
