import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeProcesses } from '@bellwether/testbed';
import { assert } from '../assert.ts';
import { say } from '../program.ts';
import { formatTable } from '../table.ts';
import { type Member, whenRunning, withIdleReplicas, withSupervisors } from './trio.ts';

const HEAD = ['idle, MB', 'RSS', 'PSS', 'private', 'above the replica: RSS', 'PSS', 'private'];
const COLUMNS = [['Rss'], ['Pss'], ['Private_Clean', 'Private_Dirty']];

/** Supervisors beside replicas of `joinCluster`. Both clusters run at once, and get no request. */
export function measureMemory(settleSeconds: number): Promise<string> {
  return withIdleReplicas((replicas) =>
    withSupervisors([], async (supervisors) => {
      const all = [...replicas.members, ...supervisors.members];
      replicas.start();
      supervisors.start();
      say(`memory: waiting for ${settleSeconds} s`);
      await sleep(settleSeconds * 1000);
      for (const { process } of all) process.assertRunning();
      // Asking for the roles may load code into a replica, so the memory is read first.
      const pids = all.map(pidOf).flatMap(nodeProcesses);
      const memory = new Map(pids.map((pid) => [pid, megabytesOf(pid)]));
      const [{ active }] = await Promise.all([whenRunning(supervisors), replicas.whenHealthy()]);
      assert(memory.has(guardOf(active)), 'the program had started: raise --settle');
      const mean = (group: readonly number[]): number[] =>
        COLUMNS.map((_, at) => sum(group.map((pid) => memory.get(pid)![at]!)) / group.length);
      const [base, guard] = [mean(replicas.members.map(pidOf)), mean([guardOf(active)])];
      const supervisor = mean([pidOf(active)]);
      const row = (name: string, values: readonly number[]): string[] => [
        name,
        ...[...values, ...values.map((mb, at) => mb - base[at]!)].map(format),
      ];
      return formatTable([
        HEAD,
        ['replica of joinCluster', ...base.map(format), '', '', ''],
        row('standby supervisor', mean(supervisors.others(active).map(pidOf))),
        row('active supervisor', supervisor),
        ['its guard', ...guard.map(format), '', '', ''],
        row(
          'both together',
          supervisor.map((mb, at) => mb + guard[at]!),
        ),
      ]);
    }),
  );
}

export const pidOf = ({ process }: Member): number => process.pid!;
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
const format = (mb: number): string => mb.toFixed(1);

export function guardOf(active: Member): number {
  const isGuard = (pid: number): boolean =>
    readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith('lease-guard');
  const guard = nodeProcesses(pidOf(active)).find(isGuard);
  assert(guard !== undefined, 'the active supervisor has a guard');
  return guard;
}

function megabytesOf(pid: number): number[] {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const kilobytes = (field: string): number =>
    Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(rollup)?.[1]);
  return COLUMNS.map((fields) => sum(fields.map(kilobytes)) / 1024);
}
