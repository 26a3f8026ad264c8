import type * as FileSystem from 'node:fs';

/**
 * Reads and signals single processes. Each may end at any moment, or belong to another user.
 *
 * The guard runs the text of this function, so it must use nothing from outside.
 */
export function processTable(fs: typeof FileSystem) {
  const tried = <T>(action: () => T): T | undefined => {
    try {
      return action();
    } catch {
      return undefined;
    }
  };
  const read = (pid: number | string, file: string): string =>
    tried(() => fs.readFileSync(`/proc/${pid}/${file}`, 'latin1')) ?? '';
  const threadsOf = (pid: number): number[] =>
    tried(() => fs.readdirSync(`/proc/${pid}/task`).map(Number)) ?? [];
  return {
    threadsOf,
    /** With `hidepid`, it lacks other users' processes, and those that forbid a core dump. */
    mayHide: / \/proc .*hidepid=/.test(read('self', 'mountinfo')),
    list: (): number[] => fs.readdirSync('/proc').map(Number).filter(Boolean),
    /** These include the hidden ones. */
    childrenOf: (pid: number): number[] =>
      threadsOf(pid).flatMap(
        (it) => read(pid, `task/${it}/children`).match(/\d+/g)?.map(Number) ?? [],
      ),
    exists(pid: number): boolean {
      try {
        return process.kill(pid, 0);
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === 'EPERM';
      }
    },
    linkOf: (pid: number | string, file: string): string =>
      tried(() => fs.readlinkSync(`/proc/${pid}/${file}`)) ?? '',
    /** Returns false if it was not sent. 0 and -1 would mean the caller's group, and every process. */
    signal: (pid: number, signal: NodeJS.Signals): boolean =>
      Math.abs(pid) > 1 && tried(() => process.kill(pid, signal)) === true,
    /** Undefined if it has been reaped, or is hidden. */
    statOf(pid: number, file = 'stat') {
      const text = read(pid, file);
      if (text === '') return undefined;
      // The fields of proc_pid_stat(5) from the third on. The name before them may have any text.
      const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
      const at = (index: number): number => Number(fields[index]);
      const state = fields[0]!;
      const isAlive = !'ZX'.includes(state) || at(17) > 1;
      const ticks = at(11) + at(12) + at(13) + at(14);
      const [parent, group, session, started] = [at(1), at(2), at(3), at(19)];
      return { pid, state, isAlive, parent, group, session, started, ticks };
    },
    read,
  };
}

export type ProcessTable = ReturnType<typeof processTable>;
