import { SLAB_DATA_BYTES_MAX } from '../limits.ts';
import { copyBytes, offsetOf, Slab, slotBytesFor } from './slab.ts';

/** The location of a znode's data. */
export interface DataPlace {
  /** NO_DATA, LARGE, or the length of small data. */
  dataCode: number;
  /** The slot of non-empty small data, or the index of large data. */
  dataSlot: number;
}

export const NO_DATA = -1;
const LARGE = -2;
const NO_BYTES = new Uint8Array(0);

/**
 * Stores the data of a tree's znodes, 4-byte aligned. Small data shares pages, because a separate
 * array would triple the cost of 100 bytes. Views are valid only until the next command.
 */
export class DataStore {
  readonly slab = new Slab();
  private readonly large: Uint8Array[] = [];
  private readonly freeNumbers: number[] = [];
  /** Total length of the data that has its own array. */
  largeBytes = 0;

  get largeCount(): number {
    return this.large.length - this.freeNumbers.length;
  }

  /** A view of the data, not a copy. */
  at({ dataCode, dataSlot }: DataPlace): Uint8Array | null {
    if (dataCode > 0) {
      return new Uint8Array(this.slab.pageOf(dataSlot).memory, offsetOf(dataSlot), dataCode);
    }
    if (dataCode === LARGE) return this.large[dataSlot]!;
    return dataCode === NO_DATA ? null : NO_BYTES;
  }

  lengthAt({ dataCode, dataSlot }: DataPlace): number {
    return dataCode === LARGE ? this.large[dataSlot]!.length : Math.max(dataCode, 0);
  }

  /** Copies `data` to a new location and updates `place`. */
  put(place: DataPlace, data: Uint8Array | null): void {
    if (data === null || data.length === 0) {
      place.dataCode = data === null ? NO_DATA : 0;
    } else if (data.length <= SLAB_DATA_BYTES_MAX) {
      place.dataSlot = this.slab.take(data.length);
      this.fill(place, data);
    } else {
      place.dataCode = LARGE;
      place.dataSlot = this.freeNumbers.pop() ?? this.large.length;
      // Not slice(): on a subclass it may return a view, which is neither a copy nor aligned.
      this.large[place.dataSlot] = new Uint8Array(data);
      this.largeBytes += data.length;
    }
  }

  /** Like `put`, for 1 to SLAB_DATA_BYTES_MAX bytes of `source`. */
  putFrom(place: DataPlace, source: DataView, start: number, length: number): void {
    const slot = this.slab.take(length);
    copyBytes(source, start, length, this.slab.pageOf(slot).view, offsetOf(slot));
    place.dataSlot = slot;
    place.dataCode = length;
  }

  /** Overwrites the data in place if it fits, and otherwise moves it. */
  replace(place: DataPlace, data: Uint8Array | null): void {
    const { dataCode, dataSlot } = place;
    if (data !== null && dataCode > 0 && slotBytesFor(data.length) === slotBytesFor(dataCode)) {
      this.fill(place, data);
    } else if (data !== null && dataCode === LARGE && data.length === this.lengthAt(place)) {
      this.large[dataSlot]!.set(data);
    } else {
      this.free(place);
      this.put(place, data);
    }
  }

  free({ dataCode, dataSlot }: DataPlace): void {
    if (dataCode > 0) this.slab.free(dataSlot);
    if (dataCode !== LARGE) return;
    this.largeBytes -= this.large[dataSlot]!.length;
    this.large[dataSlot] = NO_BYTES;
    this.freeNumbers.push(dataSlot);
  }

  private fill(place: DataPlace, data: Uint8Array): void {
    this.slab.pageOf(place.dataSlot).bytes.set(data, offsetOf(place.dataSlot));
    place.dataCode = data.length;
  }
}
