import { realTime } from './real-time.ts';

/** A timer of Node.js that is set to more goes off at once; these are 24.8 days. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** What `setTimer` returns, for `clearTimer`. Undefined: it never goes off. */
export type Timer = NodeJS.Timeout | LongTimer | undefined;

/**
 * Calls back once, after any time.
 *
 * @param delayMs Infinity: never
 */
export function setTimer(onTime: () => void, delayMs: number): Timer {
  if (delayMs === Infinity) return undefined;
  return delayMs > TIMER_MS_MAX
    ? new LongTimer(onTime, delayMs)
    : realTime.setTimeout(onTime, delayMs);
}

/** Nothing happens when it has gone off, or was cleared before. */
export function clearTimer(timer: Timer): void {
  if (timer instanceof LongTimer) timer.clear();
  else realTime.clearTimeout(timer);
}

/** Timers of Node.js, one after the other. */
class LongTimer {
  #timer: NodeJS.Timeout | undefined;

  constructor(onTime: () => void, delayMs: number) {
    this.#wait(onTime, delayMs);
  }

  clear(): void {
    realTime.clearTimeout(this.#timer);
  }

  #wait(onTime: () => void, leftMs: number): void {
    const partMs = Math.min(leftMs, TIMER_MS_MAX);
    const onPart = (): void => {
      if (partMs === leftMs) onTime();
      else this.#wait(onTime, leftMs - partMs);
    };
    this.#timer = realTime.setTimeout(onPart, partMs);
  }
}
