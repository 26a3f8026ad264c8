import { onTestFinished } from 'vitest';

/**
 * Lets the current test drive the product's clocks and timers with `vi.useFakeTimers()`, which they
 * otherwise ignore.
 *
 * @param realTime the export of `@bellwether/basics` that the code under test uses
 */
export function followFakeTimers(realTime: object): void {
  const real = { ...realTime };
  onTestFinished(() => void Object.assign(realTime, real));
  Object.assign(realTime, {
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimeout: (action: () => void, delayMs: number) => setTimeout(action, delayMs),
    setInterval: (action: () => void, intervalMs: number) => setInterval(action, intervalMs),
    clearTimeout: (timer: NodeJS.Timeout | undefined) => clearTimeout(timer),
    setImmediate: (action: () => void) => setImmediate(action),
  });
}
