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

/** Long enough for all replicas to search for their cluster, and for the links to settle afterwards. */
const OUTAGE_MS = { frozen: 3_000, observed: 30_000 };

async function pauseAfter(
  writer: Replica,
  fault: () => Promise<unknown>,
  observedMs = FAULT_MS.observed,
): Promise<string> {
  const writing = writer.ask('writeSteadily', observedMs, PAUSE_MS);
  const [{ bad, longestMs }] = await Promise.all([writing, sleep(FAULT_MS.before).then(fault)]);
  if (bad > 0) throw new Error(`${bad} writes failed`);
  return whole(longestMs);
}

async function freeze(replicas: readonly Replica[], ms: number): Promise<void> {
  for (const replica of replicas) replica.signal('SIGSTOP');
  await sleep(ms);
  for (const replica of replicas) replica.signal('SIGCONT');
}

/** They stay frozen for longer than a failover, and shorter than their sessions. */
async function pauseAfterFreeze(
  replicas: readonly Replica[],
  whom: 'leader' | 'majority',
): Promise<string> {
  const modes = await Promise.all(replicas.map(modeOf));
  const voters = ['leader', 'follower'].flatMap((mode) =>
    replicas.filter((_, at) => modes[at] === mode),
  );
  const victims = voters.slice(0, whom === 'leader' ? 1 : Math.floor(voters.length / 2) + 1);
  const writer = replicas.findLast((one) => !victims.includes(one))!;
  const { frozen, observed } = whom === 'leader' ? FAULT_MS : OUTAGE_MS;
  return pauseAfter(writer, () => freeze(victims, frozen), observed);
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
    await pauseAfterFreeze(replicas, 'leader'),
    await pauseAfterFreeze(replicas, 'majority'),
    await pauseWithoutContention(replicas),
  ];
}

export async function measureScale(counts: readonly number[]): Promise<string> {
  const cpu = ['leader, % of a core', 'follower', 'learner'];
  const faults = [
    'leader killed',
    'replica joins',
    'leader frozen',
    'majority frozen',
    'killed, low contention',
  ];
  const rows = [['replicas', ...cpu, 'longest write, ms', ...faults]];
  for (const count of counts) {
    rows.push([String(count), ...(await withReplicaCount(count, measure))]);
    say(rows.at(-1)!.join(', '));
  }
  return formatTable(rows);
}
