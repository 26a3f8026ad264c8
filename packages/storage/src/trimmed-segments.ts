import { dirname } from 'node:path';
import { ioFailedError, isDiskFull } from './errors.ts';
import type { FileSystem } from './file-system.ts';
import type { Segment } from './segment.ts';

/** Segments that are removed once the batch with their trim record is durable. */
export class TrimmedSegments {
  readonly #fileSystem: FileSystem;
  #segments: readonly Segment[] = [];
  #afterBatch = 0;

  constructor(fileSystem: FileSystem) {
    this.#fileSystem = fileSystem;
  }

  get hasDamaged(): boolean {
    return this.#segments.some(({ isDamaged }) => isDamaged);
  }

  add(segments: readonly Segment[], afterBatch: number): void {
    this.#segments = [...this.#segments, ...segments];
    this.#afterBatch = afterBatch;
  }

  /** @returns the error of a removal that failed */
  onDurable(batch: number): Error | undefined {
    if (this.#segments.length === 0 || batch < this.#afterBatch) return undefined;
    const segments = this.#segments;
    this.#segments = [];
    return segments.map((segment) => this.#remove(segment)).find((error) => error !== undefined);
  }

  close(): void {
    for (const segment of this.#segments) segment.closeFile();
  }

  #remove(segment: Segment): Error | undefined {
    segment.closeFile();
    try {
      this.#fileSystem.remove(segment.path);
      // Startup reads every segment that it finds, so a power cut must not bring this one back.
      if (segment.isDamaged) this.#fileSystem.syncDirectory(dirname(segment.path));
      return undefined;
    } catch (error) {
      // The next start removes what a full disk keeps. A missing file is damage that this repairs.
      const isHarmless = isDiskFull(error) || (error as { code?: unknown }).code === 'ENOENT';
      return isHarmless ? undefined : ioFailedError(segment.path, 'removing', error);
    }
  }
}
