import { Entry } from './map-entry.ts';

/** The entries of a map's copy. One that never expires is only its text until its value is read. */
export class EntryTable {
  readonly #entries = new Map<string, Entry | string>();

  get size(): number {
    return this.#entries.size;
  }

  keys(): IterableIterator<string> {
    return this.#entries.keys();
  }

  /** Returns the same object until the entry changes, so that its value is parsed once. */
  get(key: string): Entry | undefined {
    const stored = this.#entries.get(key);
    if (typeof stored !== 'string') return stored;
    const entry = new Entry(stored, undefined);
    this.#entries.set(key, entry);
    return entry;
  }

  /** Like `get`, without keeping a new object. */
  peek(key: string): Entry | undefined {
    const stored = this.#entries.get(key);
    return typeof stored === 'string' ? new Entry(stored, undefined) : stored;
  }

  set(key: string, entry: Entry | undefined): void {
    if (entry === undefined) this.#entries.delete(key);
    else this.#entries.set(key, entry.expiresAtMs === undefined ? entry.text : entry);
  }
}
