import { statfs } from 'node:fs/promises';
import { realTime } from '@bellwether/basics';
import { type DiskSpace, spaceIn } from '../../common/disk-space.ts';
import type { Logger } from '../../common/log/logger.ts';

const LOOK_MS = 60_000;
/** Each is told once while the disk fills. */
const PERCENT_LEFT = [10, 5, 2, 1];
const MIB = 1024 * 1024;

/** Says in time that a disk is filling up: a node with a full disk does not serve. */
export class DiskWatch {
  readonly #log: Logger;
  readonly #spaceOf: (directory: string) => Promise<DiskSpace>;
  /** What was told last of a directory. */
  readonly #told = new Map<string, number>();

  constructor(log: Logger, spaceOf: (directory: string) => Promise<DiskSpace> = diskSpace) {
    this.#log = log;
    this.#spaceOf = spaceOf;
  }

  /** Looks from now on, for as long as the process has something else to do. */
  start(directories: readonly string[]): void {
    const lookAll = (): void => directories.forEach((directory) => void this.look(directory));
    lookAll();
    realTime.setInterval(lookAll, LOOK_MS).unref();
  }

  async look(directory: string): Promise<void> {
    const space = await this.#spaceOf(directory).catch(() => undefined);
    if (space === undefined) return;
    const percent = (space.freeBytes / space.totalBytes) * 100;
    const below = PERCENT_LEFT.findLast((limit) => percent < limit) ?? 100;
    const told = this.#told.get(directory) ?? 100;
    // It must not go up and down with every file that comes and goes.
    if (below > told && percent < told * 2) return;
    this.#told.set(directory, below);
    if (below >= told) return;
    const text = `the disk of ${directory} has less than ${below}% left`;
    this.#log.event('diskFills', text, { freeMiB: Math.floor(space.freeBytes / MIB) });
  }
}

async function diskSpace(directory: string): Promise<DiskSpace> {
  return spaceIn(await statfs(directory));
}
