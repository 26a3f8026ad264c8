/* The beginning and the end of an interactive transaction. */
import { rethrowLater } from '@bellwether/basics';
import { badArgument } from '../sql/parameters.ts';
import { misused } from '../sql/transaction.ts';
import type { OpenTransaction, ResultSet } from '../types.ts';
import { runWithLargeValues } from './large-values.ts';
import { type Callback, Level, type Steps } from './level.ts';
import type { Scope } from './scope.ts';
import type { Session } from './session.ts';

/** Runs a session's calls in order, whether or not the program awaits each. */
export class Handle {
  readonly #session: Session;
  readonly #level: Level;
  #last: Promise<unknown> = Promise.resolve();

  constructor(session: Session, scope: Scope) {
    this.#session = session;
    this.#level = new Level({
      timeMs: session.timeMs,
      signal: session.signal,
      scope,
      run: (steps) => this.#run(steps),
    });
  }

  /** Commits if the callback returns, and does not wait for it once the transaction has failed. */
  async runCallback(callback: Callback): Promise<unknown> {
    const { signal } = this.#session;
    let value: unknown;
    try {
      value = await new Promise((resolve, reject) => {
        signal.throwIfAborted();
        signal.addEventListener('abort', () => reject(signal.reason));
        Promise.resolve(this.#level.call(callback)).then(resolve, reject);
      });
    } catch (error) {
      await this.#rollback();
      throw error;
    }
    await this.#commit();
    return value;
  }

  /** Runs the steps as the whole transaction. */
  runOnly(steps: Steps): Promise<ResultSet[]> {
    return this.runCallback(() => this.#run(steps)) as Promise<ResultSet[]>;
  }

  open(): OpenTransaction {
    const level = this.#level;
    const { signal } = this.#session;
    const rollback = async (): Promise<void> => {
      if (level.isOpen) await this.#rollback();
    };
    signal.addEventListener('abort', () => level.leaveScope());
    return {
      ...level.calls,
      commit: () =>
        level.isOpen ? this.#commit() : Promise.reject(misused('the transaction has ended')),
      rollback,
      extend: (timeoutMs) => {
        if (!(timeoutMs > 0)) throw badArgument('extend() takes a positive number of ms');
        this.#session.extend(timeoutMs);
      },
      within: (work) => (level.isOpen && !signal.aborted ? level.call(() => work()) : work()),
      [Symbol.asyncDispose]: rollback,
    };
  }

  async #run(steps: Steps): Promise<ResultSet[]> {
    const { signal } = this.#session;
    // A callback that retries in a loop must not block the event loop.
    if (signal.aborted) return rethrowLater(signal.reason);
    return this.#inOrder(() => runWithLargeValues(steps, (some) => this.#session.run(some)));
  }

  async #commit(): Promise<void> {
    try {
      await this.#level.close();
    } catch (error) {
      await this.#rollback();
      throw error;
    }
    await this.#inOrder(() => this.#session.finish('commit'));
  }

  async #rollback(): Promise<void> {
    this.#level.abandon();
    const finished = this.#inOrder(() => this.#session.finish('rollback'));
    if (!this.#session.signal.aborted) await finished;
  }

  #inOrder<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#last.then(call);
    this.#last = result.catch(() => undefined);
    return result;
  }
}
