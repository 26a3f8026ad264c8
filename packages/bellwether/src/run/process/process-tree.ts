import type { ProcessTable } from './process-table.ts';

/** Above the descriptors that shell scripts and socket activation use. */
export const MARK_DESCRIPTOR = 19;

/** What identifies the processes of one start. */
export interface TreeMarks {
  /** In their environment, and in the name of a file that they inherit at `descriptor`. */
  readonly id: string;
  readonly descriptor: number;
  /** The supervisor's pid, or 0. None of them is older than it. */
  readonly supervisor: number;
  /** The first process, which leads their session and group. Absent until it has been started. */
  readonly leader?: number | undefined;
  /** Another process's `seen`. One without marks cannot be found anew once its parent has ended. */
  readonly seen?: readonly Sighting[] | undefined;
}

/** Pids are reused. The start time is 0 if /proc has always hidden the process. */
type Sighting = readonly [pid: number, started: number];

export interface Member {
  /** Negative for a group whose processes /proc hides. */
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Such as T for stopped, or ? if it is hidden. */
  readonly state: string;
  readonly started: number;
}

/** Each list has the living processes, with parents before their children. */
export interface ProcessTree {
  /** Scans /proc. */
  find(marks: TreeMarks): readonly Member[];
  /** The same, with older states, and without a scan while no process has begun or ended. */
  current(marks: TreeMarks): readonly Member[];
  /** Those of the latest scan that are left, with their present states. */
  known(): readonly Member[];
  seen(): readonly Sighting[];
}

/**
 * Finds a program's processes without root or cgroups. One belongs to it if it is in its session,
 * has either mark, or descends from one that does. So a daemon is found even if it has left its
 * parent and its session, and has overwritten its environment.
 *
 * The guard runs the text of this function, so it must use nothing from outside.
 */
export function processTree(table: ProcessTable): ProcessTree {
  let found: readonly Member[] = [];
  let listing: string | undefined;
  let oldest: number | undefined;
  const isMarked = (pid: number, { id, descriptor }: TreeMarks): boolean =>
    table.linkOf(pid, `fd/${descriptor}`).includes(id) ||
    table.read(pid, 'environ').includes(`BELLWETHER_RUN_ID=${id}`);
  const isHidden = (pid: number): boolean =>
    table.mayHide && table.statOf(pid) === undefined && table.exists(pid);
  const find = (marks: TreeMarks, pids = table.list()): readonly Member[] => {
    const { leader, seen = [] } = marks;
    const leaders = leader === undefined ? [] : [leader];
    oldest ??= table.statOf(marks.supervisor)?.started ?? 0;
    const earlier = new Map([...seen, ...found.map((it) => [it.pid, it.started] as const)]);
    const all = pids.flatMap((pid) => table.statOf(pid) ?? []);
    // The caller and its ancestors may have inherited a mark, and all else may descend from them.
    const spared = new Set([process.pid]);
    for (const pid of spared) spared.add(all.find((it) => it.pid === pid)?.parent ?? 1);
    const young = all.filter((it) => it.isAlive && it.started >= oldest! && !spared.has(it.pid));
    const tree = new Map<number, Member>();
    const addHidden = (pid: number, parent: number): void => {
      if (tree.has(pid) || !isHidden(pid)) return;
      tree.set(pid, { pid, parent, group: pid, state: '?', started: earlier.get(pid) ?? 0 });
    };
    for (const it of young) {
      const isKnown = [it.started, 0].includes(earlier.get(it.pid)!);
      if (it.session === leader || isKnown || isMarked(it.pid, marks)) tree.set(it.pid, it);
    }
    for (const { pid } of tree.values()) {
      for (const it of young) if (it.parent === pid) tree.set(it.pid, it);
      if (table.mayHide) for (const child of table.childrenOf(pid)) addHidden(child, pid);
    }
    for (const pid of [...leaders, ...earlier.keys()]) addHidden(Math.abs(pid), 0);
    for (const group of new Set([...leaders, ...earlier.keys(), ...tree.keys()].map(Math.abs))) {
      // A signal also reaches a group that has only zombies, which may never be reaped.
      const isVisible = !isHidden(group) && all.some((it) => it.group === group);
      if (!isVisible) addHidden(-group, group);
    }
    const ordered = [...tree.values()].filter((it) => !tree.has(it.parent));
    for (const { pid } of ordered)
      for (const it of tree.values()) if (it.parent === pid) ordered.push(it);
    listing = pids.join();
    return (found = ordered);
  };
  return {
    find,
    current(marks) {
      const pids = table.list();
      return pids.join() === listing && !table.mayHide ? found : find(marks, pids);
    },
    known: () =>
      (found = found.flatMap((it) => {
        const now = table.statOf(it.pid);
        if (now === undefined) return isHidden(it.pid) ? { ...it, state: '?' } : [];
        return now.isAlive && [now.started, 0].includes(it.started) ? now : [];
      })),
    seen: () => found.map((it) => [it.pid, it.started]),
  };
}
