import { realTime } from '@bellwether/basics';
import { isClientError } from '@bellwether/client';
import { ClusterError } from '@bellwether/cluster';
import { decodeTotals, type QueueTotals, TOTALS } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import type { Fate } from './fates.ts';
import type { QueueScope } from './scope.ts';

type Additions = { -readonly [Name in keyof QueueTotals]: QueueTotals[Name] };

/** Reports the ends of this process's runs, and adds them to the queue's totals. */
export class Tally {
  readonly #scope: QueueScope;
  #unsaved: Additions | undefined;
  /** Undefined until this process has published one. */
  #oldest: Pick<QueueTotals, 'oldestMs'> | undefined;
  #saving: Promise<unknown> = Promise.resolve();
  #reports = { sinceMs: -Infinity, count: 0 };
  #unreported = 0;

  constructor(scope: QueueScope) {
    this.#scope = scope;
  }

  get #additions(): Additions {
    return (this.#unsaved ??= decodeTotals(undefined));
  }

  onDone(): void {
    this.#additions.done++;
    this.#additions.lastSuccessMs = this.#scope.context.wallMs();
  }

  onFailed({ isFinal, record }: Fate): void {
    this.#additions.failedRuns++;
    this.#additions.failedItems += Number(isFinal);
    this.#additions.lastFailure = record;
  }

  onExpired(count: number): void {
    this.#additions.expiredItems += count;
  }

  setOldest(oldestMs: number | undefined): void {
    if (this.#oldest !== undefined && this.#oldest.oldestMs === oldestMs) return;
    this.#oldest = { oldestMs };
    this.#additions.oldestMs = oldestMs;
  }

  /** An outage of what the items call must not flood the log. */
  report({ message }: Fate, cause?: unknown): void {
    const nowMs = realTime.nowMs();
    if (nowMs - this.#reports.sinceMs >= 1_000) this.#reports = { sinceMs: nowMs, count: 0 };
    if (++this.#reports.count > QUEUE_LIMITS.reportsPerSecondMax) this.#unreported++;
    else this.#emit(message, cause);
  }

  /** Never rejects: figures that were refused are kept for the next call. */
  async save(): Promise<void> {
    if (this.#unreported > 0) this.#emit(`${this.#unreported} more attempts failed`);
    this.#unreported = 0;
    this.#saving = this.#saving.then(() => this.#write());
    await this.#saving;
  }

  #emit(message: string, cause?: unknown): void {
    const { context, source } = this.#scope;
    context.reportError(new ClusterError('ITEM_FAILED', message, { cause }), source);
  }

  async #write(): Promise<void> {
    const { store } = this.#scope;
    const path = store.pathOf(TOTALS);
    const additions = this.#unsaved;
    if (additions === undefined) return;
    this.#unsaved = undefined;
    try {
      const { data, stat } = await store.client.getData(path);
      const record = JSON.stringify(sum(decodeTotals(data), additions));
      await store.client.setData(path, record, { version: stat.version });
    } catch (error) {
      if (isClientError(error) && error.indeterminate) return;
      this.#unsaved = sum(additions, this.#additions);
      if (isClientError(error, 'badVersion')) await this.#write();
    }
  }
}

function sum(a: QueueTotals, b: QueueTotals): QueueTotals {
  const isLater = (b.lastFailure?.atMs ?? 0) >= (a.lastFailure?.atMs ?? 0);
  return {
    ...a,
    ...b,
    done: a.done + b.done,
    failedRuns: a.failedRuns + b.failedRuns,
    failedItems: a.failedItems + b.failedItems,
    expiredItems: a.expiredItems + b.expiredItems,
    lastSuccessMs: b.lastSuccessMs ?? a.lastSuccessMs,
    lastFailure: isLater ? b.lastFailure : a.lastFailure,
  };
}
