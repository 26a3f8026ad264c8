import type { SnapshotMetadata } from '@bellwether/raft';
import { corruptSnapshotError, readError } from './errors.ts';
import type { File, FileSystem } from './file-system.ts';
import { indexOfSnapshotName, viewOf } from './format.ts';
import {
  CHUNK_HEADER_BYTES,
  chunkCrc,
  decodeFooter,
  decodeSnapshotHeader,
  FOOTER_BYTES,
  SNAPSHOT_HEADER_BYTES_MAX,
  SNAPSHOT_MAGIC,
  SNAPSHOT_PREFIX_BYTES,
  type SnapshotFooter,
} from './snapshot-format.ts';

/**
 * Reads one snapshot file, even if this thread replaces or removes it meanwhile. Every method
 * throws `corruptSnapshot` with file and offset on damage.
 */
export class SnapshotReader {
  readonly metadata: SnapshotMetadata;
  /** Total size of the chunks' data. */
  readonly bytes: number;
  readonly #path: string;
  readonly #file: File;
  readonly #chunks: number;
  readonly #end: number;
  #chunk = 0;
  #position: number;

  private constructor(path: string, file: File, clusterId: string) {
    this.#path = path;
    this.#file = file;
    const header = this.#readHeader();
    this.metadata = decodeSnapshotHeader(header, path, clusterId);
    const footer = this.#readFooter(header.length);
    this.bytes = footer.dataBytes;
    this.#chunks = footer.chunks;
    this.#end = file.size() - FOOTER_BYTES;
    this.#position = header.length;
  }

  /** Opens and checks header, footer and size. */
  static open(fileSystem: FileSystem, path: string, clusterId: string): SnapshotReader {
    const file = fileSystem.open(path, 'read');
    try {
      return new SnapshotReader(path, file, clusterId);
    } catch (error) {
      file.close();
      throw error;
    }
  }

  /**
   * Returns the next chunk, or undefined after the last. Uses `room` if it fits, else a new buffer.
   */
  readChunk(room?: Uint8Array): Uint8Array | undefined {
    if (this.#chunk === this.#chunks) return this.#checkEnd();
    const at = this.#position;
    const header = this.#readAt(at, CHUNK_HEADER_BYTES);
    const view = viewOf(header);
    const length = view.getUint32(4, true);
    if (at + CHUNK_HEADER_BYTES + length > this.#end)
      throw this.#damaged(at, 'a chunk is too long');
    const data = this.#readAt(at + CHUNK_HEADER_BYTES, length, room);
    if (
      view.getUint32(8, true) !== this.#chunk ||
      view.getUint32(0, true) !== chunkCrc(header, data)
    ) {
      throw this.#damaged(at, `chunk ${this.#chunk} does not match its checksum`);
    }
    this.#chunk += 1;
    this.#position = at + CHUNK_HEADER_BYTES + length;
    return data;
  }

  close(): void {
    this.#file.close();
  }

  #checkEnd(): undefined {
    if (this.#position === this.#end) return undefined;
    throw this.#damaged(this.#position, 'there is data after the last chunk');
  }

  #readHeader(): Uint8Array {
    const prefix = this.#readAt(0, SNAPSHOT_PREFIX_BYTES);
    const magic = Buffer.from(prefix).toString('latin1', 0, SNAPSHOT_MAGIC.length);
    const length = viewOf(prefix).getUint32(12, true);
    if (magic !== SNAPSHOT_MAGIC) throw this.#damaged(0, 'this is not a snapshot');
    if (length < SNAPSHOT_PREFIX_BYTES + 22 || length > SNAPSHOT_HEADER_BYTES_MAX) {
      throw this.#damaged(12, 'the length of the header is impossible');
    }
    return this.#readAt(0, length);
  }

  #readFooter(headerBytes: number): SnapshotFooter {
    const at = this.#file.size() - FOOTER_BYTES;
    const footer = at < headerBytes ? undefined : decodeFooter(this.#readAt(at, FOOTER_BYTES));
    if (footer === undefined) throw this.#damaged(Math.max(0, at), 'the footer is incomplete');
    const size = headerBytes + footer.chunks * CHUNK_HEADER_BYTES + footer.dataBytes;
    if (size !== at) throw this.#damaged(at, 'the size of the file does not match its footer');
    return footer;
  }

  #readAt(position: number, length: number, room?: Uint8Array): Uint8Array {
    const fits = room !== undefined && room.length >= length;
    const bytes = fits ? room.subarray(0, length) : new Uint8Array(length);
    if (this.#read(bytes, position) === length) return bytes;
    throw this.#damaged(position, 'the file ends too early');
  }

  #read(bytes: Uint8Array, position: number): number {
    try {
      return this.#file.read(bytes, position);
    } catch (error) {
      throw readError(this.#path, position, error);
    }
  }

  #damaged(offset: number, what: string): Error {
    return corruptSnapshotError(this.#path, offset, what);
  }
}

/** Opens the newest snapshot, if any, without the directory's lock. Throws as `open` does. */
export function openNewestSnapshot(
  fileSystem: FileSystem,
  directory: string,
  clusterId: string,
): SnapshotReader | undefined {
  const name = fileSystem
    .list(directory)
    .findLast((each) => indexOfSnapshotName(each) !== undefined);
  if (name === undefined) return undefined;
  return SnapshotReader.open(fileSystem, `${directory}/${name}`, clusterId);
}
