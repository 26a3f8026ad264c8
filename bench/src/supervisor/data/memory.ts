import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeProcesses } from '@bellwether/testbed';
import { say } from '../../program.ts';
import { sum } from '../../queues/contest.ts';
import { whole } from '../../table.ts';
import { guardOf, pidOf } from '../memory.ts';
import { type Member, whenRunning } from '../trio.ts';
import { programPidOf, type Replicated } from './stores.ts';

export const MEMORY_HEAD = [
  "supervisor's RSS, MB",
  'active: steady',
  'peak',
  'standby: steady',
  'peak',
];

/** Returns a row of the table, with the larger of the standbys. A peak is since the last start. */
export async function measureResident(
  when: string,
  { trio }: Replicated,
  settleSeconds: number,
): Promise<string[]> {
  say(`memory: waiting for ${settleSeconds} s`);
  await sleep(settleSeconds * 1000);
  const { active } = await whenRunning(trio);
  const leftOut = [guardOf(active), await programPidOf(active)];
  const totalOf = (member: Member, field: string): number => {
    const pids = nodeProcesses(pidOf(member)).filter((pid) => !leftOut.includes(pid));
    return sum(pids.map((pid) => megabytesOf(pid, field)));
  };
  const figures = [[active], trio.others(active)].flatMap((members) =>
    ['VmRSS', 'VmHWM'].map((field) => Math.max(...members.map((it) => totalOf(it, field)))),
  );
  return [when, ...figures.map(whole)];
}

function megabytesOf(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1]) / 1024;
}
