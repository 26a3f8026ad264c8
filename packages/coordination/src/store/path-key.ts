import { SLAB_DATA_BYTES_MAX } from '../limits.ts';
import { ROW_BYTES } from './layout.ts';
import { copyBytes } from './slab.ts';

const LENGTH_MAX = SLAB_DATA_BYTES_MAX - ROW_BYTES;
const SLASH = 0x2f;
const ASCII_MAX = 0x7f;
const BEYOND_ASCII = 0x80808080 | 0;
const GOLDEN_RATIO = 0x9e3779b1 | 0;

let seedForNewTrees = 0;

/**
 * Seeds the path hashes of trees created from now on, so that clients cannot predict collisions.
 * The seed affects only lookup time.
 *
 * @param seed 32 random bits
 */
export function seedPathHashes(seed: number): void {
  seedForNewTrees = seed | 0;
}

/** A path in row form, for hashing, comparing and copying by words. Each tree reuses one. */
export class PathKey {
  /** The last word of the path is padded with zeros. */
  readonly words = new Int32Array(LENGTH_MAX / 4 + 1);
  readonly bytes = new Uint8Array(this.words.buffer);
  private readonly view = new DataView(this.words.buffer);
  private readonly seed = seedForNewTrees;
  /** 0 if the path is too long for a row or is not ASCII; `text` then holds it. */
  length = 0;
  text: string | undefined = undefined;
  hash = 0;

  of(path: string): this {
    if (path === this.text) return this;
    this.text = path;
    const { bytes } = this;
    const length = path.length <= LENGTH_MAX ? path.length : 0;
    this.words[length >> 2] = 0;
    let bits = 0;
    for (let i = 0; i < length; i++) bits |= bytes[i] = path.charCodeAt(i);
    if (length > 0 && bits <= ASCII_MAX) return this.ofWords(length);
    let hash = this.seed;
    for (let i = 0; i < path.length; i++) hash = stir(hash ^ path.charCodeAt(i));
    this.length = 0;
    this.hash = hash;
    return this;
  }

  /** Sets the key from UTF-8 without creating a string. Returns undefined if it needs one. */
  ofBytes(source: DataView, start: number, length: number): this | undefined {
    if (length > LENGTH_MAX) return undefined;
    this.text = undefined;
    const { words } = this;
    words[length >> 2] = 0;
    copyBytes(source, start, length, this.view, 0);
    let bits = 0;
    for (let i = 0; i << 2 < length; i++) bits |= words[i]!;
    return length > 0 && (bits & BEYOND_ASCII) === 0 ? this.ofWords(length) : undefined;
  }

  /** The length of the parent's path; 0 for the root and for a path held in `text`. */
  get parentLength(): number {
    if (this.length < 2) return 0;
    let slash = this.length - 1;
    while (slash > 0 && this.bytes[slash] !== SLASH) slash--;
    return Math.max(slash, 1);
  }

  private ofWords(length: number): this {
    const { words } = this;
    let hash = this.seed;
    // Two rounds: after one, the next word could cancel a high-bit difference for any seed.
    for (let i = 0; i << 2 < length; i++) hash = stir(stir(hash ^ words[i]!));
    this.length = length;
    this.hash = hash;
    return this;
  }
}

function stir(hash: number): number {
  const product = Math.imul(hash, GOLDEN_RATIO);
  return product ^ (product >>> 15);
}
