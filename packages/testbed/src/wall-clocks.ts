import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Directories in which distributions install libfaketime. */
const DIRECTORIES = ['/usr/lib', '/usr/lib64', '/usr/local/lib'];
const LIBRARY = join('faketime', 'libfaketimeMT.so.1');

/** Finds libfaketime, or returns undefined if it is not installed. */
function findLibrary(): string | undefined {
  const candidates = DIRECTORIES.flatMap((directory) => {
    const below = existsSync(directory) ? readdirSync(directory) : [];
    return [directory, ...below.map((name) => join(directory, name))];
  });
  return candidates.map((directory) => join(directory, LIBRARY)).find(existsSync);
}

/** Returns the reason why wall clocks cannot be skewed here, or undefined. */
export function whyNoWallClocks(): string | undefined {
  if (findLibrary() !== undefined) return undefined;
  return 'libfaketime is not installed (Debian: apt-get install faketime)';
}

/**
 * Skews the wall clocks of running nodes with libfaketime. As with a real clock change, all threads
 * see it and the monotonic clock is unaffected.
 */
export class WallClocks {
  readonly #directory: string;

  /** @param directory holds one file per node */
  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns the environment variables for a node's process. Throws if libfaketime is missing. */
  environmentOf(id: number): Readonly<Record<string, string>> {
    const library = findLibrary();
    if (library === undefined) throw new Error(whyNoWallClocks());
    mkdirSync(this.#directory, { recursive: true });
    this.set(id, 0);
    return {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: this.#fileOf(id),
      // Cache the file for a second; reading it on every clock access would be too slow.
      FAKETIME_CACHE_DURATION: '1',
      DONT_FAKE_MONOTONIC: '1',
    };
  }

  /**
   * Removes what the library leaves behind when its process is killed. A later process of another
   * user with the same id could not start.
   */
  static cleanUpAfter(pid: number): void {
    for (const name of [`sem.faketime_sem_${pid}`, `faketime_shm_${pid}`]) {
      rmSync(join('/dev/shm', name), { force: true });
    }
  }

  /** Sets the node's clock offset, which takes effect within a second. */
  set(id: number, offsetSeconds: number): void {
    const sign = offsetSeconds < 0 ? '-' : '+';
    writeFileSync(this.#fileOf(id), `${sign}${Math.abs(offsetSeconds)}\n`);
  }

  #fileOf(id: number): string {
    return join(this.#directory, String(id));
  }
}
