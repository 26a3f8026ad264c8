import type { QuotaExceeded } from '@bellwether/coordination';
import type { Logger } from '../../common/log/logger.ts';
import { SERVER_LIMITS } from '../limits.ts';

/** Logs exceeded quotas, with a rate limit per path. */
export class QuotaWarnings {
  readonly #log: Logger;
  readonly #nowMs: () => number;
  readonly #loggedMs = new Map<string, number>();

  /** @param nowMs monotonic clock */
  constructor(log: Logger, nowMs: () => number) {
    this.#log = log;
    this.#nowMs = nowMs;
  }

  onExceeded({ path, what, limitKind, limit, value }: QuotaExceeded): void {
    const nowMs = this.#nowMs();
    const loggedMs = this.#loggedMs.get(path);
    if (loggedMs !== undefined && nowMs - loggedMs < SERVER_LIMITS.quotaWarningMs) return;
    if (this.#loggedMs.size >= SERVER_LIMITS.quotaWarningsKept) this.#loggedMs.clear();
    this.#loggedMs.set(path, nowMs);
    this.#log.event('quotaExceeded', 'quota exceeded', { path, what, limitKind, limit, value });
  }
}
