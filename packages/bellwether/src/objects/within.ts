import { clearTimer, setTimer } from '@bellwether/basics';

/** Waits until `promise` settles, for at most `timeoutMs`. Returns false if the time ran out. */
export function settlesWithin(promise: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimer(() => resolve(false), timeoutMs);
    const onSettled = (): void => {
      clearTimer(timer);
      resolve(true);
    };
    promise.then(onSettled, onSettled);
  });
}
