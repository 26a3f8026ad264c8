import { isDeepStrictEqual } from 'node:util';
import { inCallersContext, type KnownOptions, NO_OPTIONS } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { checkFunction, checkOptions } from '../arguments.ts';
import { checkName } from '../object-path.ts';
import { APP_CALL_OPTIONS, type AppCallOptions } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';
import { call } from './calls.ts';
import type { EntryTable } from './entry-table.ts';
import { DATA_LIMITS } from './limits.ts';
import { type Entry, makeEntry, NOT_JSON, parseEntry, toJson, unexpired } from './map-entry.ts';
import type { MapState } from './map-state.ts';
import type { Write } from './map-transaction.ts';
import { unknownData } from '../app-format.ts';

/** Converts values that JSON cannot hold, such as dates, to JSON values and back. */
export interface MapCodec<Value> {
  /** Returns a JSON value. Equal values must give equal results. */
  readonly encode: (value: Value) => unknown;
  /** Receives a frozen result of `encode`. Runs on every read. */
  readonly decode: (stored: never) => Value;
}

/** Options of `app.map()`. They apply to the returned object, not to other users of the map. */
export interface MapOptions<Value = unknown> {
  /** The lifetime of entries whose write does not give one. Default: Infinity. */
  readonly ttlMs?: number | undefined;
  /** Default: values are stored as they are, and must be JSON values. */
  readonly codec?: MapCodec<Value> | undefined;
}
const MAP_OPTIONS: KnownOptions<MapOptions> = { ttlMs: 'positive', codec: true };

/** Options of a write to a map. */
export interface MapWriteOptions extends AppCallOptions {
  /** The entry expires this long after the write. `Infinity` means never. */
  readonly ttlMs?: number | undefined;
}
const WRITE_OPTIONS: KnownOptions<MapWriteOptions> = { ...APP_CALL_OPTIONS, ttlMs: 'positive' };

/** A change to this replica's copy of a map. */
export interface MapChange<Value = unknown> {
  readonly key: string;
  /** Undefined if the entry was deleted, or removed after it expired. */
  readonly value: Value | undefined;
  /** The `value` of the key's previous change. Undefined if the entry is new. */
  readonly previous: Value | undefined;
}

/**
 * A map that all replicas share. Each has a complete copy, so reads are synchronous. They include
 * this replica's acknowledged writes and never go back, but may lag behind other replicas' writes.
 * Values are deeply frozen. The writes of one key take effect in the order of the calls.
 *
 * A write rejects with BAD_OPTIONS if JSON cannot hold the value, and with PROPOSAL_TOO_LARGE above
 * 256 KiB. If its error is `indeterminate`, the write may have taken effect.
 *
 * @example
 * ```ts
 * import { joinCluster } from 'bellwether';
 *
 * const app = await joinCluster({ dataDir: 'data' });
 * const seats = app.map<number>('seats');
 * seats.on('change', ({ key, value }) => console.log(key, value));
 * await seats.set('acme', 10);
 * await seats.update('acme', (count) => (count ?? 0) + 1);
 * console.log(seats.get('acme')); // 11
 * ```
 */
export class SharedMap<Value = unknown> implements Iterable<[string, Value]> {
  readonly #state: MapState;
  readonly #source: string;
  readonly #entries: EntryTable;
  readonly #ttlMs: number | undefined;
  readonly #codec: MapCodec<Value> | undefined;

  /** @internal Use `app.map()`. */
  constructor(state: MapState, options: MapOptions<Value>) {
    const { source } = state.copy;
    checkOptions(options, MAP_OPTIONS, source);
    const codec = options.codec ?? undefined;
    if (codec !== undefined) {
      checkFunction(codec.encode, `codec.encode of ${source}`);
      checkFunction(codec.decode, `codec.decode of ${source}`);
    }
    this.#state = state;
    this.#source = source;
    this.#entries = state.copy.entries;
    this.#ttlMs = options.ttlMs;
    this.#codec = codec;
  }

  /** The number of entries in the local copy. */
  get size(): number {
    this.#state.outages.checkJoined(this.#source);
    return this.#state.size;
  }

  /** Reads from the local copy. */
  get(key: string): Value | undefined {
    this.#state.outages.checkJoined(this.#source);
    return this.#valueOf(unexpired(this.#entries.get(key), this.#state.wallMs));
  }

