/* Reads a WAL while SQLite writes it (sqlite.org/fileformat2.html, section 4, and walformat.html). */
import { endianness } from 'node:os';
import { readAt } from '../local/files.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import { pace } from '../pace.ts';

const HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;
/** Its lowest bit is set if the checksums read the words as big-endian. */
const MAGIC = 0x377f0682;
const INDEX_HEADER_BYTES = 48;
const FIRST_READ_FRAMES = 8;

const FRAMES = Buffer.allocUnsafeSlow(FOLDER_LIMITS.chunkBytes);

type Checksum = readonly [number, number];

/** The transactions that one scan has found. */
export interface Commits {
  /** The offset in the WAL of each page's latest version. */
  readonly pages: ReadonlyMap<number, number>;
  /** The size of the database after them; undefined if there were none. */
  readonly pageCount: number | undefined;
  /** What has ended the scan. A file that ends after a whole frame may have been cut there. */
  readonly end: 'otherFrame' | 'wholeFrame' | 'partOfFrame';
}

/** Undefined unless the file begins with a whole and valid header. */
export function readWalHeader(descriptor: number): Buffer | undefined {
  const header = readAt(descriptor, Buffer.allocUnsafe(HEADER_BYTES), 0);
  if (header.length < HEADER_BYTES || (header.readUInt32BE(0) & ~1) !== MAGIC) return undefined;
  const pageBytes = header.readUInt32BE(8);
  if (pageBytes < 512 || pageBytes > 65_536 || (pageBytes & (pageBytes - 1)) !== 0)
    return undefined;
  const [a, b] = checksum(header, header, 0, 24, [0, 0]);
  return a === header.readInt32BE(24) && b === header.readInt32BE(28) ? header : undefined;
}

/** The frames under one header. SQLite begins a new run at the file's start after a checkpoint. */
export class WalRun {
  readonly header: Buffer;
  readonly pageBytes: number;
  /** Those of all transactions found so far. */
  readonly pages = new Set<number>();
  /**
   * SQLite's count of transactions before this run, once its index has told it. The count after
   * this run follows, and so shows whether its end was cut off.
   */
  commitsBefore: number | undefined;
  readonly #descriptor: number;
  /** The number of the last frame of each transaction. */
  readonly #commits: number[] = [];
  /** The header of the last frame that was committed, or of the file. */
  #anchor: { readonly bytes: Buffer; readonly offset: number };
  #offset = HEADER_BYTES;
  #checksum: Checksum;

  constructor(descriptor: number, header: Buffer) {
    this.#descriptor = descriptor;
    this.header = header;
    this.pageBytes = header.readUInt32BE(8);
    this.#anchor = { bytes: header, offset: 0 };
    this.#checksum = [header.readInt32BE(24), header.readInt32BE(28)];
  }

  get commits(): number {
    return this.#commits.length;
  }

  /** A new run raises the first salt by one. */
  isFollowedBy(header: Buffer): boolean {
    return header.readInt32BE(16) === ((this.header.readInt32BE(16) + 1) | 0);
  }

  /**
   * Returns a test of whether what follows the present position has stayed as it was. A new run
   * overwrites the file from its start, so it reaches the last frame before that position first.
   */
  guard(): () => boolean {
    const { bytes, offset } = this.#anchor;
    return () => readAt(this.#descriptor, Buffer.allocUnsafe(bytes.length), offset).equals(bytes);
  }

  /** Moves past the transactions that have been committed since the last scan. */
  async scan(): Promise<Commits> {
    const frameBytes = FRAME_HEADER_BYTES + this.pageBytes;
    const [pages, open] = [new Map<number, number>(), new Map<number, number>()];
    let pageCount: number | undefined;
    let [offset, sum] = [this.#offset, this.#checksum];
    for (let count = FIRST_READ_FRAMES; ; count *= 2) {
      const wanted = Math.min(count, Math.floor(FRAMES.length / frameBytes)) * frameBytes;
      const frames = readAt(this.#descriptor, FRAMES.subarray(0, wanted), offset);
      for (let at = 0; at + frameBytes <= frames.length; at += frameBytes, offset += frameBytes) {
        const next = this.#verify(frames, at, sum);
        if (next === undefined) return { pages, pageCount, end: 'otherFrame' };
        sum = next;
        open.set(frames.readUInt32BE(at), offset + FRAME_HEADER_BYTES);
        if (frames.readUInt32BE(at + 4) === 0) continue;
        pageCount = frames.readUInt32BE(at + 4);
        for (const [page, place] of open) pages.set(page, place);
        for (const page of open.keys()) this.pages.add(page);
        open.clear();
        this.#onCommit(Buffer.from(frames.subarray(at, at + FRAME_HEADER_BYTES)), offset, sum);
      }
      if (frames.length < wanted)
        return { pages, pageCount, end: frames.length % frameBytes ? 'partOfFrame' : 'wholeFrame' };
      await pace();
    }
  }

  readPage(offset: number, into: Buffer): Buffer {
    return readAt(this.#descriptor, into.subarray(0, this.pageBytes), offset);
  }

  /** @param index the start of the `-shm` file, read before the latest scan */
  calibrate(index: Buffer | undefined): void {
    const [first, second] = [0, 1].map((at) =>
      index?.subarray(at * INDEX_HEADER_BYTES, (at + 1) * INDEX_HEADER_BYTES),
    );
    if (second?.length !== INDEX_HEADER_BYTES || !first!.equals(second)) return;
    if (second.compare(this.header, 16, 24, 32, 40) !== 0) return;
    const word = (at: number): number =>
      endianness() === 'LE' ? second.readUInt32LE(at) : second.readUInt32BE(at);
    const [count, lastFrame] = [word(8), word(16)];
    const commits = this.#commits.lastIndexOf(lastFrame) + 1;
    if (commits > 0 || lastFrame === 0) this.commitsBefore = (count - commits) | 0;
  }

  #onCommit(bytes: Buffer, offset: number, sum: Checksum): void {
    const frameBytes = FRAME_HEADER_BYTES + this.pageBytes;
    this.#anchor = { bytes, offset };
    this.#offset = offset + frameBytes;
    this.#checksum = sum;
    this.#commits.push((this.#offset - HEADER_BYTES) / frameBytes);
  }

  /** Returns the checksum after a valid frame. */
  #verify(frames: Buffer, at: number, before: Checksum): Checksum | undefined {
    const { header } = this;
    if (frames.compare(header, 16, 24, at + 8, at + 16) !== 0) return undefined;
    const start = at + FRAME_HEADER_BYTES;
    const ofHead = checksum(header, frames, at, at + 8, before);
    const sum = checksum(header, frames, start, start + this.pageBytes, ofHead);
    const isValid =
      sum[0] === frames.readInt32BE(at + 16) && sum[1] === frames.readInt32BE(at + 20);
    return isValid && frames.readUInt32BE(at) > 0 ? sum : undefined;
  }
}

export const readWalIndex = (descriptor: number): Buffer =>
  readAt(descriptor, Buffer.allocUnsafe(2 * INDEX_HEADER_BYTES), 0);

function checksum(
  header: Buffer,
  bytes: Buffer,
  from: number,
  to: number,
  [a, b]: Checksum,
): Checksum {
  const isLittle = (header[3]! & 1) === 0;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = from; at < to; at += 8) {
    a = (a + view.getInt32(at, isLittle) + b) | 0;
    b = (b + view.getInt32(at + 4, isLittle) + a) | 0;
  }
  return [a, b];
}
