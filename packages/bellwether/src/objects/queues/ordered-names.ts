/** A chunk is split at this size, so that no change moves more than this many elements. */
const CHUNK_LENGTH_MAX = 256;

interface Chunk {
  readonly ranks: number[];
  /** Empty where the rank implies the name. */
  readonly names: string[];
}

/** A set of names, sorted by a number that each contains. Changes take logarithmic time. */
export class OrderedNames {
  readonly #rankOf: (name: string) => number;
  readonly #nameOf: (rank: number) => string;
  /** None is empty. */
  readonly #chunks: Chunk[] = [];
  #size = 0;

  /** @param nameOf the usual name for a rank, which need not be stored */
  constructor(rankOf: (name: string) => number, nameOf: (rank: number) => string = () => '') {
    this.#rankOf = rankOf;
    this.#nameOf = nameOf;
  }

  get size(): number {
    return this.#size;
  }

  /** Infinity if the set is empty. */
  get firstRank(): number {
    return this.#chunks[0]?.ranks[0] ?? Infinity;
  }

  get lastRank(): number | undefined {
    return this.#chunks.at(-1)?.ranks.at(-1);
  }

  has(name: string): boolean {
    return this.#find(name).isThere;
  }

  add(name: string): void {
    const { index, at, rank, stored, isThere } = this.#find(name);
    if (isThere) return;
    const { ranks, names } = (this.#chunks[index] ??= { ranks: [], names: [] });
    ranks.splice(at, 0, rank);
    names.splice(at, 0, stored);
    this.#size++;
    if (ranks.length < CHUNK_LENGTH_MAX) return;
    const half = CHUNK_LENGTH_MAX / 2;
    const part = (from: number): Chunk => ({
      ranks: ranks.slice(from, from + half),
      names: names.slice(from, from + half),
    });
    this.#chunks.splice(index, 1, part(0), part(half));
  }

  delete(name: string): boolean {
    const { index, at, isThere } = this.#find(name);
    if (!isThere) return false;
    const { ranks, names } = this.#chunks[index]!;
    ranks.splice(at, 1);
    names.splice(at, 1);
    this.#size--;
    if (ranks.length === 0) this.#chunks.splice(index, 1);
    return true;
  }

  /** Names and ranks, in order. The set must not change meanwhile. */
  *from(rankMin = -Infinity): Generator<readonly [name: string, rank: number], void> {
    let { index, at } = this.#position(rankMin, '');
    for (; index < this.#chunks.length; index++, at = 0) {
      const { ranks, names } = this.#chunks[index]!;
      for (; at < ranks.length; at++) yield [names[at] || this.#nameOf(ranks[at]!), ranks[at]!];
    }
  }

  /** The first names up to a rank. */
  first(countMax: number, rankMax = Infinity): string[] {
    const names: string[] = [];
    for (const [name, rank] of this.from()) {
      if (names.length >= countMax || rank > rankMax) break;
      names.push(name);
    }
    return names;
  }

  /** The names that their ranks do not imply. */
  unusual(): string[] {
    return this.#chunks.flatMap(({ names }) => names.filter((name) => name !== ''));
  }

  #find(name: string) {
    const rank = this.#rankOf(name);
    const stored = name === this.#nameOf(rank) ? '' : name;
    const { index, at } = this.#position(rank, stored);
    const chunk = this.#chunks[index];
    const isThere = chunk?.ranks[at] === rank && chunk.names[at] === stored;
    return { index, at, rank, stored, isThere };
  }

  /** The first place whose element does not sort before this one, or the end of the last chunk. */
  #position(rank: number, stored: string): { index: number; at: number } {
    const chunks = this.#chunks;
    const isBefore = ({ ranks, names }: Chunk, at = ranks.length - 1): boolean =>
      ranks[at]! < rank || (ranks[at] === rank && names[at]! < stored);
    const index = countWhile(chunks.length - 1, (i) => isBefore(chunks[i]!));
    const chunk = chunks[index];
    return { index, at: chunk ? countWhile(chunk.ranks.length, (i) => isBefore(chunk, i)) : 0 };
  }
}

/** A binary search for the length of the prefix on which `holds` is true. */
function countWhile(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
