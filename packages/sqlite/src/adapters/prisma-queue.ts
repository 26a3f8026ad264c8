/*
 * Prisma fails a transaction that has not begun after `maxWait`. With its own SQLite adapter, a
 * burst blocks the event loop, so that this timer never fires. Here the burst waits in a queue.
 *
 * An adapter is not told the option. But Prisma clears its timer in a `finally` of the promise that
 * `startTransaction` returns, and that callback can be called early.
 */
import { realTime } from '@bellwether/basics';

/** Before Prisma's default of 2 s. */
const REVIEW_MS = 1500;

export class PrismaQueue {
  #begun = 0;

  /** Lifts `maxWait` if other transactions have begun meanwhile. In an outage it stays. */
  waitFor<T>(beginning: Promise<T>): Promise<T> {
    const begunBefore = this.#begun;
    let clearTimer: (() => void) | undefined;
    const review = (): void => void (this.#begun > begunBefore && clearTimer?.());
    const timer = realTime.setTimeout(review, REVIEW_MS).unref();
    const begun = beginning.then((value) => {
      this.#begun += 1;
      return value;
    });
    const settled = begun.finally(() => realTime.clearTimeout(timer));
    return noticingFinally(settled, (callback) => (clearTimer = callback));
  }
}

function noticingFinally<T>(
  promise: Promise<T>,
  onFinally: (callback: () => void) => void,
): Promise<T> {
  const plain = { catch: promise.catch.bind(promise), finally: promise.finally.bind(promise) };
  return Object.assign(promise, {
    catch: (onRejected: () => T) => noticingFinally(plain.catch(onRejected), onFinally),
    finally(callback: () => void) {
      onFinally(callback);
      return plain.finally(callback);
    },
  });
}
