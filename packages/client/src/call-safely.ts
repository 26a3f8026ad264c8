import { realTime } from '@bellwether/basics';

/** Calls a user callback. If it throws, the error is rethrown asynchronously as uncaught. */
export function callSafely<Args extends readonly unknown[]>(
  call: (...args: Args) => void,
  ...args: Args
): void {
  try {
    call(...args);
  } catch (error) {
    realTime.nextTick(() => {
      throw error;
    });
  }
}
