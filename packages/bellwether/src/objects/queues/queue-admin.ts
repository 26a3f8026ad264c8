import type { Client } from '@bellwether/client';
import { encodeName } from '../app-znodes.ts';
import type { AppContext } from '../context.ts';
import { byCodeUnits, FirstItems } from '../../common/first-items.ts';
import {
  decodeFailed,
  factsOf,
  type ItemFolder,
  keyTextOf,
  PAUSED,
  REPLACING,
  timeOf,
} from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import { failureOf, type QueueFailure, type QueueStatus, StatusReader } from './queue-status.ts';
import { type Change, chunksOf, QueueStore } from './queue-store.ts';
import { append, discard, keyPath } from './steps.ts';

/** An item in a queue's failed set. */
export interface FailedQueueItem<T = unknown> {
  readonly id: string;
  readonly key: string | undefined;
  /** Undefined if `data` is not JSON. */
  readonly value: T;
  readonly data: Buffer;
  readonly priority: number;
  readonly attempts: number;
  readonly putAt: Date;
  /** The end of its retention. */
  readonly expiresAt: Date;
  /** How its last run ended. */
  readonly failure: QueueFailure;
}

/** Ids of failed items. */
export type FailedSelection = readonly string[] | 'all';

/** In the order in which items move, so that a search misses none. */
const WAITING_FOLDERS = ['delayed', 'suspects', 'entries'] as const;
/** An item with `replace` and a delay moves the other way first. */
const REPLACING_FOLDERS = ['entries', ...WAITING_FOLDERS] as const;

/** Inspects and repairs a queue, for the application, the dashboard and the metrics alike. */
export class QueueAdmin {
  readonly #store: QueueStore;
  readonly #status: StatusReader;
  readonly #holds: AppContext['holds'] | undefined;

  constructor(
    client: Client,
    path: string,
    wallMs: () => number,
    app?: Pick<AppContext, 'receipts' | 'holds'>,
  ) {
    this.#store = new QueueStore(client, path, app?.receipts);
    this.#holds = app?.holds;
    this.#status = new StatusReader(this.#store, wallMs);
  }

  /** As the client's server sees it, so it needs no majority. */
  status(): Promise<QueueStatus> {
    return this.#status.read();
  }

  /** Newest first. */
  async failed({
    limit = 100,
    offset = 0,
  }: { limit?: number | undefined; offset?: number | undefined } = {}): Promise<FailedQueueItem[]> {
    const newest = new FirstItems<string>(offset + limit, (a, b) => byCodeUnits(b, a));
    for (const name of await this.#store.list('failed')) newest.add(name);
    const names = newest.items.slice(offset);
    const znodes = await this.#store.read(names.map((name) => `failed/${name}`));
    return znodes.flatMap((znode, at) => (znode ? [failedItemOf(names[at]!, znode.data)] : []));
  }

  /** Appends the items to the queue, with all their attempts. Returns their number. */
  async retryFailed(selection: FailedSelection): Promise<number> {
    let count = 0;
    for (const names of chunksOf(await this.#select(selection), QUEUE_LIMITS.movesAtOnceMax)) {
      const znodes = await this.#store.read(names.map((name) => `failed/${name}`));
      count += await this.#apply(
        znodes.flatMap((it, at) => (it ? [retry(names[at]!, it.data)] : [])),
      );
    }
    return count;
  }

  async removeFailed(selection: FailedSelection): Promise<number> {
    return this.#discard('failed', await this.#select(selection));
  }

  /** Removes the items with this key, except one that runs, is done or has failed. */
  async cancel(key: string): Promise<boolean> {
    const [record, replacing] = await this.#store.readLatest([keyPath(key), REPLACING]);
    if (record === undefined && replacing === undefined) return false;
    // The key of a delayed put names its item, which saves the search.
    const hint = replacing ? '' : record!.data.toString();
    if (hint !== '' && (await this.#discard('delayed', [hint])) > 0) return true;
    const text = encodeName(key);
    let count = 0;
    for (const folder of replacing ? REPLACING_FOLDERS : WAITING_FOLDERS) {
      const names = await this.#store.list(folder);
      count += await this.#discard(
        folder,
        names.filter((name) => keyTextOf(name) === text),
      );
    }
    return count > 0;
  }

  async forgetKey(key: string): Promise<boolean> {
    return (await this.#apply([{ steps: [{ op: 'delete', path: keyPath(key) }] }])) > 0;
  }

  /** Removes all items except those that run or have failed. Returns their number. */
  async clear(): Promise<number> {
    await this.#store.sync();
    let count = 0;
    for (const folder of REPLACING_FOLDERS) {
      count += await this.#discard(folder, await this.#store.list(folder));
    }
    return count;
  }

  async pause(): Promise<void> {
    await this.#store.open();
    await this.#apply([{ steps: [{ op: 'create', path: PAUSED }] }]);
  }

  async resume(): Promise<void> {
    await this.#apply([{ steps: [{ op: 'delete', path: PAUSED }] }]);
  }

  /** Oldest first. */
  async #select(selection: FailedSelection): Promise<readonly string[]> {
    const [, names] = await Promise.all([this.#store.sync(), this.#store.list('failed')]);
    if (selection === 'all') return names.toSorted();
    const ids = new Set(selection);
    return names.filter((name) => ids.has(factsOf(name).id)).sort();
  }

  async #discard(folder: ItemFolder, all: readonly string[]): Promise<number> {
    let count = 0;
    for (const names of chunksOf(all, QUEUE_LIMITS.batchItemsMax)) {
      count += await this.#apply(names.map((name) => ({ steps: discard(folder, name) })));
    }
    return count;
  }

  async #apply(changes: readonly Change[]): Promise<number> {
    const fence = this.#holds?.fence;
    const fenced = changes.map(({ steps }) => ({ steps, veto: () => fence?.refusal }));
    return (await this.#store.applyOrThrow(fenced)).filter(Boolean).length;
  }
}

function retry(name: string, data: Buffer): Change {
  const { priority, id, key, replaces, attemptsMax, putMs } = factsOf(name);
  const facts = { priority, id, key, replaces, attemptsMax, putMs };
  return {
    steps: [append(facts, decodeFailed(data).value), { op: 'delete', path: `failed/${name}` }],
  };
}

function failedItemOf(name: string, stored: Buffer): FailedQueueItem {
  const { id, key, priority, attempts = 0, putMs = 0 } = factsOf(name);
  const { failure, value: data } = decodeFailed(stored);
  const times = { putAt: new Date(putMs), expiresAt: new Date(timeOf(name)) };
  const value = parseOrUndefined(data);
  return { id, key, value, data, priority, attempts, ...times, failure: failureOf(failure) };
}

function parseOrUndefined(data: Buffer): unknown {
  try {
    return JSON.parse(data.toString());
  } catch {
    return undefined;
  }
}
