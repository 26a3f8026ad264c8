import { readdirSync, readFileSync } from 'node:fs';

/** Fields of /proc/PID/stat behind the name in brackets (proc(5)). */
const STATE_FIELD = 0;
const PARENT_FIELD = 1;

/**
 * The processes of a node, which has a second one for its consensus: the one that was started, then
 * its descendants. Without /proc (outside Linux) only the first is known.
 *
 * @param pid of the process that was started
 */
export function nodeProcesses(pid: number): readonly number[] {
  const parents = readParents();
  const found = [pid];
  for (const parent of found) {
    for (const [child, itsParent] of parents) if (itsParent === parent) found.push(child);
  }
  return found;
}

/**
 * The process of a node's consensus. Undefined until the node has started it: other descendants,
 * such as those of a shell that prepares the node's namespace, are not mistaken for it.
 */
export function consensusProcess(pid: number): number | undefined {
  return nodeProcesses(pid)
    .slice(1)
    .find((each) => readProc(each, 'cmdline').includes('consensus-process'));
}

/**
 * Whether a process with this id runs. One that has ended and waits for its parent to notice does
 * not.
 */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  return statOf(pid)[STATE_FIELD] !== 'Z';
}

/**
 * Sends a signal to all processes of a node: freezes it as a whole, or kills it as the loss of its
 * machine would. When only one is killed, the other one lives on for a moment, and may hand over.
 */
export function signalNode(pid: number, signal: NodeJS.Signals): void {
  const processes = nodeProcesses(pid);
  // The caller may lose the processor between two signals, and no process is to see another end.
  if (signal === 'SIGKILL') for (const each of processes.slice(1)) signalProcess(each, 'SIGSTOP');
  for (const each of processes) signalProcess(each, signal);
}

/** Sends a signal to one process, if there is one with this id. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

function readParents(): ReadonlyMap<number, number> {
  const parents = new Map<number, number>();
  if (process.platform !== 'linux') return parents;
  for (const name of readdirSync('/proc')) {
    const pid = Number(name);
    if (Number.isInteger(pid)) parents.set(pid, parentOf(pid));
  }
  return parents;
}

function parentOf(pid: number): number {
  return Number(statOf(pid)[PARENT_FIELD] ?? 0);
}

/** None when the process is gone, or outside Linux. */
function statOf(pid: number): readonly string[] {
  const stat = readProc(pid, 'stat');
  // The name may hold spaces and brackets itself, so the last bracket counts.
  return stat === '' ? [] : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Empty when the process is gone, or outside Linux. */
function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}
