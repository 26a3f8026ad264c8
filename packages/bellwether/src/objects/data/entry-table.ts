import { memoryLimits } from '../../common/memory-limits.ts';
import { DATA_LIMITS } from './limits.ts';
import { Entry } from './map-entry.ts';

/** The objects around a value count as this many characters. */
const ENTRY_LENGTH = 64;

/** Bounds the parsed values of an application's maps, which take several times their text. */
export class ParsedValues {
  readonly #lengthMax: number;
  readonly #tables = new Set<Map<string, Entry>>();
  #length = 0;

  constructor(lengthMax = defaultLengthMax()) {
    this.#lengthMax = lengthMax;
  }

  /** At the limit, all are forgotten. That keeps a read free of any bookkeeping. */
  add(table: Map<string, Entry>, key: string, entry: Entry): void {
    if (this.#length > this.#lengthMax) {
      for (const other of this.#tables) other.clear();
      this.#length = 0;
    }
    this.#tables.add(table.set(key, entry));
    this.#length += entry.text.length + ENTRY_LENGTH;
  }

  delete(table: Map<string, Entry>, key: string): void {
    const entry = table.get(key);
    if (entry === undefined) return;
    table.delete(key);
    this.#length -= entry.text.length + ENTRY_LENGTH;
  }
}

function defaultLengthMax(): number {
  const { heapBytes, memoryBytes } = memoryLimits();
  return Math.min(heapBytes, memoryBytes / 2) * DATA_LIMITS.parsedHeapShare;
}

/** The entries of a map's copy. One that never expires is only its text until its value is read. */
export class EntryTable {
  readonly #entries = new Map<string, Entry | string>();
  readonly #read = new Map<string, Entry>();
  readonly #parsed: ParsedValues;

  constructor(parsed: ParsedValues) {
    this.#parsed = parsed;
  }

  get size(): number {
    return this.#entries.size;
  }

  keys(): IterableIterator<string> {
    return this.#entries.keys();
  }

  /** Keeps the result while there is room, so that its value is parsed once. */
  get(key: string): Entry | undefined {
    const kept = this.#read.get(key);
    if (kept !== undefined) return kept;
    const entry = this.peek(key);
    if (entry !== undefined) this.#parsed.add(this.#read, key, entry);
    return entry;
  }

  /** Like `get`, without keeping a new object. */
  peek(key: string): Entry | undefined {
    return this.#read.get(key) ?? unparsed(this.#entries.get(key));
  }

  set(key: string, entry: Entry | undefined): void {
    this.#parsed.delete(this.#read, key);
    if (entry === undefined) this.#entries.delete(key);
    else this.#entries.set(key, entry.expiresAtMs === undefined ? entry.text : unparsed(entry)!);
  }
}

function unparsed(stored: Entry | string | undefined): Entry | undefined {
  if (typeof stored === 'string') return new Entry(stored, undefined);
  return stored && new Entry(stored.text, stored.expiresAtMs);
}
