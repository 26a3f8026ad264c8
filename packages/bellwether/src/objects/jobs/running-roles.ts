import { realTime } from '@bellwether/basics';
import type { CrashSigns, Sign } from '../crashes/signs.ts';

const CHECK_MS = 250;

/** What a successor should know if this process dies now. */
export interface Conditions {
  readonly sign: Sign | undefined;
  readonly hasSuspect: boolean;
}

export interface RunningRole {
  /** True from a crash for which it was held back until it has run for long enough. */
  readonly isSuspect: boolean;
  /** Stores the conditions if they have changed. Never rejects. */
  check(conditions: Conditions): Promise<void>;
  onExit(code: number): void;
}

/** Keeps the records of this replica's singletons and cron schedulers up to date. */
export class RunningRoles {
  readonly #signs: CrashSigns | undefined;
  readonly #roles = new Set<RunningRole>();
  #timer: NodeJS.Timeout | undefined;
  #stopReporting: (() => void) | undefined;

  constructor(signs: CrashSigns | undefined) {
    this.#signs = signs;
  }

  get hasSuspect(): boolean {
    return [...this.#roles].some((role) => role.isSuspect);
  }

  /** Resolves when the records reflect the new role. */
  async add(role: RunningRole): Promise<void> {
    if (this.#roles.add(role).size === 1) {
      this.#checkLater();
      this.#stopReporting = this.#signs?.reportExit((code) => {
        for (const running of this.#roles) running.onExit(code);
      });
    }
    if (this.hasSuspect) await this.#check();
  }

  delete(role: RunningRole): void {
    if (!this.#roles.delete(role) || this.#roles.size > 0) return;
    realTime.clearTimeout(this.#timer);
    this.#stopReporting?.();
  }

  #checkLater(): void {
    const onTime = (): void => {
      this.#checkLater();
      void this.#check();
    };
    this.#timer = realTime.setTimeout(onTime, CHECK_MS).unref();
  }

  #check(): Promise<unknown> {
    const sign = this.#signs?.isLowOnMemory === true ? 'memory' : undefined;
    const { hasSuspect } = this;
    return Promise.all([...this.#roles].map((role) => role.check({ sign, hasSuspect })));
  }
}
