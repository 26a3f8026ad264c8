import type * as FileSystem from 'node:fs';

/** Above the descriptors that shell scripts and socket activation use. */
export const MARK_DESCRIPTOR = 19;

type Sighting = readonly [pid: number, started: number];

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

export interface ProcessTree {
  /** Returns the pids of all living processes, from a scan of /proc. */
  find(marks: TreeMarks): number[];
  /** Those that an earlier scan has found, and their states, such as T for stopped. */
  known(): { readonly pid: number; readonly parent: number; readonly state: string }[];
  /** The result of the latest scan. */
  seen(): Sighting[];
  /** Returns the pids that it has found. */
  signal(marks: TreeMarks, signal: NodeJS.Signals): number[];
}

/**
 * Finds a program's processes without root or cgroups. One belongs to it if it is in its session,
 * has either mark, or descends from one that does. So a daemon is found even if it has left its
 * parent and its session, and has overwritten its environment.
 *
 * The guard runs the text of this function, so it must use nothing from outside.
 */
export function processTree(fs: typeof FileSystem): ProcessTree {
  /** The start time of each, because pids are reused. */
  const found = new Map<number, number>();
  let oldest: number | undefined;
  /** A process may end at any moment, or belong to another user. */
  const tried = <T>(action: () => T): T | undefined => {
    try {
      return action();
    } catch {
      return undefined;
    }
  };
  const read = (pid: number, file: string): string =>
    tried(() => fs.readFileSync(`/proc/${pid}/${file}`, 'latin1')) ?? '';
  const statOf = (pid: number) => {
    const text = read(pid, 'stat');
    // The fields of proc_pid_stat(5) from the third on. The name before them may have any text.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const [parent, session, threads, started] = [1, 3, 17, 19].map((at) => Number(fields[at]));
    const state = fields[0]!;
    const isAlive = text !== '' && (!'ZX'.includes(state) || threads! > 1);
    return { pid, state, isAlive, parent: parent!, session, started: started! };
  };
  const isMarked = (pid: number, { id, descriptor }: TreeMarks): boolean =>
    tried(() => fs.readlinkSync(`/proc/${pid}/fd/${descriptor}`))?.includes(id) === true ||
    read(pid, 'environ').includes(`BELLWETHER_RUN_ID=${id}`);
  const find = (marks: TreeMarks): number[] => {
    oldest ??= statOf(marks.supervisor).started || 0;
    for (const [pid, started] of marks.seen ?? []) if (!found.has(pid)) found.set(pid, started);
    const pids = fs.readdirSync('/proc').map(Number).filter(Boolean);
    const all = pids.map(statOf).filter((it) => it.isAlive && it.started >= oldest!);
    const tree = new Set(
      all.filter(
        ({ pid, session, started }) =>
          session === marks.leader || found.get(pid) === started || isMarked(pid, marks),
      ),
    );
    for (const { pid } of tree) for (const it of all) if (it.parent === pid) tree.add(it);
    found.clear();
    for (const { pid, started } of tree) found.set(pid, started);
    return [...found.keys()];
  };
  return {
    find,
    seen: () => [...found],
    known: () =>
      [...found.keys()].map(statOf).filter((it) => it.isAlive && it.started === found.get(it.pid)),
    signal(marks, signal) {
      // A scan takes time. A kill before it would cut the links from children to their parents.
      if (signal === 'SIGKILL' && marks.leader)
        tried(() => process.kill(-marks.leader!, 'SIGSTOP'));
      const pids = find(marks);
      for (const pid of pids) tried(() => process.kill(pid, signal));
      return pids;
    },
  };
}
