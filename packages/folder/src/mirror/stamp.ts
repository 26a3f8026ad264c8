/*
 * The file `folders.json` in the state directory, in format 1. It says until when this replica or
 * its program may have written to the folders. After a restart, an older difference is a change that
 * was never acknowledged, or one that the cluster has since made. A newer one is somebody else's.
 *
 * Its text is flushed well ahead, for a power cut. Its modification time is exact, and is enough
 * unless the machine has restarted.
 */
import { readFileSync, statSync, utimes } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { PRIVATE_FILE } from '@bellwether/cluster/internal';
import { FOLDER_LIMITS } from '../limits.ts';
import type { LocalFolders } from '../local/local-folders.ts';

const FORMAT = 1;

/** How the previous process of this replica has ended. */
export interface Stop {
  /** A change up to this time was made by it or its program, and may be undone. */
  readonly ownUntilMs: number;
  /** Any change after this time is somebody else's. */
  readonly atMs: number;
  /** It has crashed while the folders were in use. */
  readonly wasWriting: boolean;
}

export class Stamp {
  readonly #file: string;
  readonly #local: LocalFolders;
  #untilMs = 0;
  #written: Promise<unknown> = Promise.resolve();

  constructor(directory: string, local: LocalFolders) {
    this.#file = join(directory, 'folders.json');
    this.#local = local;
  }

  /** Its times are 0 for other folders or exclusions, a clock that was set back, and an unreadable file. */
  read(): Stop {
    const unknown = { ownUntilMs: 0, atMs: 0, wasWriting: false };
    try {
      const stored = JSON.parse(readFileSync(this.#file, 'utf8')) as Record<string, unknown>;
      const isOurs = stored['format'] === FORMAT && stored['folders'] === this.#identity();
      const [aliveMs, bootMs] = [statSync(this.#file).mtimeMs, Date.now() - 1_000 * uptime()];
      if (!isOurs || aliveMs > Date.now() + FOLDER_LIMITS.pollMs) return unknown;
      const [untilMs, lateMs] = [
        Number(stored['untilMs']) || 0,
        aliveMs + 2 * FOLDER_LIMITS.pollMs,
      ];
      const ownUntilMs = Math.min(untilMs, bootMs > aliveMs ? bootMs : lateMs, Date.now());
      return { ownUntilMs, atMs: Math.max(ownUntilMs, aliveMs), wasWriting: untilMs > lateMs };
    } catch {
      return unknown;
    }
  }

  /** Call it while writing. */
  extend(): void {
    const { stampMs } = FOLDER_LIMITS;
    if (Math.abs(this.#untilMs - stampMs - Date.now()) > stampMs / 2)
      void this.#write(Date.now() + stampMs);
  }

  /** Call it at every poll. */
  beat(): void {
    const now = new Date();
    if (now.getTime() < this.#untilMs) utimes(this.#file, now, now, () => undefined);
  }

  /** Changes after that time are somebody else's, until the next `extend`. */
  async end(untilMs = Date.now() + 1): Promise<void> {
    await (untilMs < this.#untilMs ? this.#write(untilMs) : this.#written);
  }

  /** A failure only means that more is set aside. */
  #write(untilMs: number): Promise<unknown> {
    this.#untilMs = untilMs;
    const write = async (): Promise<void> => {
      const text = JSON.stringify({ format: FORMAT, folders: this.#identity(), untilMs });
      await writeFile(`${this.#file}.new`, text, { ...PRIVATE_FILE, flush: true });
      await rename(`${this.#file}.new`, this.#file);
    };
    return (this.#written = this.#written.then(write).catch(() => undefined));
  }

  #identity(): string {
    const local = this.#local;
    const folders = [...local.roots].map(([name, at]) => `${name} ${at} ${local.stat(name)?.ino}`);
    return JSON.stringify([folders.sort(), local.exclude.toSorted()]);
  }
}
