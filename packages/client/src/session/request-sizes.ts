import {
  RESTORE_BYTES_MAX,
  RESTORE_BYTES_MIN,
  SUSPECT_BYTES_MIN,
  SUSPECT_CLOSINGS_MIN,
  SUSPICION_KEPT_MS,
} from '../limits.ts';

const NONE = Number.POSITIVE_INFINITY;
/** Fixed overhead of a request that restores watches. */
const RESTORE_HEAD_BYTES = 64;

/**
 * Tracks the maximum request size. A server that receives a request larger than its
 * `jute.maxbuffer` silently closes the connection, which also fails all other in-flight requests.
 * So requests above the configured limit are never sent. A lower server limit is inferred when the
 * connection keeps closing after requests larger than any that has been answered. That ends
 * retries, but it is a guess, so it never keeps a request from being sent.
 */
export class RequestSizes {
  readonly #bytesMax: number;
  /** Size of the largest request that a server has answered. */
  #answeredBytes = 0;
  /** The request size that recently preceded disconnects, and the number of those disconnects. */
  #suspectBytes = NONE;
  #closings = 0;
  #closedMs = 0;
  #restoreBytesMax: number;

  /** @param bytesMax maximum request size, excluding the length prefix */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#restoreBytesMax = Math.min(RESTORE_BYTES_MAX, bytesMax - RESTORE_HEAD_BYTES);
  }

  /** Maximum size of a request that restores watches. */
  get restoreBytesMax(): number {
    return this.#restoreBytesMax;
  }

  /** Returns the reason why a request is too large to send, or undefined if it fits. */
  refusalOf(bytes: number): string | undefined {
    if (bytes <= this.#bytesMax) return undefined;
    return (
      `the request has ${bytes} bytes; the limit is ${this.#bytesMax}: store less, ` +
      "or raise the servers' jute.maxbuffer and requestBytesMax"
    );
  }

  onAnswered(bytes: number): void {
    if (bytes <= this.#answeredBytes) return;
    this.#answeredBytes = bytes;
    if (bytes >= this.#suspectBytes) this.#forget();
  }

  /**
   * Records a disconnect by the server.
   *
   * @param longestBytes size of the largest unanswered request
   * @returns the size from which a request is the likely cause, or Infinity if none is
   */
  onClosedByServer(longestBytes: number, nowMs: number): number {
    if (longestBytes < SUSPECT_BYTES_MIN || longestBytes <= this.#answeredBytes) return NONE;
    if (nowMs - this.#closedMs > SUSPICION_KEPT_MS) this.#forget();
    this.#closings++;
    this.#closedMs = nowMs;
    this.#suspectBytes = Math.min(this.#suspectBytes, longestBytes);
    return this.#closings < SUSPECT_CLOSINGS_MIN ? NONE : longestBytes;
  }

  /** Records a disconnect while watches were being restored, and halves the restore size. */
  onRestoreLost(): void {
    this.#restoreBytesMax = Math.max(RESTORE_BYTES_MIN, this.#restoreBytesMax / 2);
  }

  #forget(): void {
    this.#suspectBytes = NONE;
    this.#closings = 0;
  }
}
