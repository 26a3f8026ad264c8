import { AnswerTimer } from './answer-timer.ts';
import { STALL_LIMITS } from './limits.ts';

/** Probes the service, one probe at a time. A probe queues after all the service's other work. */
export class ServiceProbe {
  readonly timer: AnswerTimer;
  readonly #ask: () => void;
  #ticksLeft = 0;
  /** The largest entry delivered since the last probe was sent, and ahead of the pending one. */
  #laterBytes = 0;
  #aheadBytes = 0;

  constructor(nowMs: () => number, ask: () => void) {
    this.timer = new AnswerTimer(nowMs);
    this.#ask = ask;
  }

  /**
   * The time that the pending probe may wait for a large entry. Every node has to apply it, but the
   * leader starts first, and would look stalled beside followers that are still receiving it.
   */
  get allowanceMs(): number {
    const { largeEntryBytes, largeEntryMs } = STALL_LIMITS;
    return this.timer.isPending ? Math.floor(this.#aheadBytes / largeEntryBytes) * largeEntryMs : 0;
  }

  onDelivered(entryBytes: number): void {
    if (entryBytes > this.#laterBytes) this.#laterBytes = entryBytes;
  }

  tick(): void {
    this.#ticksLeft -= 1;
    if (this.#ticksLeft > 0 || this.timer.isPending) return;
    this.#ticksLeft = STALL_LIMITS.probeTicks;
    this.#aheadBytes = this.#laterBytes;
    this.#laterBytes = 0;
    this.timer.onAsked();
    this.#ask();
  }
}
