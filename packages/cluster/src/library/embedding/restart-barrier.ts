import type { LogIndex } from '@bellwether/raft';
import type { Leadership, Recovered } from '../../shared/service.ts';
import type { Forget, Waiter } from '../../service/waiter.ts';

/**
 * Holds back stale reads after a restart until the state has every entry that the previous run may
 * have applied. After a crash, only a leader knows whether the last entries were committed.
 */
export class RestartBarrier {
  #recovered: Recovered | undefined;
  #isOpen = false;
  readonly #waiting = new Set<Waiter<void>>();

  get isOpen(): boolean {
    return this.#isOpen;
  }

  onStarted(recovered: Recovered): void {
    this.#recovered = recovered;
  }

  /** Once a later term serves, the entries that it did not commit were never applied anywhere. */
  onProgress(appliedIndex: LogIndex, { isServing, term }: Leadership): void {
    if (this.#isOpen || this.#recovered === undefined) return;
    const { lastIndex, lastTerm } = this.#recovered;
    this.#isOpen = appliedIndex >= lastIndex || (isServing && term > lastTerm);
    if (!this.#isOpen) return;
    for (const waiter of this.#waiting) waiter.resolve();
    this.#waiting.clear();
  }

  /** Call only while the barrier is closed. */
  wait(waiter: Waiter<void>): Forget {
    this.#waiting.add(waiter);
    return () => this.#waiting.delete(waiter);
  }

  rejectAll(error: Error): void {
    for (const waiter of this.#waiting) waiter.reject(error);
    this.#waiting.clear();
  }
}
