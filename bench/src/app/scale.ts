// The cost of writes, and the pause after a crash, as the number of replicas grows.
import { readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { readCpuUs } from '../cpu.ts';
import { say } from '../program.ts';
import { formatTable, whole } from '../table.ts';
import { modeOf, type Replica, withReplicaCount } from './replicas.ts';

const WARM_UP_MS = 10_000;
const MEASURE_MS = 5_000;
/** A rate that the largest cluster sustains on a small machine. */
const PAUSE_MS = 50;
/** The time before a fault, the length of a freeze, and the time for which writes are observed in all. */
const FAULT_MS = { before: 500, frozen: 2_000, observed: 8_000 };

async function pauseAfter(writer: Replica, fault: () => Promise<unknown>): Promise<string> {
  const writing = writer.ask('writeSteadily', FAULT_MS.observed, PAUSE_MS);
  const [{ bad, longestMs }] = await Promise.all([writing, sleep(FAULT_MS.before).then(fault)]);
  if (bad > 0) throw new Error(`${bad} writes failed`);
  return whole(longestMs);
}

/** It stays frozen for longer than a failover, and shorter than its session. */
async function freeze(leader: Replica): Promise<void> {
  leader.signal('SIGSTOP');
  await sleep(FAULT_MS.frozen);
  leader.signal('SIGCONT');
}

async function pauseAfterFreeze(replicas: readonly Replica[]): Promise<string> {
  const modes = await Promise.all(replicas.map(modeOf));
  const leader = replicas[modes.indexOf('leader')]!;
  return pauseAfter(
    replicas.findLast((one) => one !== leader)!,
    () => freeze(leader),
  );
}

/** Separates the failover from the wait for cores that all replicas share. It cannot be undone. */
async function pauseWithoutContention(replicas: readonly Replica[]): Promise<string> {
  const modes = await Promise.all(replicas.map(modeOf));
  const [writer, ...bystanders] = replicas.filter((_, at) => modes[at] === 'observer');
  if (writer === undefined) return '';
  for (const thread of bystanders.flatMap(({ pid }) => readdirSync(`/proc/${pid}/task`))) {
    setPriority(Number(thread), constants.priority.PRIORITY_LOW);
  }
  return pauseAfter(writer, () => replicas[modes.indexOf('leader')]!.kill());
}

async function measure(replicas: readonly Replica[]): Promise<string[]> {
  const [leader, follower, writer] = [replicas[0]!, replicas[1]!, replicas.at(-1)!];
  const learner = replicas.at(-2)!;
  const observed = [leader, follower, ...((await modeOf(learner)) === 'observer' ? [learner] : [])];
  const cpuUs = (): number[] => observed.map(({ pid }) => readCpuUs([pid!])!);
  await Promise.all(replicas.map((one) => one.ask('declare')));
  await writer.ask('writeSteadily', WARM_UP_MS, 0);
  const beforeUs = cpuUs();
  const { longestMs } = await writer.ask('writeSteadily', MEASURE_MS, PAUSE_MS);
  const percents = cpuUs().map((us, at) => ((us - beforeUs[at]!) / MEASURE_MS / 10).toFixed(1));
  return [
    ...[...percents, ''].slice(0, 3),
    whole(longestMs),
    await pauseAfter(writer, () => leader.kill()),
    await pauseAfter(writer, () => leader.open()),
    await pauseAfterFreeze(replicas),
    await pauseWithoutContention(replicas),
  ];
}

export async function measureScale(counts: readonly number[]): Promise<string> {
  const cpu = ['leader, % of a core', 'follower', 'learner'];
  const faults = ['leader killed', 'replica joins', 'leader frozen', 'killed, low contention'];
  const rows = [['replicas', ...cpu, 'longest write, ms', ...faults]];
  for (const count of counts) {
    rows.push([String(count), ...(await withReplicaCount(count, measure))]);
    say(rows.at(-1)!.join(', '));
  }
  return formatTable(rows);
}
