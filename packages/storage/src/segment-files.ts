import { isDiskFull } from './errors.ts';
import type { File, FileSystem, OnDone } from './file-system.ts';
import { SEGMENT_HEADER_BYTES, segmentName } from './format.ts';
import { STORAGE_LIMITS } from './limits.ts';
import { Segment } from './segment.ts';
import { encodeSegmentHeader, type Owner } from './segment-header.ts';

const NOTHING = new Uint8Array(0);

/**
 * Makes new segments: header and full size under a temporary name, flushed, renamed, directory
 * flushed. The size is set in advance since a write that makes a file longer takes another journal
 * write to become durable; a file of holes does as well as one filled with zeros.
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
   * Writes a segment with these batches as a new file, which takes the place of the old one; blocks
   * until it is durable. To write the same bytes into the old file again is not enough after a
   * write that failed: ext4 may keep calling their place unwritten, report success, and read zeros
   * after a power cut (seen with Linux 6.18).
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
   * The same while the log is in use, after a write of `batch` at `position` has failed: the new
   * file has what was durable before it, and the batch. Blocks for the copy, not for its flush.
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

  /** Makes the segment while writes go on; blocks only for the directory. */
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

  /** @param writeBatches returns where they end */
  #write(sequence: number, writeBatches: (file: File) => number): File {
    const file = this.#fileSystem.open(this.#temporaryPath(sequence), 'create');
    this.#orDiscard(sequence, file, () => {
      file.write(encodeSegmentHeader(this.#owner, sequence), 0);
      file.truncate(Math.max(this.#segmentBytes, writeBatches(file)));
    });
    return file;
  }

  /** A part of a file must not take the last space of a disk. */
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
      // Emptied first, since a large file that is removed gives its space back slowly.
      this.#fileSystem.open(path, 'create').close();
      this.#fileSystem.remove(path);
    } catch {
      // The next attempt or the next start removes it.
    }
  }

  #name(segment: Segment, file: File): void {
    // Windows replaces no file that is open.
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
