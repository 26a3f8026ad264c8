import { clearTimer, setTimer } from '@bellwether/basics';

/**
 * Waits until `promise` settles, for at most `timeoutMs`, or until `cutShort` resolves. Returns false
 * if the time ran out.
 */
export function settlesWithin(
  promise: Promise<unknown>,
  timeoutMs: number,
  cutShort?: Promise<void>,
): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimer(() => resolve(false), timeoutMs);
    const end = (isInTime: boolean) => (): void => {
      clearTimer(timer);
      resolve(isInTime);
    };
    promise.then(end(true), end(true));
    void cutShort?.then(end(false));
  });
}
