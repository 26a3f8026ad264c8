// The cost of writes, and the pause after a crash, as the number of replicas grows.
import { setTimeout as sleep } from 'node:timers/promises';
import { readCpuUs } from '../cpu.ts';
import { say } from '../program.ts';
import { formatTable, whole } from '../table.ts';
import { type Replica, withReplicaCount } from './replicas.ts';

const WARM_UP_MS = 10_000;
const MEASURE_MS = 5_000;
/** A rate that the largest cluster sustains on a small machine. */
const PAUSE_MS = 50;
/** The time before a fault, and the time for which writes are observed in all. */
const FAULT_MS = { before: 500, observed: 8_000 };

async function pauseAfter(writer: Replica, fault: () => Promise<unknown>): Promise<string> {
  const writing = writer.ask('writeSteadily', FAULT_MS.observed, PAUSE_MS);
  const [{ bad, longestMs }] = await Promise.all([writing, sleep(FAULT_MS.before).then(fault)]);
  if (bad > 0) throw new Error(`${bad} writes failed`);
  return whole(longestMs);
}

async function measure(replicas: readonly Replica[]): Promise<string[]> {
  const [leader, follower, writer] = [replicas[0]!, replicas[1]!, replicas.at(-1)!];
  const cpuUs = (): number[] => [leader, follower].map(({ pid }) => readCpuUs([pid!])!);
  await Promise.all(replicas.map((one) => one.ask('declare')));
  await writer.ask('writeSteadily', WARM_UP_MS, 0);
  const beforeUs = cpuUs();
  const { longestMs } = await writer.ask('writeSteadily', MEASURE_MS, PAUSE_MS);
  const percents = cpuUs().map((us, at) => ((us - beforeUs[at]!) / MEASURE_MS / 10).toFixed(1));
  return [
    ...percents,
    whole(longestMs),
    await pauseAfter(writer, () => leader.kill()),
    await pauseAfter(writer, () => leader.open()),
  ];
}

export async function measureScale(counts: readonly number[]): Promise<string> {
  const cpu = ['leader, % of a core', 'follower'];
  const rows = [['replicas', ...cpu, 'longest write, ms', 'leader killed', 'replica joins']];
  for (const count of counts) {
    rows.push([String(count), ...(await withReplicaCount(count, measure))]);
    say(rows.at(-1)!.join(', '));
  }
  return formatTable(rows);
}
