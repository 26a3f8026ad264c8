import { onceAborted, realTime } from '@bellwether/basics';
import { ClientError, isClientError } from '@bellwether/client';
import { ClusterError } from '@bellwether/cluster';
import { ITEM_FOLDERS, PRIORITY_DEFAULT, REPLACING, timedName } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import type { Change, Outcome, Step } from './queue-store.ts';
import { append, keyPath } from './steps.ts';
import { inAnySession } from '../data/calls.ts';
import { messageOf } from '../json.ts';
import { type QueueItemOptions, uniqueKeyOf } from './options.ts';
import type { QueueScope } from './scope.ts';

/** This close to `itemsMax`, the queue is counted before every write. */
const NEAR_ITEMS = 10_000;
/** Further away, a process may fill this share of the room, for this long, without counting. */
const ALLOWANCE_SHARE = 1 / 16;
const ALLOWANCE_MS = 2_000;

export interface EncodedItem {
  readonly data: Buffer;
  readonly options: QueueItemOptions;
}

/** What became of one item of a `putMany`. */
export type PutOutcome = 'added' | 'duplicate' | 'failed' | 'unknown';

/** The error of a `putMany` that has failed midway. */
export interface PartialPutError extends ClientError {
  /** In the order of the items. */
  readonly outcomes: readonly PutOutcome[];
}

/** One call of `put` or `putMany`. */
interface Put {
  readonly items: readonly EncodedItem[];
  readonly changes: readonly { readonly steps: readonly Step[]; veto: () => Outcome }[];
  /** Only the first call has an effect. A number counts the added items. */
  settle(result: number | Error): void;
  /** Rejects it, and keeps its remaining changes from being sent. */
  abandon(error: Error): void;
}

/** Adds items in the order of the calls. Those that arrive during one write share the next. */
export class Producer {
  readonly #scope: QueueScope;
  readonly #queued = new Set<Put>();
  #pendingItems = 0;
  #delayedItems = 0;
  #allowance = { items: 0, untilMs: 0, itemsMax: 0 };
  /** The session in which the folders were last seen. A restore may remove them. */
  #openedIn: number | undefined;
  /** Likewise for `REPLACING`. */
  #markedIn: number | undefined;
  #isWriting = false;
  #latest: Promise<unknown> = Promise.resolve();

  constructor(scope: QueueScope) {
    this.#scope = scope;
  }

  /** Settles with the latest put. */
  get latest(): Promise<unknown> {
    return this.#latest;
  }

  /** Resolves with the number of items that were not duplicates. */
  put(items: readonly EncodedItem[], signal?: AbortSignal): Promise<number> {
    if (this.#pendingItems + items.length > QUEUE_LIMITS.pendingPutsMax) {
      const message = `${this.#scope.source} has ${this.#pendingItems} unfinished puts: await some`;
      return Promise.reject(new ClientError('tooMany', { message }));
    }
    const result = new Promise<number>((resolve, reject) => {
      this.#enqueue(items, signal, (it) => (typeof it === 'number' ? resolve(it) : reject(it)));
    });
    this.#latest = result;
    if (!this.#isWriting) realTime.nextTick(() => void this.#writeAll());
    this.#isWriting = true;
    return result;
  }

  #enqueue(
    items: readonly EncodedItem[],
    signal: AbortSignal | undefined,
    end: Put['settle'],
  ): void {
    let [isSent, isSettled] = [false, false];
    let abandoned: Error | undefined;
    const { fence } = this.#scope.context.holds;
    const veto = (): Outcome => {
      isSent = true;
      return abandoned ?? fence?.refusal;
    };
    const settle: Put['settle'] = (result) => {
      if (isSettled) return;
      isSettled = true;
      this.#pendingItems -= items.length;
      this.#queued.delete(put);
      stopListening?.();
      end(result);
    };
    const abandon = (error: Error): void => settle((abandoned = error));
    const onAborted = (): void => abandon(new ClientError('aborted', { indeterminate: isSent }));
    const changes = items.map((it) => ({ steps: this.stepsOf(it), veto }));
    const put = { items, changes, settle, abandon };
    const stopListening = signal && onceAborted(signal, onAborted);
    this.#pendingItems += items.length;
    this.#queued.add(put);
  }