  /** True if the local copy has the key. */
  has(key: string): boolean {
    this.#state.outages.checkJoined(this.#source);
    return unexpired(this.#entries.peek(key), this.#state.wallMs) !== undefined;
  }

  /** Reads linearizably: the result includes every write that any replica has seen succeed. */
  async read(key: string, options: AppCallOptions = NO_OPTIONS): Promise<Value | undefined> {
    checkName(key, 'map key');
    return this.#valueOf(
      await call(this.#state, this.#source, 'read', options, () => this.#state.read(key)),
    );
  }

  /** Reads all entries again, so that the local copy includes every write acknowledged so far. */
  async sync(options: AppCallOptions = NO_OPTIONS): Promise<void> {
    await call(this.#state, this.#source, 'read', options, () => this.#state.sync());
  }

  /** Stores a value, and replaces the entry's expiry. */
  async set(key: string, value: Value, options: MapWriteOptions = NO_OPTIONS): Promise<void> {
    const json = this.#toJson(key, value);
    await this.#write(key, 'set', options, () => this.#entryOf(json, options));
  }

  /** Deletes an entry. Resolves with true if there was one. */
  async delete(key: string, options: AppCallOptions = NO_OPTIONS): Promise<boolean> {
    checkOptions(options, APP_CALL_OPTIONS, this.#source);
    return (await this.#write(key, 'delete', options, () => undefined)) !== undefined;
  }

  /** Deletes all entries, not atomically. An entry that is written meanwhile may remain. */
  async clear(options: AppCallOptions = NO_OPTIONS): Promise<void> {
    await call(this.#state, this.#source, 'write', options, async () => {
      await this.#state.sync();
      const { fence } = this.#state.holds;
      const write = { kind: 'delete', apply: () => undefined, fence } as const;
      await this.#state.writeAll(new Set(this.#entries.keys()), write);
    });
  }

  /**
   * Stores `next` if the current value deeply equals `expected`, atomically, and resolves with true
   * if it did. Undefined stands for no entry. An entry keeps its expiry unless `ttlMs` is given.
   */
  async compareAndSet(
    key: string,
    expected: Value | undefined,
    next: Value | undefined,
    options: MapWriteOptions = NO_OPTIONS,
  ): Promise<boolean> {
    const wanted = expected === undefined ? undefined : parseEntry(this.#toJson(key, expected));
    const json = next === undefined ? undefined : this.#toJson(key, next);
    const matches = (entry: Entry | undefined): boolean =>
      isDeepStrictEqual(entry?.value, wanted?.value);
    const found = await this.#write(key, 'update', options, (current) => {
      if (!matches(current)) return current;
      return json === undefined ? undefined : this.#entryOf(json, options, current);
    });
    return matches(found);
  }

  /**
   * Replaces a value with `change(value)`, atomically, and resolves with the new value. Undefined
   * stands for no entry. An entry keeps its expiry unless `ttlMs` is given.
   *
   * @param change synchronous and free of side effects: it runs again after a conflict
   */
  async update<Next extends Value | undefined>(
    key: string,
    change: (value: Value | undefined) => Next,
    options: MapWriteOptions = NO_OPTIONS,
  ): Promise<Next> {
    checkFunction(change, this.#source);
    let after: Entry | undefined;
    const apply = inCallersContext((current: Entry | undefined) => {
      const next = change(this.#valueOf(current));
      if (next === undefined) return (after = undefined);
      return (after = this.#entryOf(this.#toJson(key, next), options, current));
    });
    await this.#write(key, 'update', options, apply);
    return this.#valueOf(after) as Next;
  }

  /**
   * Calls the listener after each change to the local copy, whichever replica made it. Changes in
   * quick succession may arrive as one. A listener's errors are reported like other background
   * failures.
   */
  on(event: 'change', listener: (change: MapChange<Value>) => unknown): this {
    checkListener(event, listener);
    const notify = inCallersContext((key: string, after?: Entry, before?: Entry) =>
      listener({ key, value: this.#valueOf(after), previous: this.#valueOf(before) }),
    );
    this.#state.listeners.set(listener, notify);
    return this;
  }

  /** Removes a listener. */
  off(event: 'change', listener: (change: MapChange<Value>) => unknown): this {
    checkListener(event, listener);
    this.#state.listeners.delete(listener);
    return this;
  }

  /** The entries of the local copy, in no particular order. */
  *entries(): IterableIterator<[string, Value]> {
    for (const key of this.keys()) yield [key, this.#valueOf(this.#entries.get(key))!];
  }

  /** The keys of the local copy, in no particular order. */
  *keys(): IterableIterator<string> {
    this.#state.outages.checkJoined(this.#source);
    for (const key of this.#entries.keys()) if (this.has(key)) yield key;
  }

  /** The values of the local copy, in no particular order. */
  *values(): IterableIterator<Value> {
    for (const [, value] of this.entries()) yield value;
  }

  /** Same as `entries()`. */
  [Symbol.iterator](): IterableIterator<[string, Value]> {
    return this.entries();
  }

  #write(
    key: string,
    kind: Write['kind'],
    options: MapWriteOptions,
    apply: Write['apply'],
  ): Promise<Entry | undefined> {
    checkName(key, 'map key');
    const checked: Write['apply'] = (current) => {
      if (current !== NOT_JSON) return apply(current);
      throw unknownData(this.#state.copy.pathOf(key), 'set or delete that key');
    };
    const { fence } = this.#state.holds;
    const write = { kind, apply: kind === 'update' ? checked : apply, fence };
    const refusal = fence?.refusal;
    if (refusal !== undefined) return rethrowPaced(refusal);
    return call(
      this.#state,
      this.#source,
      'write',
      options,
      () => this.#state.writer.submit(key, write),
      WRITE_OPTIONS,
    );
  }

  #valueOf(entry: Entry | undefined): Value | undefined {
    const stored = entry?.value;
    if (stored === undefined || this.#codec === undefined) return stored as Value | undefined;
    return this.#codec.decode(stored as never);
  }

  #toJson(key: string, value: Value): string {
    const stored = this.#codec === undefined ? value : this.#codec.encode(value);
    return toJson(stored, () => `key ${JSON.stringify(key)} of ${this.#source}`);
  }

  /** @param kept the entry whose expiry applies unless the call gives one */
  #entryOf(json: string, options: MapWriteOptions, kept?: Entry): Entry {
    const ttlMs = options.ttlMs ?? (kept === undefined ? this.#ttlMs : undefined);
    if (typeof ttlMs !== 'number') return makeEntry(json, kept?.expiresAtMs);
    const isNever = ttlMs > DATA_LIMITS.durationMsMax;
    return makeEntry(json, isNever ? undefined : Math.ceil(this.#state.wallMs() + ttlMs));
  }
}

function checkListener(event: string, listener: unknown): void {
  if (event !== 'change') {
    throw new ClusterError('BAD_OPTIONS', `a map has no event "${event}": use "change"`);
  }
  checkFunction(listener, 'map listener');
}
