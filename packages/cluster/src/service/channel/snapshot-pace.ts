import { LIMITS } from '../../shared/limits.ts';

/** After this many chunks without a write, the node counts as idle. */
const CHUNKS_UNTIL_IDLE = 16;

/**
 * Pauses between snapshot chunks while clients are writing. Otherwise a snapshot takes a whole CPU
 * and the disk, on all nodes at once. An idle node does not pause, and a pause ends early if the
 * log grows fast, because only the snapshot can release it.
 */
export class SnapshotPace {
  #pause: { readonly timer: NodeJS.Timeout; readonly makeChunk: () => void } | undefined;
  /** Bytes committed since the last chunk. */
  #bytes = 0;
  #idleChunks = 0;
  #pauseMs: number = LIMITS.snapshotPauseMs;

  /**
   * Randomizes each snapshot's pace, so that the nodes do not all delete their old ones at once.
   */
  onBegin(): void {
    this.end();
    this.#pauseMs = LIMITS.snapshotPauseMs * (0.6 + 0.8 * Math.random());
  }

  /** The next chunk is requested. */
  onAsked(makeChunk: () => void): void {
    // Timers have whole milliseconds, so round randomly.
    const ms = Math.floor(this.#pauseMs + Math.random());
    this.#pause = { timer: setTimeout(() => this.end(), ms), makeChunk };
    this.#idleChunks += 1;
    if (this.#idleChunks > CHUNKS_UNTIL_IDLE || this.#bytes >= LIMITS.snapshotPauseBytesMax)
      this.end();
  }

  onCommitted(bytes: number): void {
    this.#idleChunks = 0;
    this.#bytes += bytes;
    if (this.#bytes >= LIMITS.snapshotPauseBytesMax) this.end();
  }

  /** Ends the current pause, if any. */
  end(): void {
    const pause = this.#pause;
    if (pause === undefined) return;
    clearTimeout(pause.timer);
    this.#pause = undefined;
    this.#bytes = 0;
    pause.makeChunk();
  }
}
