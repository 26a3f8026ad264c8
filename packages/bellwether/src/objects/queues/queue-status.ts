import {
  decodeTotals,
  type FailureReason,
  type FailureRecord,
  PAUSED,
  type QueueTotals,
  AGE_ORDERS,
  timeOf,
  TOTALS,
} from './layout.ts';
import type { QueueStore } from './queue-store.ts';

/** How a run of a queue's item ended without success. */
export interface QueueFailure {
  readonly at: Date;
  readonly reason: FailureReason;
  readonly message: string;
  readonly stack?: string | undefined;
  /** The name of the replica that ran the item. */
  readonly replica: string;
}

/** The state of a queue in the whole cluster. */
export interface QueueStatus {
  /** Items that wait for a worker. */
  readonly waiting: number;
  readonly running: number;
  /** Items that wait for the end of their delay or back-off. */
  readonly delayed: number;
  /** Items that are held back because they are blamed for the death of their process. */
  readonly suspects: number;
  /** Items in the failed set. */
  readonly failed: number;
  /** Processes that take items. */
  readonly workers: number;
  readonly isPaused: boolean;
  /** For how long the oldest item that is due has waited for a worker; 0 if there is none. */
  readonly oldestAgeMs: number;
  /** Counts since the queue was created. These and the following fields lag by about a second. */
  readonly totals: Pick<QueueTotals, 'done' | 'failedRuns' | 'failedItems' | 'expiredItems'>;
  readonly lastSuccessAt: Date | undefined;
  readonly lastFailure: QueueFailure | undefined;
}

export function failureOf({ atMs, ...rest }: FailureRecord): QueueFailure {
  return { at: new Date(atMs), ...rest };
}

/** A folder up to this size is listed for each status. */
const SHORT_ITEMS_MAX = 2_000;
/** The first name of a longer one is kept while it exists; in `delayed`, for at most this long. */
const FIRST_KEPT_MS = 300_000;

const COUNTED = ['entries', 'taken', 'delayed', 'suspects', 'failed', 'workers'] as const;
type Counts = Readonly<Record<(typeof COUNTED)[number], number>>;

/** Reads a queue's status without listing a long queue each time. */
export class StatusReader {
  readonly #store: QueueStore;
  readonly #wallMs: () => number;
  readonly #firsts = new Map<string, { readonly name: string; readonly untilMs: number }>();

  constructor(store: QueueStore, wallMs: () => number) {
    this.#store = store;
    this.#wallMs = wallMs;
  }

  async read(): Promise<QueueStatus> {
    const [paused, record, ...folders] = await this.#store.read([PAUSED, TOTALS, ...COUNTED]);
    const sizes = COUNTED.map((folder, at) => [folder, folders[at]?.stat.numChildren ?? 0]);
    const counts = Object.fromEntries(sizes) as Counts;
    const { entries, taken, ...others } = counts;
    const { lastSuccessMs, lastFailure, oldestMs, ...totals } = decodeTotals(record?.data);
    const sinceMs = await this.#waitingSinceMs(counts, oldestMs);
    return {
      waiting: Math.max(0, entries - taken),
      running: taken,
      ...others,
      isPaused: paused !== undefined,
      oldestAgeMs: Math.max(0, this.#wallMs() - sinceMs),
      totals,
      lastSuccessAt: lastSuccessMs === undefined ? undefined : new Date(lastSuccessMs),
      lastFailure: lastFailure && failureOf(lastFailure),
    };
  }

  async #waitingSinceMs(counts: Counts, publishedMs = Infinity): Promise<number> {
    const { entries, taken, delayed, workers } = counts;
    if (workers > 0 && entries > SHORT_ITEMS_MAX) return publishedMs;
    return Math.min(
      entries > taken ? await this.#firstMs('entries', entries) : Infinity,
      // Only workers move the items that are due.
      workers === 0 && delayed > 0 ? await this.#firstMs('delayed', delayed) : Infinity,
    );
  }

  async #firstMs(folder: keyof typeof AGE_ORDERS, count: number): Promise<number> {
    const nowMs = this.#store.client.runtime.nowMs();
    const timeIfThere = async (name: string): Promise<number | undefined> => {
      const stat = await this.#store.client.exists(this.#store.pathOf(`${folder}/${name}`));
      return stat === null ? undefined : folder === 'entries' ? stat.ctime : timeOf(name);
    };
    const known = count > SHORT_ITEMS_MAX ? this.#firsts.get(folder) : undefined;
    const knownMs = known && nowMs < known.untilMs ? await timeIfThere(known.name) : undefined;
    if (knownMs !== undefined) return knownMs;
    const name = await this.#findFirst(folder);
    if (name === undefined) return Infinity;
    this.#firsts.set(folder, {
      name,
      untilMs: folder === 'entries' ? Infinity : nowMs + FIRST_KEPT_MS,
    });
    return (await timeIfThere(name)) ?? Infinity;
  }

  async #findFirst(folder: keyof typeof AGE_ORDERS): Promise<string | undefined> {
    const [names, markers] = await Promise.all([
      this.#store.list(folder),
      this.#store.list('taken'),
    ]);
    const taken = new Set(markers);
    let first: string | undefined;
    let lowest = Infinity;
    for (const name of names) {
      const order = AGE_ORDERS[folder](name);
      if (order < lowest && !taken.has(name)) [first, lowest] = [name, order];
    }
    return first;
  }
}
