import { assert } from '../assert.ts';
import { DATA_PAGE_BYTES, SLAB_DATA_BYTES_MAX, SLOT_BYTES } from '../limits.ts';

/** Names a slot of a slab in 31 bits: the number of its page, then its place there. */
export type Slot = number;
export const NO_SLOT: Slot = 0;

const PLACE_BITS = Math.log2(DATA_PAGE_BYTES / SLOT_BYTES) | 0;
const PLACE_MASK = (1 << PLACE_BITS) - 1;
const PAGES_MAX = 2 ** (31 - PLACE_BITS);

/** Where a slot begins in its page, in bytes. */
export const offsetOf = (slot: Slot): number => (slot & PLACE_MASK) * SLOT_BYTES;

/** The size of the slot that holds so many bytes. */
export const slotBytesFor = (bytes: number): number => (bytes + SLOT_BYTES - 1) & -SLOT_BYTES;

/** The pages whose slots have one size. */
interface Shelf {
  readonly slotBytes: number;
  /** Those with a free slot; the last one is filled first. */
  readonly open: Page[];
  /** The size of all of them together. */
  bytes: number;
}

/** Memory outside the heap, cut into slots of one size. All arrays and the view show the same memory. */
export class Page {
  readonly memory: ArrayBuffer;
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly numbers: Float64Array;
  readonly view: DataView;
  readonly shelf: Shelf;
  readonly capacity: number;
  /** Slots in use. */
  live = 0;
  /** The first slot that was never used. */
  fresh: Slot;
  /** The slot that was freed last; its first word names the one before. */
  freed = NO_SLOT;

  constructor(shelf: Shelf, first: Slot, capacity: number) {
    this.memory = new ArrayBuffer(capacity * shelf.slotBytes);
    this.bytes = new Uint8Array(this.memory);
    this.words = new Int32Array(this.memory);
    this.numbers = new Float64Array(this.memory);
    this.view = new DataView(this.memory);
    this.shelf = shelf;
    this.capacity = capacity;
    this.fresh = first;
  }
}

/** Copies a few bytes, which is quicker than to make a subarray. Returns where they end in `target`. */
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
    // The last eight may overlap those before.
    const at = next < last ? next : last;
    const eight = source.getFloat64(from + at, true);
    if (Number.isNaN(eight)) copyExactly(source, from + at, target, to + at);
    else target.setFloat64(to + at, eight, true);
  }
  return to + length;
}

/** Eight bytes. As a number they would keep their bits unless they are a NaN. */
function copyExactly(source: DataView, from: number, target: DataView, to: number): void {
  target.setInt32(to, source.getInt32(from));
  target.setInt32(to + 4, source.getInt32(from + 4));
}

/**
 * Hands out small pieces of memory that never move and that the garbage collector doesn't see. The first pages of
 * each size are small, so a slab that holds little costs little. A page goes with its last slot.
 */
export class Slab {
  /** By number. There is no page 0, so no slot is NO_SLOT. */
  private readonly pages: (Page | undefined)[] = [undefined];
  private readonly freeNumbers: number[] = [];
  private readonly shelves: (Shelf | undefined)[] = [];

  /** The size of all pages. */
  get bytes(): number {
    return this.shelves.reduce((sum, shelf) => sum + (shelf?.bytes ?? 0), 0);
  }

  pageOf(slot: Slot): Page {
    return this.pages[slot >> PLACE_BITS]!;
  }

  /** A slot for 1 to SLAB_DATA_BYTES_MAX bytes. It holds whatever it held. */
  take(bytes: number): Slot {
    const slotBytes = slotBytesFor(bytes);
    const shelf = (this.shelves[slotBytes / SLOT_BYTES] ??= { slotBytes, open: [], bytes: 0 });
    if (shelf.open.length === 0) this.addPage(shelf);
    const page = shelf.open[shelf.open.length - 1]!;
    if (++page.live === page.capacity) shelf.open.pop();
    const { freed, fresh } = page;
    if (freed === NO_SLOT) {
      page.fresh += slotBytes / SLOT_BYTES;
      return fresh;
    }
    page.freed = page.words[offsetOf(freed) >> 2]!;
    return freed;
  }

  /** Overwrites the slot's first word, and leaves the rest. */
  free(slot: Slot): void {
    const page = this.pageOf(slot);
    const { shelf } = page;
    page.words[offsetOf(slot) >> 2] = page.freed;
    page.freed = slot;
    if (page.live-- === page.capacity) shelf.open.push(page);
    // The only open one stays, or a lock that is taken and released would make a page each time.
    if (page.live > 0 || shelf.open.length === 1) return;
    shelf.open.splice(shelf.open.lastIndexOf(page), 1);
    shelf.bytes -= page.bytes.length;
    this.pages[slot >> PLACE_BITS] = undefined;
    this.freeNumbers.push(slot >> PLACE_BITS);
  }

  /** The next slot in memory that is or was in use. NO_SLOT stands before the first and behind the last. */
  after(slot: Slot): Slot {
    let number = slot >> PLACE_BITS;
    const page = this.pages[number];
    if (page !== undefined) {
      const next = slot + page.shelf.slotBytes / SLOT_BYTES;
      if (next < page.fresh) return next;
    }
    while (++number < this.pages.length) {
      if (this.pages[number] !== undefined) return number << PLACE_BITS;
    }
    return NO_SLOT;
  }

  private addPage(shelf: Shelf): void {
    const number = this.freeNumbers.pop() ?? this.pages.length;
    assert(number < PAGES_MAX, 'a slot has 31 bits');
    const bytes = Math.min(Math.max(shelf.bytes, SLAB_DATA_BYTES_MAX), DATA_PAGE_BYTES);
    const page = new Page(shelf, number << PLACE_BITS, Math.floor(bytes / shelf.slotBytes));
    this.pages[number] = page;
    shelf.open.push(page);
    shelf.bytes += page.bytes.length;
  }
}
