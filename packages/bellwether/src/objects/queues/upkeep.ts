import { realTime } from '@bellwether/basics';
import { isTransient, pause, untilAdmitted } from '@bellwether/client/internal';
import { firstRankOf, priorityOfRank, sequenceOfRank } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import { isRefusal } from '../refusals.ts';
import {
  type Duty,
  failedExpiry,
  keyExpiry,
  promotion,
  recovery,
  renewSequence,
  replacement,
  retireOrphanedKeys,
} from './duties.ts';
import type { QueueIndex } from './queue-index.ts';
import type { QueueWatch } from './queue-watch.ts';
import type { QueueScope } from './scope.ts';
import type { Tally } from './tally.ts';

/** The other consumers step in if the first has made no progress for one to two times this. */
const STAND_IN_MS = 50;
const ORPHAN_CHECK_MS = 3_600_000;
const RENEWAL_PAUSE_MS = 1_000;

export interface UpkeepParts {
  readonly scope: QueueScope;
  readonly tally: Tally;
  readonly watch: QueueWatch;
  /** True for one of the queue's consumers. */
  readonly isFirst: () => boolean;
  readonly closed: AbortSignal;
}

/** Decides when this consumer performs which duty. */
export class Upkeep {
  readonly #parts: UpkeepParts;
  readonly #promotion: Duty;
  readonly #recovery: Duty;
  readonly #replacement: Duty;
  readonly #expiries: readonly Duty[];
  readonly #running = new Set<Duty | string>();
  #orphanCheckAtMs = 0;
  #renewalAtMs = 0;
  #sequence = 0;

  constructor(parts: UpkeepParts) {
    const { scope, tally } = parts;
    this.#parts = parts;
    this.#promotion = promotion(scope);
    this.#recovery = recovery(scope, tally);
    this.#replacement = replacement(scope);
    this.#expiries = [failedExpiry(scope, tally), keyExpiry(scope)];
  }

  /** Call after each change. Returns when to call again, by the monotonic clock. */
  onChange(index: QueueIndex): number {
    if (index.crashed.size > 0) this.#start(this.#recovery);
    if (index.keys.replacements.size > 0) this.#start(this.#replacement);
    this.#watchSequence(index);
    const untilDueMs = index.delayed.firstRank - this.#parts.scope.context.wallMs();
    if (untilDueMs > 0) return realTime.nowMs() + untilDueMs;
    this.#start(this.#promotion);
    return Infinity;
  }

  /** Call about once a second. */
  onTick(): void {
    const { scope, tally, watch, isFirst, closed } = this.#parts;
    watch.index?.delayed.checkClock(scope.context.wallMs(), realTime.nowMs());
    for (const duty of [this.#promotion, ...this.#expiries]) this.#start(duty);
    void this.#alone('totals', async () => {
      await untilAdmitted(scope.store.client, closed);
      if (watch.index !== undefined && isFirst()) await this.#publishOldest(watch.index);
      await tally.save();
    });
    if (!isFirst() || realTime.nowMs() < this.#orphanCheckAtMs) return;
    this.#orphanCheckAtMs = realTime.nowMs() + ORPHAN_CHECK_MS;
    void this.#alone('orphans', async () => {
      await untilAdmitted(scope.store.client, closed);
      await retireOrphanedKeys(scope, () => watch.index);
    });
  }

  #start(duty: Duty): void {
    void this.#alone(duty, () => this.#perform(duty));
  }

  async #alone(name: Duty | string, work: () => Promise<void>): Promise<void> {
    const { scope, closed } = this.#parts;
    if (this.#running.has(name)) return;
    this.#running.add(name);
    try {
      await work();
    } catch (error) {
      const isPassing = isTransient(error) || isRefusal(error) || closed.aborted;
      if (!isPassing) scope.context.reportError(error, scope.source);
      await pause(scope.store.client, closed, isPassing ? undefined : QUEUE_LIMITS.failurePauseMs);
    } finally {
      this.#running.delete(name);
    }
  }

  async #perform(duty: Duty): Promise<void> {
    const { scope, watch, isFirst, closed } = this.#parts;
    const { client } = scope.store;
    const due = (): readonly string[] =>
      watch.index && !closed.aborted ? duty.due(watch.index) : [];
    let isInCharge = isFirst();
    for (let names = due(); names.length > 0; names = due()) {
      if (isInCharge) {
        const results = await duty.perform(names);
        isInCharge = results.length > 0 && results.every(Boolean);
      } else {
        await pause(client, closed, STAND_IN_MS * (1 + client.runtime.random()));
        isInCharge = due()[0] === names[0];
      }
    }
  }

  /** The oldest entry is the first of some priority. */
  async #publishOldest({ waiting }: QueueIndex): Promise<void> {
    const { scope, tally } = this.#parts;
    let oldest: readonly [string, number] | undefined;
    let [head] = waiting.from();
    while (head !== undefined) {
      if (!oldest || sequenceOfRank(head[1]) < sequenceOfRank(oldest[1])) oldest = head;
      [head] = waiting.from(firstRankOf(priorityOfRank(head[1]) + 1));
    }
    if (oldest === undefined) return tally.setOldest(undefined);
    // Under load, the very first entries are done before the reply arrives.
    const sample: string[] = [];
    let at = 0;
    for (const [name] of waiting.from(oldest[1])) {
      if (at++ % QUEUE_LIMITS.batchItemsMax === 0 && sample.push(name) === 4) break;
    }
    const { store } = scope;
    const stats = await Promise.all(
      sample.map((it) => store.client.exists(store.pathOf(`entries/${it}`))),
    );
    tally.setOldest(stats.find((stat) => stat !== null)?.ctime);
  }

  #watchSequence({ waiting, started, runs }: QueueIndex): void {
    const { lastRank } = waiting;
    if (lastRank !== undefined) this.#sequence = sequenceOfRank(lastRank);
    if (this.#sequence < QUEUE_LIMITS.sequenceMax || realTime.nowMs() < this.#renewalAtMs) return;
    if (waiting.size + started.size + runs.size > 0) return;
    this.#sequence = 0;
    this.#renewalAtMs = realTime.nowMs() + RENEWAL_PAUSE_MS;
    void this.#alone('sequence', () => renewSequence(this.#parts.scope));
  }
}
