import type { HistoryRecord } from '@bellwether/simulator/oracle';

/** Number of operations by outcome. */
export interface OutcomeCounts {
  done: number;
  failed: number;
  indeterminate: number;
}

/** The responses to all clients of one round, in arrival order. */
export class History {
  readonly records: HistoryRecord[] = [];
  readonly counts: OutcomeCounts = { done: 0, failed: 0, indeterminate: 0 };
  /** Protocol violations. */
  readonly problems: Error[] = [];
  readonly #nowMs: () => number;
  #newest: number;

  /**
   * @param nowMs one clock for all clients
   * @param newClientsFrom the first number that `newClient` returns
   */
  constructor(nowMs: () => number, newClientsFrom = 1_000_000) {
    this.#nowMs = nowMs;
    this.#newest = newClientsFrom;
  }

  /** Returns an unused client number. */
  newClient(): number {
    return this.#newest++;
  }

  get nowMs(): number {
    return this.#nowMs();
  }

  add(record: HistoryRecord): void {
    this.records.push(record);
    if (record.type === 'write') this.counts[record.outcome] += 1;
    else if (record.type === 'read') this.counts.done += 1;
  }

  addProblem(error: Error): void {
    this.problems.push(error);
  }

  /** An unanswered read has no effect. */
  addLostRead(): void {
    this.counts.failed += 1;
  }
}