  /** Makes sure that the queue's znodes exist, as far as these items need them. */
  async open(options: readonly QueueItemOptions[]): Promise<void> {
    const { store } = this.#scope;
    const { sessionNumber } = store.client;
    if (this.#openedIn !== sessionNumber) await store.open();
    this.#openedIn = sessionNumber;
    if (this.#markedIn === sessionNumber || !options.some(({ replace }) => replace)) return;
    await store.applyOrThrow([{ steps: [{ op: 'create', path: REPLACING }] }]);
    this.#markedIn = sessionNumber;
  }

  /** @param putMs the start of the item's delay. Default: the present */
  stepsOf({ data, options }: EncodedItem, putMs?: number): Step[] {
    const { priority = PRIORITY_DEFAULT, delayMs = 0, key, attempts: attemptsMax } = options;
    const { replica, wallMs } = this.#scope.context;
    const facts = { priority, key, attemptsMax };
    // Its sequence number orders it, so a consumer begins its delay.
    const waitMs = delayMs > 0 ? Math.ceil(delayMs) : undefined;
    if (options.replace)
      return [append({ ...facts, replaces: 1, waitMs, putMs: waitMs && putMs }, data)];
    const withKey = (step: Step, hint?: Buffer): Step[] =>
      key === undefined ? [step] : [step, { op: 'create', path: keyPath(key), data: hint }];
    if (delayMs <= 0) return withKey(append(facts, data));
    // Items that are due together keep the order of their ids.
    const id = `${replica.id.slice(0, 12)}-${(this.#delayedItems++).toString(36).padStart(6, '0')}`;
    const name = timedName((putMs ?? wallMs()) + delayMs, {
      ...facts,
      id,
      waitMs,
    });
    return withKey({ op: 'create', path: `delayed/${name}`, data }, Buffer.from(name));
  }

  async #writeAll(): Promise<void> {
    while (this.#queued.size > 0) {
      const puts = this.#nextBatch();
      try {
        await this.#write(await inAnySession(() => this.#admit(puts)));
      } catch (error) {
        // The others would wait as long again, for the same result.
        for (const put of [...puts, ...this.#queued]) put.settle(this.#unsent(error as Error));
      }
      // Callers that put again at once join the next batch.
      await new Promise<void>((resolve) => realTime.nextTick(resolve));
    }
    this.#isWriting = false;
  }

  /** The error of another request, as that of a put which was not sent. */
  #unsent(cause: Error): Error {
    if (!isClientError(cause) || !cause.retryable) return cause;
    const message = `${this.#scope.source}: nothing was put, because the cluster did not answer`;
    return new ClientError(cause.code, { message, cause, path: this.#scope.store.path });
  }

  #nextBatch(): Put[] {
    const puts: Put[] = [];
    let count = 0;
    for (const put of this.#queued) {
      count += put.items.length;
      if (puts.length > 0 && count > QUEUE_LIMITS.batchItemsMax) break;
      puts.push(put);
      this.#queued.delete(put);
    }
    return puts;
  }

  /** Rejects the puts for which the queue has no room, and returns the others. */
  async #admit(puts: readonly Put[]): Promise<readonly Put[]> {
    const { store, settings } = this.#scope;
    await this.open(puts.flatMap(({ items }) => items.map(({ options }) => options)));
    const { itemsMax } = settings;
    const count = puts.reduce((sum, { items }) => sum + items.length, 0);
    const allowance = this.#allowance;
    allowance.items -= count;
    const isCurrent = allowance.itemsMax === itemsMax && realTime.nowMs() < allowance.untilMs;
    if (isCurrent && allowance.items >= 0) return puts;
    const left = itemsMax - (await store.count(ITEM_FOLDERS)) - count;
    const items = (left - NEAR_ITEMS) * ALLOWANCE_SHARE;
    this.#allowance = { items, untilMs: realTime.nowMs() + ALLOWANCE_MS, itemsMax };
    return left >= 0 ? puts : this.#admitSome(puts);
  }

  async #admitSome(puts: readonly Put[]): Promise<readonly Put[]> {
    const { store, settings } = this.#scope;
    await store.sync();
    const needs = await Promise.all(puts.map((put) => this.#newChangesOf(put)));
    let size = await store.count(ITEM_FOLDERS);
    return puts.filter((put, at) => {
      const needed = needs[at]!.length;
      if (needed === 0 || size + needed <= settings.itemsMax) {
        size += needed;
        return true;
      }
      put.settle(queueFull(this.#scope, needed, size));
      return false;
    });
  }

  /** Those whose keys the queue does not know. */
  async #newChangesOf({ items, changes }: Put): Promise<Put['changes']> {
    const keys = items.flatMap(({ options }) => uniqueKeyOf(options) ?? []);
    const znodes = await this.#scope.store.read(keys.map(keyPath));
    const known = new Set<unknown>(keys.filter((_, at) => znodes[at] !== undefined));
    return changes.filter((_, at) => !known.has(uniqueKeyOf(items[at]!.options)));
  }

  /** Rejects the puts of which the memory quota might admit only a part. */
  async #checkRoom(puts: readonly Put[]): Promise<void> {
    const { store, source } = this.#scope;
    const fit = (changes: readonly Change[]): Promise<boolean> =>
      inAnySession(() => store.hasRoomFor(changes.flatMap(({ steps }) => steps)));
    if (puts.every(({ items }) => items.length <= 1)) return;
    if (await fit(puts.flatMap((put) => put.changes))) return;
    const duplicate = new ClientError('nodeExists');
    let admitted: readonly Change[] = [];
    for (const put of puts) {
      const needed = new Set(await inAnySession(() => this.#newChangesOf(put)));
      // A server would check its quota before it finds the key.
      for (const change of put.changes) if (!needed.has(change)) change.veto = () => duplicate;
      const all = [...admitted, ...needed];
      if (needed.size <= 1 || (await fit(all))) admitted = all;
      else {
        const message = `${source} has no room for ${needed.size} more items, and added none`;
        put.abandon(new ClientError('quotaExceeded', { message, path: store.path }));
      }
    }
  }

  async #write(puts: readonly Put[]): Promise<void> {
    const { store } = this.#scope;
    const changes = puts.flatMap((put) => put.changes);
    const apply = (): Promise<Outcome[]> => store.apply(changes, () => this.#checkRoom(puts));
    let outcomes = await apply();
    if (outcomes.length > 0 && outcomes.every((it) => isClientError(it, 'noNode'))) {
      await inAnySession(() => store.open());
      outcomes = await apply();
    }
    let at = 0;
    for (const put of puts)
      put.settle(this.#resultOf(outcomes.slice(at, (at += put.items.length))));
    const last = outcomes.at(-1);
    if (isClientError(last, 'operationTimeout')) throw last;
  }

  #resultOf(all: readonly Outcome[]): number | Error {
    const outcomes = all.map(nameOf);
    const added = outcomes.filter((it) => it === 'added').length;
    const indeterminate = outcomes.includes('unknown');
    const cause = all[outcomes.indexOf(indeterminate ? 'unknown' : 'failed')];
    if (cause === undefined) return added;
    if (all.length === 1 || (added === 0 && !indeterminate)) return cause;
    const message = `${this.#scope.source}: added ${added} of ${all.length} items: ${messageOf(cause)}`;
    const code = isClientError(cause) ? cause.code : 'unknown';
    const error: PartialPutError = Object.assign(
      new ClientError(code, { message, cause, indeterminate }),
      { outcomes },
    );
    // The same call would add these items again.
    return indeterminate ? error : Object.assign(error, { retryable: false });
  }
}

function nameOf(outcome: Outcome): PutOutcome {
  if (outcome === undefined) return 'added';
  if (isClientError(outcome, 'nodeExists')) return 'duplicate';
  return isClientError(outcome) && outcome.indeterminate ? 'unknown' : 'failed';
}

export function queueFull(
  { source, settings }: QueueScope,
  needed: number,
  size: number,
): ClusterError {
  const message =
    `${source} has no room for ${needed} more: it holds ${size} items, and itemsMax is ` +
    `${settings.itemsMax}. Add workers, retry or remove its failed items, or raise itemsMax`;
  return new ClusterError('QUEUE_FULL', message);
}
