import type { Entry, LogIndex } from '@bellwether/raft';
import { assert } from './assert.ts';
import type { StorageLimits } from './limits.ts';

/** A view may pin a buffer of at most this multiple of its own size, plus the slack. */
const PINNED_FACTOR_MAX = 2;
const PINNED_SLACK_BYTES = 1024;

/**
 * Caches the newest entries as objects, for replication. Holds at most `bytesMax` of data and
 * `entriesMax` entries, but always keeps unpersisted entries, which exist nowhere else. Of released
 * entries it keeps only `bytesKept`: short-lived objects cost the garbage collector almost nothing,
 * while survivors are copied twice and cause full collections.
 *
 * An entry's data is often a view into a network buffer. Adjacent entries that share a buffer are
 * considered together. If they make up half of it they stay as they are, since they are also
 * evicted together. Otherwise they are copied into one slab, so that a few small entries do not pin
 * large buffers.
 */
export class TailCache {
  readonly #bytesMax: number;
  readonly #entriesMax: number;
  readonly #bytesKept: number;
  /** #entries[#head] has index #firstIndex. Earlier elements have been evicted. */
  #entries: (Entry | undefined)[] = [];
  #head = 0;
  #firstIndex: LogIndex;
  #bytes = 0;
  #releasedIndex: LogIndex = 0;

  constructor(
    nextIndex: LogIndex,
    limits: Pick<StorageLimits, 'cacheBytesMax' | 'cacheEntriesMax' | 'cacheBytesKept'>,
  ) {
    this.#firstIndex = nextIndex;
    this.#bytesMax = limits.cacheBytesMax;
    this.#entriesMax = limits.cacheEntriesMax;
    this.#bytesKept = limits.cacheBytesKept;
  }

  /** The oldest cached index; the next index if the cache is empty. */
  get firstIndex(): LogIndex {
    return this.#firstIndex;
  }

  get count(): number {
    return this.#entries.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get(index: LogIndex): Entry {
    const entry = this.#entries[this.#head + index - this.#firstIndex];
    assert(entry !== undefined, 'the entry is in the cache');
    return entry;
  }

  /** Appends from..to to `entries` while their data stays within `bytesMax`; at least one entry. */
  read(entries: Entry[], from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[] {
    let bytes = 0;
    for (const entry of entries) bytes += entry.data.length;
    for (let index = from; index <= to; index += 1) {
      const entry = this.get(index);
      bytes += entry.data.length;
      if (bytes > bytesMax && entries.length > 0) break;
      entries.push(entry);
    }
    return entries;
  }

  /** The entries are consecutive and follow the last one. */
  add(entries: readonly Entry[]): void {
    let from = 0;
    while (from < entries.length) {
      const to = this.#endOfSharedBuffer(entries, from);
      this.#addShared(entries, from, to);
      from = to;
    }
  }

  /** Drops the entries from `index` on. */
  removeFrom(index: LogIndex): void {
    if (index <= this.#firstIndex) return this.restart(index);
    while (this.#firstIndex + this.count > index) {
      this.#bytes -= (this.#entries.pop() as Entry).data.length;
    }
  }

  /** Drops everything. The next entry will be `nextIndex`. */
  restart(nextIndex: LogIndex): void {
    this.#entries = [];
    this.#head = 0;
    this.#bytes = 0;
    this.#firstIndex = nextIndex;
  }

  /** Marks the entries up to `index` as not needed soon. The next `evict` may drop them. */
  release(index: LogIndex): void {
    this.#releasedIndex = index;
  }

  /** Evicts the oldest entries while over a limit, up to `persistedIndex`. */
  evict(persistedIndex: LogIndex): void {
    while (this.#hasTooMany() && this.#firstIndex <= persistedIndex) {
      this.#bytes -= (this.#entries[this.#head] as Entry).data.length;
      this.#entries[this.#head] = undefined;
      this.#head += 1;
      this.#firstIndex += 1;
    }
    if (this.#head > 1024 && this.#head * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head);
      this.#head = 0;
    }
  }

  #hasTooMany(): boolean {
    const bytesMax = this.#firstIndex <= this.#releasedIndex ? this.#bytesKept : this.#bytesMax;
    return this.#bytes > bytesMax || this.count > this.#entriesMax;
  }

  #endOfSharedBuffer(entries: readonly Entry[], from: number): number {
    const buffer = (entries[from] as Entry).data.buffer;
    let to = from + 1;
    while (to < entries.length && (entries[to] as Entry).data.buffer === buffer) to += 1;
    return to;
  }

  #addShared(entries: readonly Entry[], from: number, to: number): void {
    let bytes = 0;
    for (let at = from; at < to; at += 1) bytes += (entries[at] as Entry).data.length;
    this.#bytes += bytes;
    const pinned = (entries[from] as Entry).data.buffer.byteLength;
    const isCopied = pinned > PINNED_FACTOR_MAX * bytes + PINNED_SLACK_BYTES;
    const slab = isCopied ? new Uint8Array(bytes) : undefined;
    let used = 0;
    for (let at = from; at < to; at += 1) {
      const entry = entries[at] as Entry;
      this.#entries.push(slab === undefined ? entry : copied(entry, slab, used));
      used += entry.data.length;
    }
  }
}

function copied({ index, term, kind, data }: Entry, slab: Uint8Array, at: number): Entry {
  slab.set(data, at);
  return { index, term, kind, data: slab.subarray(at, at + data.length) };
}
