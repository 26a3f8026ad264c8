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
  /**
   * A change up to this time was made by it or its program, and may be undone. It is 0 for other
   * folders or exclusions, a clock that was set back, and an unreadable file.
   */
  readonly ownUntilMs: number;
  /**
   * A change after this time is an edit. It is Infinity if that is not known, as for a state
   * directory that was copied or restored together with the folders.
   */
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

  read(): Stop {
    const unknown = { ownUntilMs: 0, atMs: Infinity, wasWriting: false };
    try {
      const stored = JSON.parse(readFileSync(this.#file, 'utf8')) as Record<string, unknown>;
      const isOurs = stored['folders'] === this.#identity();
      const { mtimeMs: aliveMs, birthtimeMs } = statSync(this.#file);
      if (stored['format'] !== FORMAT || aliveMs > Date.now() + FOLDER_LIMITS.pollMs)
        return unknown;
      const [untilMs, bootMs] = [Number(stored['untilMs']) || 0, Date.now() - 1_000 * uptime()];
      const slackMs = 2 * FOLDER_LIMITS.pollMs;
      const endMs = Math.min(untilMs, bootMs > aliveMs ? bootMs : aliveMs + slackMs, Date.now());
      const isCopy = birthtimeMs > Math.min(aliveMs, untilMs) + slackMs;
      return {
        ownUntilMs: isOurs ? endMs : 0,
        atMs: isCopy ? Infinity : Math.max(endMs, aliveMs),
        wasWriting: isOurs && untilMs > aliveMs + slackMs,
      };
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
