import {
  REFUSAL_KEPT_MS,
  RESTORE_BYTES_MAX,
  RESTORE_BYTES_MIN,
  SUSPECT_BYTES_MIN,
} from '../limits.ts';

const NONE = Number.POSITIVE_INFINITY;
/** What else a frame of watches holds. */
const RESTORE_HEAD_BYTES = 64;

/**
 * How long a request may be. A server that is sent a longer one than its `jute.maxbuffer` closes
 * the connection without a word, and everything else that was under way on it is lost too. So what
 * is longer than servers take by default is not sent. Where a server takes less, that shows by what
 * happens: it closes the connection behind a request that is longer than all that were answered.
 */
export class RequestSizes {
  readonly #bytesMax: number;
  /** The longest that a server has answered. */
  #answeredBytes = 0;
  /** The request length after which servers closed the connection lately, and how often. */
  #suspectBytes = NONE;
  #closings = 0;
  #closedMs = 0;
  #restoreBytesMax: number;

  /** @param bytesMax of one request, without the length before it */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#restoreBytesMax = Math.min(RESTORE_BYTES_MAX, bytesMax - RESTORE_HEAD_BYTES);
  }

  /** The longest request that sets watches again. */
  get restoreBytesMax(): number {
    return this.#restoreBytesMax;
  }

  /** Why a request is too long to be sent; undefined: it is not. */
  refusalOf(bytes: number, nowMs: number): string | undefined {
    if (bytes > this.#bytesMax) {
      return (
        `the request has ${bytes} bytes, and ${this.#bytesMax} are allowed: store less, ` +
        "or raise the servers' jute.maxbuffer and requestBytesMax"
      );
    }
    if (bytes < this.#suspectBytes || !this.isSure(nowMs)) return undefined;
    return (
      `the request has ${bytes} bytes, and the servers disconnected after one of ` +
      `${this.#suspectBytes}: their jute.maxbuffer is less`
    );
  }

  /** Whether it happened more than once. */
  isSure(nowMs: number): boolean {
    return this.#closings > 1 && nowMs - this.#closedMs < REFUSAL_KEPT_MS;
  }

  onAnswered(bytes: number): void {
    if (bytes <= this.#answeredBytes) return;
    this.#answeredBytes = bytes;
    if (bytes >= this.#suspectBytes) this.#forget();
  }

  /**
   * The server has closed the connection.
   *
   * @param longestBytes of the requests without an answer
   * @returns from which length on a request is likely to be the reason; Infinity: none is
   */
  onClosedByServer(longestBytes: number, nowMs: number): number {
    if (longestBytes < SUSPECT_BYTES_MIN || longestBytes <= this.#answeredBytes) return NONE;
    if (nowMs - this.#closedMs > REFUSAL_KEPT_MS) this.#forget();
    this.#closings++;
    this.#closedMs = nowMs;
    this.#suspectBytes = Math.min(this.#suspectBytes, longestBytes);
    return longestBytes;
  }

  /** The same, while watches were being set again: they are sent in smaller parts from now on. */
  onRestoreLost(): void {
    this.#restoreBytesMax = Math.max(RESTORE_BYTES_MIN, this.#restoreBytesMax / 2);
  }

  #forget(): void {
    this.#suspectBytes = NONE;
    this.#closings = 0;
  }
}
