import { realTime, sleep } from '@bellwether/basics';
import { TIME_LIMITS } from '../limits.ts';
import { Postponed } from '../sql/failures.ts';
import type { Log } from '../timing.ts';

export const isLocked = (error: unknown): boolean =>
  error instanceof Postponed && error.reason === 'locked';

/** Waits for another program, such as the sqlite3 shell, to unlock a file. */
export class ForeignLock {
  /** Set while the wait is long. */
  problem: string | undefined;
  readonly #path: string;
  readonly #log: Log;

  constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
  }

  /** Repeats `attempt` while the file is locked. */
  async outlast<T>(attempt: () => T | Promise<T>): Promise<T> {
    let sinceMs: number | undefined;
    try {
      for (;;) {
        try {
          const value = await attempt();
          if (this.problem !== undefined) this.#log(`${this.#path} is unlocked again`, 'info');
          return value;
        } catch (error) {
          if (!isLocked(error)) throw error;
        }
        await this.#pause(realTime.nowMs() - (sinceMs ??= realTime.nowMs()));
      }
    } finally {
      this.problem = undefined;
    }
  }

  #pause(waitedMs: number): Promise<void> {
    if (waitedMs >= TIME_LIMITS.lockedReportMs && this.problem === undefined) {
      this.problem =
        `another program has locked ${this.#path}, so this replica applies no writes. End that ` +
        "program's transaction with ROLLBACK, and open the file only with sqlite3 -readonly";
      this.#log(this.problem, 'warn');
    }
    return sleep(Math.min(Math.max(1, waitedMs), TIME_LIMITS.lockedRetryMsMax));
  }
}
