import { ByteWindow, intAt } from './byte-window.ts';
import { ZookeeperFileError } from './file-error.ts';
import { SNAPPY_BLOCK_BYTES_MAX } from './limits.ts';

/**
 * The snappy-java stream format of ZooKeeper's `.snappy` files: 82 "SNAPPY" 00, int version, int
 * compatible version, then blocks that each consist of an int length and a raw Snappy block.
 */
const MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00];
const HEADER_BYTES = 16;

/** A streaming decompressor for `.snappy` files. */
export class SnappyReader {
  readonly #file: string;
  readonly #window = new ByteWindow();
  #hasHeader = false;

  constructor(file: string) {
    this.#file = file;
  }

  /**
   * Consumes the next chunk, and calls `onBlock` with each decompressed block.
   *
   * @throws ZookeeperFileError
   */
  feed(chunk: Uint8Array, onBlock: (bytes: Uint8Array) => void): void {
    const window = this.#window;
    window.add(chunk);
    if (!this.#hasHeader && window.length >= HEADER_BYTES) this.#readHeader();
    while (this.#hasHeader && window.length >= 4) {
      const size = intAt(window.bytes, window.at);
      if (size < 0 || size > SNAPPY_BLOCK_BYTES_MAX)
        throw this.#damaged(`invalid block size ${size}`);
      if (window.length < 4 + size) break;
      const from = window.at + 4;
      const block = unpackSnappy(window.bytes.subarray(from, from + size));
      if (block === undefined) throw this.#damaged('cannot decompress a block');
      window.at = from + size;
      onBlock(block);
    }
    window.release();
  }

  /** @throws ZookeeperFileError if the file is truncated */
  end(): void {
    if (this.#hasHeader && this.#window.length === 0) return;
    throw new ZookeeperFileError('cutOff', this.#place, 'it ends within a compressed block');
  }

  #readHeader(): void {
    const { bytes, at } = this.#window;
    if (MAGIC.some((byte, i) => bytes[at + i] !== byte)) {
      throw new ZookeeperFileError('otherFormat', this.#place, 'not a snappy-java file');
    }
    this.#window.at += HEADER_BYTES;
    this.#hasHeader = true;
  }

  get #place(): { readonly file: string; readonly offset: number } {
    return { file: this.#file, offset: this.#window.offset };
  }

  #damaged(what: string): ZookeeperFileError {
    return new ZookeeperFileError('damaged', this.#place, what);
  }
}

/** Decompresses a raw block (google/snappy, format_description.txt); undefined if it is corrupt. */
export function unpackSnappy(packed: Uint8Array): Uint8Array | undefined {
  let at = 0;
  let size = 0;
  for (let shift = 0; ; shift += 7) {
    const byte = packed[at++];
    if (byte === undefined || shift > 28) return undefined;
    size += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) break;
  }
  if (size > SNAPPY_BLOCK_BYTES_MAX) return undefined;
  const bytes = new Uint8Array(size);
  let to = 0;
  while (at < packed.length) {
    const tag = packed[at++]!;
    if ((tag & 3) === 0) {
      const extra = Math.max(0, (tag >> 2) - 59);
      const length = (extra === 0 ? tag >> 2 : littleEndian(packed, at, extra)) + 1;
      at += extra;
      if (at + length > packed.length || to + length > size) return undefined;
      bytes.set(packed.subarray(at, at + length), to);
      at += length;
      to += length;
      continue;
    }
    const isShort = (tag & 3) === 1;
    const length = isShort ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
    const width = isShort ? 1 : (tag & 3) === 2 ? 2 : 4;
    const back = littleEndian(packed, at, width) + (isShort ? (tag >> 5) * 256 : 0);
    at += width;
    if (back === 0 || back > to || to + length > size) return undefined;
    // Copy byte by byte, because source and destination may overlap.
    for (let i = 0; i < length; i++, to++) bytes[to] = bytes[to - back]!;
  }
  return to === size ? bytes : undefined;
}

function littleEndian(bytes: Uint8Array, at: number, width: number): number {
  let value = 0;
  for (let i = width - 1; i >= 0; i--) value = value * 256 + (bytes[at + i] ?? 0);
  return value;
}
