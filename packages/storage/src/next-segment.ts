import type { OnDone } from './file-system.ts';
import type { Segment } from './segment.ts';
import type { SegmentFiles } from './segment-files.ts';

/** The segment after the current one. It is created early, so that it is ready when needed. */
export class NextSegment {
  /** Undefined until it is durable. */
  ready: Segment | undefined;
  isPreparing = false;
  readonly #files: SegmentFiles;
  readonly #onPrepared: OnDone;

  constructor(files: SegmentFiles, ready: Segment | undefined, onPrepared: OnDone) {
    this.#files = files;
    this.ready = ready;
    this.#onPrepared = onPrepared;
  }

  /** Does nothing if the segment is ready or being created. */
  prepare(sequence: number): void {
    if (this.isPreparing || this.ready !== undefined) return;
    this.isPreparing = true;
    try {
      this.#files.createLater(sequence, this.#onDone);
    } catch (error) {
      this.#onDone(error as Error);
    }
  }

  /** Closes its file, which the next `prepare` replaces. */
  drop(): void {
    this.ready?.closeFile();
    this.ready = undefined;
  }

  readonly #onDone = (error?: Error, segment?: Segment): void => {
    this.isPreparing = false;
    this.ready = segment;
    this.#onPrepared(error);
  };
}
