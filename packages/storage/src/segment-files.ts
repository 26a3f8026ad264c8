import { isDiskFull } from './errors.ts';
import type { File, FileSystem, OnDone } from './file-system.ts';
import { SEGMENT_HEADER_BYTES, segmentName } from './format.ts';
import { STORAGE_LIMITS } from './limits.ts';
import { Segment } from './segment.ts';
import { encodeSegmentHeader, type Owner } from './segment-header.ts';

const NOTHING = new Uint8Array(0);

/**
 * Creates segments: header and full size under a temporary name, then flush, rename, and flush of
 * the directory. The size is set in advance because a write that extends a file needs an extra
 * journal write to become durable. A sparse file works as well as one filled with zeros.
 */
export class SegmentFiles {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #owner: Owner;
  readonly #segmentBytes: number;

  constructor(fileSystem: FileSystem, directory: string, owner: Owner, segmentBytes: number) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#owner = owner;
    this.#segmentBytes = segmentBytes;
  }

  /** Blocks until the segment is durable. */
  create(sequence: number): Segment {
    const segment = this.#segment(sequence);
    this.renew(segment, NOTHING);
    return segment;
  }

  /**
   * Writes a segment with these batches as a new file that replaces the old one, and blocks until
   * it is durable. After a failed write, rewriting the old file in place is not enough: ext4 may
   * keep the extent marked unwritten, report success, and return zeros after a power cut (seen with
   * Linux 6.18).
   */
  renew(segment: Segment, batches: Uint8Array): void {
    const file = this.#write(segment.sequence, (into) => {
      if (batches.length > 0) into.write(batches, SEGMENT_HEADER_BYTES);
      return SEGMENT_HEADER_BYTES + batches.length;
    });
    this.#orDiscard(segment.sequence, file, () => {
      file.sync();
      this.#name(segment, file);
    });
  }

  /**
   * The same while the log is in use, after the write of `batch` at `position` has failed. The new
   * file gets the durable part and the batch. Blocks for the copy, but not for its flush.
   */
  renewLater(segment: Segment, batch: Uint8Array, position: number, onDone: OnDone): void {
    const file = this.#write(segment.sequence, (into) => {
      const piece = new Uint8Array(STORAGE_LIMITS.readBytes);
      for (let at = SEGMENT_HEADER_BYTES; at < position; at += piece.length) {
        const part = piece.subarray(0, position - at);
        into.write(part.subarray(0, segment.read(part, at)), at);
      }
      into.write(batch, position);
      return position + batch.length;
    });
    this.#nameLater(segment, file, onDone);
  }

  /** Creates the segment while writes continue. Blocks only for the directory flush. */
  createLater(sequence: number, onDone: (error?: Error, segment?: Segment) => void): void {
    const segment = this.#segment(sequence);
    const file = this.#write(sequence, () => SEGMENT_HEADER_BYTES);
    this.#nameLater(segment, file, (error) => onDone(error, error ? undefined : segment));
  }

  #nameLater(segment: Segment, file: File, onDone: OnDone): void {
    file.syncLater((error) => {
      try {
        this.#orDiscard(segment.sequence, file, () => {
          if (error !== undefined) throw error;
          this.#name(segment, file);
        });
      } catch (thrown) {
        return onDone(thrown as Error);
      }
      onDone(undefined);
    });
  }

  #segment(sequence: number): Segment {
    const path = `${this.#directory}/${segmentName(sequence)}`;
    return new Segment(this.#fileSystem, path, sequence, SEGMENT_HEADER_BYTES);
  }

  /** @param writeBatches returns the offset at which the batches end */
  #write(sequence: number, writeBatches: (file: File) => number): File {
    const file = this.#fileSystem.open(this.#temporaryPath(sequence), 'create');
    this.#orDiscard(sequence, file, () => {
      file.write(encodeSegmentHeader(this.#owner, sequence), 0);
      file.truncate(Math.max(this.#segmentBytes, writeBatches(file)));
    });
    return file;
  }

  /** A partial file must not use up the last space on a disk. */
  #orDiscard(sequence: number, file: File, work: () => void): void {
    try {
      work();
    } catch (error) {
      file.close();
      if (isDiskFull(error)) this.#discard(this.#temporaryPath(sequence));
      throw error;
    }
  }

  #discard(path: string): void {
    try {
      // Truncate first, because a large removed file frees its space slowly.
      this.#fileSystem.open(path, 'create').close();
      this.#fileSystem.remove(path);
    } catch {
      // The next attempt or the next start removes it.
    }
  }

  #name(segment: Segment, file: File): void {
    // Windows cannot replace an open file.
    segment.closeFile();
    this.#fileSystem.rename(this.#temporaryPath(segment.sequence), segment.path);
    this.#fileSystem.syncDirectory(this.#directory);
    file.close();
    segment.useFile(this.#fileSystem.open(segment.path, 'readWrite'));
  }

  #temporaryPath(sequence: number): string {
    return `${this.#directory}/log-${sequence}.tmp`;
  }
}
