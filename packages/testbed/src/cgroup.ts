import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newName, onExit } from './leftovers.ts';
import { signalProcess } from './node-processes.ts';

export const CGROUP_ROOT = '/sys/fs/cgroup';
/** Killed processes leave their cgroup after a moment. */
const REMOVAL = { attemptsMax: 100, pauseMs: 20 };

const live = new Set<Cgroup>();
onExit(() => live.forEach((cgroup) => cgroup.remove()));

/** Returns the reason why `create` fails here, or undefined. Tries to find out. */
export function whyNoCgroup(what: string, create: () => Cgroup): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return 'cgroups need Linux and root';
  try {
    create().remove();
    return undefined;
  } catch (error) {
    return `this machine does not allow ${what}: ${(error as Error).message}`;
  }
}

/** A new cgroup, which is removed when this process exits. */
export class Cgroup {
  readonly #directory: string;

  constructor(parent: string, settings: Readonly<Record<string, string | number | undefined>>) {
    this.#directory = join(parent, newName());
    mkdirSync(this.#directory);
    live.add(this);
    for (const [file, value] of Object.entries(settings)) {
      writeFileSync(join(this.#directory, file), String(value), { flag: 'r+' });
    }
  }

  /** Wraps `command` to run in the cgroup, keeping the process id. */
  commandIn(command: readonly [string, ...string[]]): readonly [string, ...string[]] {
    const members = join(this.#directory, 'cgroup.procs');
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', members, ...command];
  }

  /** Reads the figure `name` from one of the cgroup's files of statistics. */
  protected figure(file: string, name: string): number {
    const text = readFileSync(join(this.#directory, file), 'utf8');
    return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)?.[1]);
  }

  /** Kills the processes in the cgroup, and removes it. */
  remove(): void {
    if (!live.delete(this)) return;
    for (let attempt = 1; ; attempt += 1) {
      const pids = readFileSync(join(this.#directory, 'cgroup.procs'), 'utf8').split('\n');
      for (const pid of pids.map(Number)) if (pid > 0) signalProcess(pid, 'SIGKILL');
      try {
        return rmdirSync(this.#directory);
      } catch (error) {
        if (attempt === REMOVAL.attemptsMax) throw error;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, REMOVAL.pauseMs);
      }
    }
  }
}
