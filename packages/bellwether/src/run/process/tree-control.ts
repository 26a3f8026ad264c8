import type { StopThread } from '@bellwether/folder';
import type { ProcessTable } from './process-table.ts';
import type { ProcessTree, TreeMarks } from './process-tree.ts';

/** Stops, continues and kills all processes of a program. */
export interface TreeControl {
  /**
   * None runs its own code afterwards. It may be repeated, and returns false if something else has
   * continued one meanwhile.
   *
   * @param patienceMs how long children may keep running while their parents come to a stop
   */
  stop(marks: TreeMarks, patienceMs: number): boolean;
  /** @param which `own` leaves those that were stopped already */
  resume(which: 'own' | 'all'): void;
  /** Returns the pids that it has found. */
  kill(marks: TreeMarks): readonly number[];
}

/**
 * A parent such as a shell or `su` reacts when it sees a child stop. So it is stopped before its
 * children, and continued after them, by which time `wait` has nothing to report.
 *
 * The guard runs the text of this function, so it must use nothing from outside.
 */
export function treeControl(
  table: ProcessTable,
  tree: ProcessTree,
  stopThread: StopThread,
): TreeControl {
  const clock = new Int32Array(new SharedArrayBuffer(4));
  /** Since the latest `resume`: those that got the signal, and those that were seen to be stopped. */
  const [signalled, halted] = [new Set<number>(), new Set<number>()];
  /** In the order of their stops. */
  let members: readonly number[] = [];
  let foreign: ReadonlySet<number> | undefined;
  /** A thread that has been woken in `wait` looks at its children before it looks at the signal. */
  const untilStopped = (pid: number, endMs: number): void => {
    for (const thread of table.threadsOf(pid)) {
      const mayWait = () => /[RS]/.test(table.statOf(pid, `task/${thread}/stat`)?.state ?? '');
      while (mayWait() && performance.now() < endMs) Atomics.wait(clock, 0, 0, 0.05);
    }
  };
  const stop = (marks: TreeMarks, patienceMs: number): boolean => {
    const endMs = performance.now() + patienceMs;
    const [done, awaited] = [new Set<number>(), new Set<number>()];
    let hasHeld = true;
    // A process may have forked just before its stop.
    for (let size = -1; size < done.size;) {
      size = done.size;
      const current = tree.current(marks);
      members = current.map((it) => it.pid);
      for (const { pid, parent } of current.filter((it) => !done.has(it.pid))) {
        if (done.has(parent) && !awaited.has(parent)) untilStopped(parent, endMs);
        awaited.add(parent);
        done.add(pid);
        const state = table.statOf(pid)?.state ?? '?';
        if (halted.has(pid) && /[RS]/.test(state)) hasHeld = false;
        if (state === 'T') halted.add(pid);
        if (state === 'T') continue;
        signalled.add(pid);
        // Another user's process never stops.
        if (!table.signal(pid, 'SIGSTOP')) awaited.add(pid);
        const threads = table.threadsOf(pid);
        if (threads.length > 1) for (const thread of threads) stopThread(pid, thread);
      }
    }
    foreign ??= new Set(members.filter((pid) => !signalled.has(pid)));
    return hasHeld;
  };
  return {
    stop,
    resume(which) {
      if (which === 'all') members = tree.known().map((it) => it.pid);
      for (const pid of members.toReversed())
        if (which === 'all' || !foreign?.has(pid)) table.signal(pid, 'SIGCONT');
      for (const set of [signalled, halted]) set.clear();
      [members, foreign] = [[], undefined];
    },
    kill(marks) {
      // A kill would cut the links from children that no scan has found to their parents.
      tree.find(marks);
      stop(marks, 0);
      const all = tree.known();
      // The kernel continues a stopped group when its last parent in the session ends.
      for (const { pid, group } of all.toReversed()) {
        if (pid === group) table.signal(-group, 'SIGKILL');
        table.signal(pid, 'SIGKILL');
      }
      if (marks.leader) table.signal(-marks.leader, 'SIGKILL');
      return all.map((it) => it.pid);
    },
  };
}
