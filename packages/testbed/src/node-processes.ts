import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { poll } from './poll.ts';

/** Fields of /proc/PID/stat after the name in brackets (proc(5)). */
const STATE_FIELD = 0;
const PARENT_FIELD = 1;

const KILL_DEADLINE_MS = 10_000;

/**
 * Lists a node's processes: the one that was started, then its descendants, which include the
 * consensus process. Without /proc (outside Linux), only the first is known.
 *
 * @param pid the process that was started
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
 * Finds a node's consensus process, or returns undefined if it has not started yet. Other
 * descendants, such as those of a shell that prepares the namespace, are ignored.
 */
export function consensusProcess(pid: number): number | undefined {
  return nodeProcesses(pid)
    .slice(1)
    .find((each) => readProc(each, 'cmdline').includes('consensus-process'));
}

/** Returns true if the process is running. A zombie is not. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  return statOf(pid)[STATE_FIELD] !== 'Z';
}

/** SIGSTOP takes effect thread by thread. True once it has stopped a node, and outside Linux. */
export function isFrozen(pid: number): boolean {
  if (process.platform !== 'linux') return true;
  const threads = nodeProcesses(pid).flatMap((each) => readdirSync(`/proc/${each}/task`));
  // A frozen parent does not reap a child that has just ended.
  return threads.every((thread) => ['T', 'Z'].includes(statOf(Number(thread))[STATE_FIELD]!));
}

/**
 * Signals all processes of a node, to freeze it or to simulate the loss of its machine. If only one
 * is killed, the other lives on for a moment and may transfer leadership.
 */
export function signalNode(pid: number, signal: NodeJS.Signals): void {
  const processes = nodeProcesses(pid);
  // Stop the others first, so that none sees another exit if we are preempted in between.
  if (signal === 'SIGKILL') for (const each of processes.slice(1)) signalProcess(each, 'SIGSTOP');
  for (const each of processes) signalProcess(each, signal);
}

/**
 * Kills all processes of a node, and resolves once they have ended. Call it before removing the
 * node's directory: a consensus process that is still alive writes removed files back.
 */
export async function killNode(node: ChildProcess | number): Promise<void> {
  const hasEnded = typeof node !== 'number' && (node.exitCode ?? node.signalCode) !== null;
  const pid = typeof node === 'number' ? node : node.pid;
  if (hasEnded || pid === undefined) return;
  const processes = nodeProcesses(pid);
  signalNode(pid, 'SIGKILL');
  await poll(`the end of process ${pid}`, KILL_DEADLINE_MS, () =>
    Promise.resolve(processes.some(isAlive) ? undefined : true),
  );
}

/** Signals one process, if it exists. */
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

/** Empty if the process is gone, or outside Linux. */
function statOf(pid: number): readonly string[] {
  const stat = readProc(pid, 'stat');
  // The name may itself contain spaces and brackets, so use the last bracket.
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
