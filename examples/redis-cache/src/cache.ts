import type { Cluster, CommandContext, RestoreSink, StateMachine } from 'bellwether';
import { CommandRejected, valueCodec, valueRestore, valueSnapshot } from 'bellwether';

/** Bytes as characters 0 to 255, so that a Map compares keys by content. */
type Binary = string;

export type Command =
  | {
      readonly kind: 'set';
      readonly key: Binary;
      readonly value: Binary;
      /** If absent, the key never expires. */
      readonly ttlMs?: number;
      readonly only?: 'new' | 'old';
    }
  | { readonly kind: 'delete'; readonly keys: readonly Binary[] }
  | { readonly kind: 'add'; readonly key: Binary; readonly amount: number }
  /** A ttlMs of null removes the expiry. */
  | { readonly kind: 'expire'; readonly key: Binary; readonly ttlMs: number | null }
  | { readonly kind: 'flush' };

/** The number of changed keys; for `add`, the new value. */
export type Result = number;

export interface Query {
  /** Default: all keys. */
  readonly keys?: readonly Binary[];
  readonly nowMs: number;
}

export interface Entry {
  readonly key: Binary;
  readonly value: Binary;
  /** Expiry in ms since 1970, by the log's time; null for never. */
  readonly expiresMs: number | null;
}

export type CacheCluster = Cluster<Command, Result, Query, readonly (Entry | undefined)[]>;

/** Above this, the least recently written entries are evicted. */
const ENTRIES_MAX = 100_000;
/** Each command checks this many of the oldest entries for expiry. */
const EXPIRY_CHECKS = 4;

/**
 * Keys with optional expiry. Commands use the time in the log, so that all nodes agree on what has
 * expired. Only reads use the local clock.
 */
export class Cache implements StateMachine<Command, Result, Query, readonly (Entry | undefined)[]> {
  readonly codec = valueCodec<Command>();
  readonly #entriesMax: number;
  /** In write order. */
  #entries = new Map<Binary, Entry>();

  constructor(entriesMax = ENTRIES_MAX) {
    this.#entriesMax = entriesMax;
  }

  get size(): number {
    return this.#entries.size;
  }

  apply(command: Command, { timeMs }: CommandContext): Result {
    this.#dropExpired(timeMs);
    switch (command.kind) {
      case 'set':
        return this.#set(command, timeMs);
      case 'delete':
        return command.keys.filter((key) => this.#delete(key, timeMs)).length;
      case 'add':
        return this.#add(command.key, command.amount, timeMs);
      case 'expire':
        return this.#expire(command.key, command.ttlMs, timeMs);
      case 'flush':
        this.#entries.clear();
        return 0;
    }
  }

  query({ keys, nowMs }: Query): readonly (Entry | undefined)[] {
    if (keys !== undefined) return keys.map((key) => this.#get(key, nowMs));
    return [...this.#entries.values()].filter((entry) => isAlive(entry, nowMs));
  }

  snapshot(): Iterable<Uint8Array> {
    return valueSnapshot(this.#entries);
  }

  restore(): RestoreSink {
    return valueRestore<Map<Binary, Entry>>((entries) => (this.#entries = entries));
  }

  #get(key: Binary, nowMs: number): Entry | undefined {
    const entry = this.#entries.get(key);
    return entry !== undefined && isAlive(entry, nowMs) ? entry : undefined;
  }

  #put(entry: Entry): void {
    this.#entries.delete(entry.key);
    this.#entries.set(entry.key, entry);
    if (this.#entries.size <= this.#entriesMax) return;
    const [oldest] = this.#entries.keys();
    this.#entries.delete(oldest ?? '');
  }

  #set({ key, value, ttlMs, only }: Extract<Command, { kind: 'set' }>, timeMs: number): Result {
    const exists = this.#get(key, timeMs) !== undefined;
    if (only !== undefined && exists !== (only === 'old')) return 0;
    this.#put({ key, value, expiresMs: ttlMs === undefined ? null : timeMs + ttlMs });
    return 1;
  }

  #delete(key: Binary, timeMs: number): boolean {
    const exists = this.#get(key, timeMs) !== undefined;
    this.#entries.delete(key);
    return exists;
  }

  #add(key: Binary, amount: number, timeMs: number): Result {
    const entry = this.#get(key, timeMs);
    const sum = Number(entry?.value ?? 0) + amount;
    if (!Number.isSafeInteger(sum)) {
      throw new CommandRejected('ERR value is not an integer or out of range');
    }
    this.#put({ key, value: String(sum), expiresMs: entry?.expiresMs ?? null });
    return sum;
  }

  #expire(key: Binary, ttlMs: number | null, timeMs: number): Result {
    const entry = this.#get(key, timeMs);
    if (entry === undefined || (ttlMs === null && entry.expiresMs === null)) return 0;
    this.#entries.set(key, { ...entry, expiresMs: ttlMs === null ? null : timeMs + ttlMs });
    return 1;
  }

  #dropExpired(timeMs: number): void {
    let checked = 0;
    for (const [key, entry] of this.#entries) {
      if (checked >= EXPIRY_CHECKS) return;
      checked += 1;
      if (!isAlive(entry, timeMs)) this.#entries.delete(key);
    }
  }
}

const isAlive = ({ expiresMs }: Entry, nowMs: number): boolean =>
  expiresMs === null || expiresMs > nowMs;
