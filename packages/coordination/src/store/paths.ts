import { stringCost } from '../memory-costs.ts';
import { PATH_LENGTH_MASK, ROW_BYTES, RowWord, type ZnodeId } from './layout.ts';
import type { PathKey } from './path-key.ts';
import { copyBytes, offsetOf, type Page, type Slab } from './slab.ts';

/**
 * One array for each length, since `fromCharCode` is fastest when it is applied to a plain array.
 */
const codesByLength: (number[] | undefined)[] = [];

const lengthIn = (page: Page, id: ZnodeId): number =>
  page.words[(offsetOf(id) >> 2) + RowWord.lengths]! & PATH_LENGTH_MASK;

/** Stores znode paths. Short ASCII paths are stored in the row, and all others as strings. */
export class Paths {
  private readonly rows: Slab;
  private readonly strings = new Map<ZnodeId, string>();
  /** The estimated memory of the paths that are strings. */
  stringBytes = 0;

  constructor(rows: Slab) {
    this.rows = rows;
  }

  /** Allocates a row and stores the path. */
  newRow(key: PathKey): ZnodeId {
    const { length } = key;
    const id = this.rows.take(ROW_BYTES + length);
    const { words } = this.rows.pageOf(id);
    const row = offsetOf(id) >> 2;
    for (let i = 0; i << 2 < length; i++) words[row + RowWord.path + i] = key.words[i]!;
    words[row + RowWord.lengths] = length;
    if (length > 0) return id;
    this.strings.set(id, key.text!);
    this.stringBytes += stringCost(key.text!);
    return id;
  }

  freeRow(id: ZnodeId): void {
    if (this.strings.size > 0 && this.strings.has(id)) {
      this.stringBytes -= stringCost(this.strings.get(id)!);
      this.strings.delete(id);
    }
    this.rows.free(id);
  }

  /** Returns the path without its first `skipped` characters. */
  of(id: ZnodeId, skipped: number): string {
    const page = this.rows.pageOf(id);
    const whole = lengthIn(page, id);
    if (whole === 0) return this.strings.get(id)!.slice(skipped);
    const { bytes } = page;
    const length = whole - skipped;
    const start = offsetOf(id) + ROW_BYTES + skipped;
    const codes = (codesByLength[length] ??= Array.from({ length }, () => 0));
    for (let i = 0; i < length; i++) codes[i] = bytes[start + i]!;
    return String.fromCharCode.apply(null, codes);
  }

  /**
   * Writes that suffix as a jute string. Returns its end, or -1 if it is not in a row or too long.
   */
  write(id: ZnodeId, skipped: number, target: DataView, at: number, end: number): number {
    const page = this.rows.pageOf(id);
    const length = lengthIn(page, id) - skipped;
    if (length < 0 || at + 4 + length > end) return -1;
    target.setInt32(at, length);
    return copyBytes(page.view, offsetOf(id) + ROW_BYTES + skipped, length, target, at + 4);
  }

  is(id: ZnodeId, key: PathKey): boolean {
    const page = this.rows.pageOf(id);
    const length = lengthIn(page, id);
    if (length !== key.length) return false;
    if (length === 0) return this.strings.get(id) === key.text;
    const start = (offsetOf(id) >> 2) + RowWord.path;
    for (let i = 0; i << 2 < length; i++) if (page.words[start + i] !== key.words[i]) return false;
    return true;
  }

  startsWith(id: ZnodeId, prefix: string): boolean {
    const page = this.rows.pageOf(id);
    const length = lengthIn(page, id);
    if (length === 0) return this.strings.get(id)!.startsWith(prefix);
    if (length < prefix.length) return false;
    const start = offsetOf(id) + ROW_BYTES;
    for (let i = 0; i < prefix.length; i++)
      if (page.bytes[start + i] !== prefix.charCodeAt(i)) return false;
    return true;
  }

  /** Returns true if the row's path equals the first `length` characters of `key`. */
  isStartOf(id: ZnodeId, key: PathKey, length: number): boolean {
    const page = this.rows.pageOf(id);
    if (length === 0 || length !== lengthIn(page, id)) return false;
    const start = offsetOf(id) + ROW_BYTES;
    let i = 0;
    for (; i + 4 <= length; i += 4)
      if (page.words[(start + i) >> 2] !== key.words[i >> 2]) return false;
    for (; i < length; i++) if (page.bytes[start + i] !== key.bytes[i]) return false;
    return true;
  }
}
