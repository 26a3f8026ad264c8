import type { RequestId } from '@bellwether/raft';
/** Receives an outcome. Exactly one of the methods is called, once. */
export interface Waiter<T> {
  resolve(value: T): void;
  reject(error: Error): void;
}

/** Removes a waiter, so that it is never called. */
export type Forget = () => void;

/** The Forget of a waiter that is already settled. */
export const forgotten: Forget = () => undefined;

/** Waiters for the consensus's answers to one kind of request. */
export class PendingRequests<T> {
  readonly #waiting = new Map<RequestId, Waiter<T>>();

  add(requestId: RequestId, waiter: Waiter<T>): Forget {
    this.#waiting.set(requestId, waiter);
    return () => this.#waiting.delete(requestId);
  }

  onAnswer(requestId: RequestId, answer: T): void {
    const waiter = this.#waiting.get(requestId);
    this.#waiting.delete(requestId);
    waiter?.resolve(answer);
  }

  rejectAll(error: Error): void {
    for (const waiter of this.#waiting.values()) waiter.reject(error);
    this.#waiting.clear();
  }
}
