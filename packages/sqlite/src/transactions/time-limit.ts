/* When an interactive transaction is rolled back for taking too long. */
import { clearTimer, realTime, setTimer, type Timer } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';

const { timeoutMs, idleMsMax, idleWaitMs, sampleMs, sampleMsMax } = TRANSACTION_LIMITS;

const MORE_TIME = 'set transactionTimeoutMs';

interface Limited {
  /** True if another write or transaction waits for this one. */
  holdsUpOthers(): boolean;
  /** Why its statements cannot run, if that is known. */
  obstacle?(): string | undefined;
  onTimedOut(error: SqlError): void;
}

/**
 * A limit that the program has chosen counts all time. The default counts only a pause between two
 * statements, and separately the time for which others have waited.
 */
export class TimeLimit {
  readonly #transaction: Limited;
  #timer: Timer;
  #isRunning = false;
  #hasRun = false;
  #sampledMs = realTime.nowMs();
  #idleMs = 0;
  #heldUpMs = 0;
  /** The part of it since the last sample at which nothing waited. */
  #waitMs = 0;

  /** @param chosenMs undefined for the default */
  constructor(transaction: Limited, chosenMs: number | undefined) {
    this.#transaction = transaction;
    if (chosenMs === undefined) this.#after(sampleMs, () => this.#sample());
    else this.choose(chosenMs);
  }

  /** Counts from now. */
  choose(limitMs: number): void {
    const why = `after its time limit of ${limitMs} ms. To give it more time, ${MORE_TIME}`;
    this.#after(limitMs, () => this.#expire(why));
  }

  /** The transaction is not idle until `statements` has settled. Calls must not overlap. */
  async during<T>(statements: Promise<T>): Promise<T> {
    this.#isRunning = true;
    this.#idleMs = 0;
    try {
      return await statements;
    } finally {
      this.#isRunning = false;
      this.#hasRun = true;
    }
  }

  stop(): void {
    clearTimer(this.#timer);
  }

  #after(delayMs: number, onTime: () => void): void {
    this.stop();
    this.#timer = setTimer(onTime, delayMs);
    // The node or the connection keeps the process alive while the transaction can continue.
    this.#timer?.current?.unref();
  }

  #sample(): void {
    const nowMs = realTime.nowMs();
    const elapsedMs = Math.min(nowMs - this.#sampledMs, sampleMsMax);
    const obstacle = this.#isRunning ? this.#transaction.obstacle?.() : undefined;
    const isHoldingUp = this.#transaction.holdsUpOthers();
    const isActive = this.#hasRun || (this.#isRunning && obstacle === undefined);
    this.#idleMs = isActive ? 0 : this.#idleMs + elapsedMs;
    const waitedMs = this.#waitMs > 0 ? elapsedMs : sampleMs;
    this.#waitMs = isHoldingUp ? this.#waitMs + waitedMs : 0;
    if (isHoldingUp) this.#heldUpMs += waitedMs;
    this.#sampledMs = nowMs;
    this.#hasRun = false;
    const pauseMsMax = obstacle === undefined && this.#waitMs < idleWaitMs ? idleMsMax : timeoutMs;
    if (this.#idleMs < pauseMsMax && this.#heldUpMs < timeoutMs) {
      return this.#after(sampleMs, () => this.#sample());
    }
    this.#expire(obstacle === undefined ? this.#cause : `after ${timeoutMs} ms, as ${obstacle}`);
  }

  get #cause(): string {
    if (this.#heldUpMs < timeoutMs && this.#waitMs < idleWaitMs) {
      return (
        `because it ran no statement for ${idleMsMax} ms. End it with a commit or a rollback, ` +
        `await nothing slow inside it, or ${MORE_TIME}`
      );
    }
    const heldUp = `because it held up other writes for ${Math.min(timeoutMs, Math.round(this.#heldUpMs))} ms`;
    if (this.#idleMs < timeoutMs / 2) return `${heldUp}. Split it, or ${MORE_TIME}`;
    return (
      `${heldUp}, and ran no statement for the last ${Math.round(this.#idleMs)} ms. It must not ` +
      `await a write that bypasses tx, or anything slow. To give it more time, ${MORE_TIME}`
    );
  }

  #expire(why: string): void {
    const error = new SqlError('TRANSACTION_TIMED_OUT', `the transaction was rolled back ${why}`);
    this.#transaction.onTimedOut(error);
  }
}
