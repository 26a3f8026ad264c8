/**
 * Lets a test drive the product's clocks and timers with `vi.useFakeTimers()`, which they
 * otherwise ignore.
 *
 * @param realTime the export of `@bellwether/basics` that the code under test uses
 * @returns a function that undoes it
 */
export function followFakeTimers(realTime: object): () => void {
  const real = { ...realTime };
  Object.assign(realTime, {
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimeout: (action: () => void, delayMs: number) => setTimeout(action, delayMs),
    setInterval: (action: () => void, intervalMs: number) => setInterval(action, intervalMs),
    clearTimeout: (timer: NodeJS.Timeout | undefined) => clearTimeout(timer),
    setImmediate: (action: () => void) => setImmediate(action),
  });
  return () => void Object.assign(realTime, real);
}
