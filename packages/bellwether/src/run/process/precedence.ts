/* Keeps the program's load from costing its supervisor, which shares its memory and CPU quota. */
import { randomInt } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { getPriority, totalmem } from 'node:os';
import { setGroupNiceness, setThreadCpus, threadCpus } from '@bellwether/folder';
import { PROCESS_LIMITS } from '../limits.ts';

const OOM_SCORE = '/proc/self/oom_score_adj';
const OOM_SCORE_MAX = 1_000;
const NICENESS_MAX = 19;

/**
 * Calls `spawn` with a raised OOM score, which all processes of the program inherit. Without memory,
 * the kernel kills the largest process, and that is the supervisor if the program has many workers.
 * The score counts in thousandths of the memory, and rises no further than it must, because it also
 * ranks the program against other services. Neither write needs a privilege.
 */
export function asFirstVictim<T>(spawn: () => T): T {
  const own = textOf(OOM_SCORE);
  const memoryBytes = Math.min(process.constrainedMemory() || Infinity, totalmem());
  const added = Math.ceil((OOM_SCORE_MAX * PROCESS_LIMITS.supervisorBytesMax) / memoryBytes);
  setOomScore(`${Math.min(OOM_SCORE_MAX, Number(own) + added)}`);
  try {
    return spawn();
  } finally {
    setOomScore(own);
  }
}

/**
 * Calls `spawn` without one of the CPUs, if the others can use up the cgroup's quota. In a throttled
 * cgroup, a thread waits for seconds behind hundreds of busy ones, at any priority. On a CPU without
 * them it is first in the queue.
 */
export function leavingOneCpu<T>(spawn: () => T): T {
  const cpus = threadCpus();
  if (cpuQuota() > cpus.length - 1) return spawn();
  // The programs of one machine should not all avoid the same one.
  setThreadCpus(cpus.toSpliced(randomInt(cpus.length), 1));
  try {
    return spawn();
  } finally {
    setThreadCpus(cpus);
  }
}

/**
 * The threads of a cgroup divide its CPU time evenly, so many workers would leave the supervisor too
 * little to renew its lease. Niceness changes only that division. Outside such a cgroup, it would
 * also put the program behind other services.
 *
 * @param members finds the processes that have left the group already
 */
export function lowerPriority(
  leader: number,
  members: () => readonly { readonly group: number }[],
): void {
  if (!hasOwnCpuShare()) return;
  const niceness = Math.min(NICENESS_MAX, getPriority() + PROCESS_LIMITS.niceness);
  setGroupNiceness(leader, niceness);
  for (const { group } of members()) setGroupNiceness(group, niceness);
}

/** True in a cgroup that has the CPU controller. A container sees its own as the root. */
export function hasOwnCpuShare(): boolean {
  const { isVersion1, path } = cpuGroup();
  if (!isVersion1) return existsSync(`/sys/fs/cgroup${path}/cpu.weight`);
  // Only the machine's root has a release agent.
  const has = (file: string): boolean => existsSync(`/sys/fs/cgroup/cpu/${file}`);
  return path !== '/' || (has('cpu.shares') && !has('release_agent'));
}

/** The lowest quota of this cgroup and those above it, in cores. */
function cpuQuota(): number {
  const { isVersion1, path } = cpuGroup();
  const quotas = path.split('/').map((_, at, names) => {
    const group = names.slice(0, at + 1).join('/');
    const [quota, period] = isVersion1
      ? ['quota', 'period'].map((it) => textOf(`/sys/fs/cgroup/cpu${group}/cpu.cfs_${it}_us`))
      : textOf(`/sys/fs/cgroup${group}/cpu.max`).split(' ');
    return Number(quota) / Number(period);
  });
  return Math.min(...quotas.filter((it) => it > 0));
}

function cpuGroup(): { readonly isVersion1: boolean; readonly path: string } {
  const groups = textOf('/proc/self/cgroup');
  const ofVersion1 = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)/m.exec(groups)?.[1];
  const path = ofVersion1 ?? /^0::(.*)/m.exec(groups)?.[1] ?? '';
  return { isVersion1: ofVersion1 !== undefined, path };
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

function setOomScore(score: string): void {
  try {
    writeFileSync(OOM_SCORE, score);
  } catch {
    // A sandbox may lack the file.
  }
}
