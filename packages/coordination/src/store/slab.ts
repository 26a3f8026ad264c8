import { assert } from '../assert.ts';
import { DATA_PAGE_BYTES, SLAB_DATA_BYTES_MAX, SLOT_BYTES } from '../limits.ts';

/** A 31-bit slot id: the page number, followed by the position in the page. */
export type Slot = number;
export const NO_SLOT: Slot = 0;

const PLACE_BITS = Math.log2(DATA_PAGE_BYTES / SLOT_BYTES) | 0;
const PLACE_MASK = (1 << PLACE_BITS) - 1;
const PAGES_MAX = 2 ** (31 - PLACE_BITS);

/** Returns a slot's byte offset in its page. */
export const offsetOf = (slot: Slot): number => (slot & PLACE_MASK) * SLOT_BYTES;

/** Rounds a size up to the slot size. */
export const slotBytesFor = (bytes: number): number => (bytes + SLOT_BYTES - 1) & -SLOT_BYTES;

/** A size class: all pages with the same slot size. */
interface SizeClass {
  readonly slotBytes: number;
  /** Pages with a free slot; the last one is filled first. */
  readonly open: Page[];
  /** Total size of the pages. */
  bytes: number;
}

/** Off-heap memory divided into equal slots. The arrays and the view all share it. */
export class Page {
  readonly memory: ArrayBuffer;
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly numbers: Float64Array;
  readonly view: DataView;
  readonly sizeClass: SizeClass;
  readonly capacity: number;
  /** Slots in use. */
  live = 0;
  /** The first slot that was never used. */
  fresh: Slot;
  /** Head of the free list. A free slot's first word points to the next one. */
  freed = NO_SLOT;

  constructor(sizeClass: SizeClass, first: Slot, capacity: number) {
    this.memory = new ArrayBuffer(capacity * sizeClass.slotBytes);
    this.bytes = new Uint8Array(this.memory);
    this.words = new Int32Array(this.memory);
    this.numbers = new Float64Array(this.memory);
    this.view = new DataView(this.memory);
    this.sizeClass = sizeClass;
    this.capacity = capacity;
    this.fresh = first;
  }
}

/** Copies a few bytes, which is faster than creating a subarray. Returns the end in `target`. */
export function copyBytes(
  source: DataView,
  from: number,
  length: number,
  target: DataView,
  to: number,
): number {
  const last = length - 8;
  if (last < 0) {
    for (let at = 0; at < length; at++) target.setUint8(to + at, source.getUint8(from + at));
    return to + length;
  }
  for (let next = 0; next < length; next += 8) {
    // The last eight bytes may overlap the previous ones.
    const at = next < last ? next : last;
    const eight = source.getFloat64(from + at, true);
    if (Number.isNaN(eight)) copyExactly(source, from + at, target, to + at);
    else target.setFloat64(to + at, eight, true);
  }
  return to + length;
}

/** Copies eight bytes as integers, because a NaN may not keep its bits. */
function copyExactly(source: DataView, from: number, target: DataView, to: number): void {
  target.setInt32(to, source.getInt32(from));
  target.setInt32(to + 4, source.getInt32(from + 4));
}

/**
 * A slab allocator for small blocks that never move and that the garbage collector does not scan.
 * The first pages of each size are small, so a small slab is cheap. Empty pages are freed.
 */
export class Slab {
  /** Indexed by page number. There is no page 0, so no slot equals NO_SLOT. */
  private readonly pages: (Page | undefined)[] = [undefined];
  private readonly freeNumbers: number[] = [];
  private readonly sizeClasses: (SizeClass | undefined)[] = [];
  private liveBytes = 0;
  /** Total size of all pages. */
  bytes = 0;

  /** A free slot counts half, so that every deletion makes room and fragmentation stays bounded. */
  get chargedBytes(): number {
    return (this.bytes + this.liveBytes) / 2;
  }

  pageOf(slot: Slot): Page {
    return this.pages[slot >> PLACE_BITS]!;
  }

  /** Allocates an uninitialized slot for 1 to SLAB_DATA_BYTES_MAX bytes. */
  take(bytes: number): Slot {
    const slotBytes = slotBytesFor(bytes);
    const sizeClass = (this.sizeClasses[slotBytes / SLOT_BYTES] ??= {
      slotBytes,
      open: [],
      bytes: 0,
    });
    if (sizeClass.open.length === 0) this.addPage(sizeClass);
    const page = sizeClass.open[sizeClass.open.length - 1]!;
    this.liveBytes += slotBytes;
    if (++page.live === page.capacity) sizeClass.open.pop();
    const { freed, fresh } = page;
    if (freed === NO_SLOT) {
      page.fresh += slotBytes / SLOT_BYTES;
      return fresh;
    }
    page.freed = page.words[offsetOf(freed) >> 2]!;
    return freed;
  }

  /** Frees a slot, overwriting only its first word. */
  free(slot: Slot): void {
    const page = this.pageOf(slot);
    const { sizeClass } = page;
    page.words[offsetOf(slot) >> 2] = page.freed;
    page.freed = slot;
    this.liveBytes -= sizeClass.slotBytes;
    if (page.live-- === page.capacity) sizeClass.open.push(page);
    // Keep the last open page, or every lock acquisition would allocate a new one.
    if (page.live > 0 || sizeClass.open.length === 1) return;
    sizeClass.open.splice(sizeClass.open.lastIndexOf(page), 1);
    this.bytes -= page.bytes.length;
    sizeClass.bytes -= page.bytes.length;
    this.pages[slot >> PLACE_BITS] = undefined;
    this.freeNumbers.push(slot >> PLACE_BITS);
  }

  /** Returns the next slot that is or was in use. Iteration starts and ends with NO_SLOT. */
  after(slot: Slot): Slot {
    let number = slot >> PLACE_BITS;
    const page = this.pages[number];
    if (page !== undefined) {
      const next = slot + page.sizeClass.slotBytes / SLOT_BYTES;
      if (next < page.fresh) return next;
    }
    while (++number < this.pages.length) {
      if (this.pages[number] !== undefined) return number << PLACE_BITS;
    }
    return NO_SLOT;
  }

  private addPage(sizeClass: SizeClass): void {
    const number = this.freeNumbers.pop() ?? this.pages.length;
    assert(number < PAGES_MAX, 'a slot has 31 bits');
    const bytes = Math.min(Math.max(sizeClass.bytes, SLAB_DATA_BYTES_MAX), DATA_PAGE_BYTES);
    const page = new Page(sizeClass, number << PLACE_BITS, Math.floor(bytes / sizeClass.slotBytes));
    this.pages[number] = page;
    sizeClass.open.push(page);
    this.bytes += page.bytes.length;
    sizeClass.bytes += page.bytes.length;
  }
}
