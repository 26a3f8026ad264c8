import { realTime } from './real-time.ts';

/** A Node.js timer with a longer delay fires at once. This is 24.8 days. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The result of `setTimer`, for `clearTimer`. Undefined: it never fires. */
export type Timer = { current?: NodeJS.Timeout } | undefined;

/**
 * Calls back once after a delay of any length; a long one chains Node.js timers.
 *
 * @param delayMs Infinity never fires
 */
export function setTimer(onTime: () => void, delayMs: number): Timer {
  if (delayMs === Infinity) return undefined;
  const timer: Timer = {};
  const wait = (leftMs: number): void => {
    const onPart = leftMs > TIMER_MS_MAX ? () => wait(leftMs - TIMER_MS_MAX) : onTime;
    timer.current = realTime.setTimeout(onPart, Math.min(leftMs, TIMER_MS_MAX));
  };
  wait(delayMs);
  return timer;
}

/** Does nothing if the timer has fired or was cleared. */
export function clearTimer(timer: Timer): void {
  realTime.clearTimeout(timer?.current);
}

/**
 * Rethrows in a later turn of the event loop. For refusals that need no I/O: a loop that catches
 * them would otherwise block every timer and signal.
 */
export function rethrowLater(error: unknown): Promise<never> {
  return new Promise((_, reject) => void realTime.setImmediate(() => reject(error)));
}
