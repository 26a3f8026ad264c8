import { Summary } from '@bellwether/basics';

/** Namespaces beyond this number are counted under one name. */
const NAMESPACES_MAX = 100;
const NAME_BYTES_MAX = 100;
const THE_REST = '(others)';
const SLASH = 0x2f;
const LENGTH_BYTES = 4;

/** Measures request sizes by namespace, which is the first segment of the path. */
export class Namespaces {
  readonly #sizes = new Map<string, Summary>();
  /**
   * The last namespace. The next request usually has the same one, which avoids decoding a string.
   */
  readonly #name = Buffer.alloc(NAME_BYTES_MAX);
  #nameBytes = 0;
  #size: Summary | undefined;

  /** In order of first use. */
  get sizes(): ReadonlyMap<string, Summary> {
    return this.#sizes;
  }

  /** Adds `count` requests of `size` bytes. The length-prefixed path starts at bytes[start]. */
  add(bytes: Uint8Array, start: number, size: number, count: number): void {
    const from = start + LENGTH_BYTES + 1;
    if (bytes[from - 1] !== SLASH) return;
    const pathEnd = Math.min(bytes.length, start + LENGTH_BYTES + lengthAt(bytes, start));
    const endMax = Math.min(pathEnd, from + NAME_BYTES_MAX);
    let end = from;
    while (end < endMax && bytes[end] !== SLASH) end += 1;
    if (end > from) this.#sizeOf(bytes, from, end).add(size, count);
  }

  #sizeOf(bytes: Uint8Array, from: number, end: number): Summary {
    if (this.#size !== undefined && this.#isSame(bytes, from, end)) return this.#size;
    this.#nameBytes = end - from;
    for (let at = from; at < end; at += 1) this.#name[at - from] = bytes[at]!;
    const name = this.#name.toString('utf8', 0, this.#nameBytes);
    this.#size = this.#sizes.get(name) ?? this.#open(name);
    return this.#size;
  }

  #isSame(bytes: Uint8Array, from: number, end: number): boolean {
    const name = this.#name;
    if (end - from !== this.#nameBytes) return false;
    for (let at = 0; at < end - from; at += 1) if (bytes[from + at] !== name[at]) return false;
    return true;
  }

  #open(name: string): Summary {
    const key = this.#sizes.size < NAMESPACES_MAX ? name : THE_REST;
    const size = this.#sizes.get(key) ?? new Summary();
    this.#sizes.set(key, size);
    return size;
  }
}

function lengthAt(bytes: Uint8Array, at: number): number {
  const [a = 0, b = 0, c = 0, d = 0] = [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]];
  return ((a << 24) | (b << 16) | (c << 8) | d) >>> 0;
}
