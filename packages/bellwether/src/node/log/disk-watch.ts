import { statfs } from 'node:fs/promises';
import { realTime } from '@bellwether/basics';
import { type DiskSpace, spaceIn } from '../../common/disk-space.ts';
import type { Logger } from '../../common/log/logger.ts';

const CHECK_MS = 60_000;
/** Each threshold is logged once as the disk fills. */
const PERCENT_LEFT = [10, 5, 2, 1];
const MIB = 1024 * 1024;

/** Warns that a disk is filling up, because a node with a full disk stops serving. */
export class DiskWatch {
  readonly #log: Logger;
  readonly #spaceOf: (directory: string) => Promise<DiskSpace>;
  /** The last threshold that was logged for each directory. */
  readonly #logged = new Map<string, number>();

  constructor(log: Logger, spaceOf: (directory: string) => Promise<DiskSpace> = diskSpace) {
    this.#log = log;
    this.#spaceOf = spaceOf;
  }

  /** Checks periodically, without keeping the process alive. */
  start(directories: readonly string[]): void {
    const checkAll = (): void => directories.forEach((directory) => void this.look(directory));
    checkAll();
    realTime.setInterval(checkAll, CHECK_MS).unref();
  }

  async look(directory: string): Promise<void> {
    const space = await this.#spaceOf(directory).catch(() => undefined);
    if (space === undefined) return;
    const percent = (space.freeBytes / space.totalBytes) * 100;
    const below = PERCENT_LEFT.findLast((limit) => percent < limit) ?? 100;
    const told = this.#logged.get(directory) ?? 100;
    // Hysteresis: small changes around a threshold must not repeat the warning.
    if (below > told && percent < told * 2) return;
    this.#logged.set(directory, below);
    if (below >= told) return;
    const text = `the disk of ${directory} has less than ${below}% left`;
    this.#log.event('diskFills', text, { freeMiB: Math.floor(space.freeBytes / MIB) });
  }
}

async function diskSpace(directory: string): Promise<DiskSpace> {
  return spaceIn(await statfs(directory));
}
