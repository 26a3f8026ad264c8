import {
  CALL_OPTIONS,
  clearTimer,
  problemInOptions,
  onceAborted,
  setTimer,
} from '@bellwether/basics';
import type { CallOptions, OptionRule, Timer } from '@bellwether/basics';
import { ClusterError } from '../shared/errors.ts';
import type { Forget, Waiter } from './waiter.ts';

export type { CallOptions } from '@bellwether/basics';

/** Throws ClusterError BAD_OPTIONS for unknown or invalid options. */
export function checkCall(options: object, known: Known = CALL_OPTIONS): void {
  const problem = problemInOptions(options, known);
  if (problem !== undefined) throw new ClusterError('BAD_OPTIONS', problem);
}

type Known = Readonly<Record<string, OptionRule>>;

/** Describes a kind of call that can time out or be aborted. */
export interface CallKind {
  /** The call's name in error messages. */
  readonly what: string;
  /** The effect that the request may still have after the caller has stopped waiting. */
  readonly afterwards: 'nothingHappens' | 'mayHappen';
  /** The accepted options. Default: CALL_OPTIONS. */
  readonly known?: Known;
  /** The default timeout, if any. */
  readonly timeoutMs?: number | undefined;
}

/**
 * Runs a call as a promise that honours the caller's signal and timeout.
 *
 * @param ask starts the call, and returns a function that removes the waiter
 */
export function withTimeout<T>(
  kind: CallKind,
  options: CallOptions,
  ask: (waiter: Waiter<T>) => Forget,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    checkCall(options, kind.known);
    const call = new PendingCall(kind, options, { resolve, reject });
    if (options.signal?.aborted === true) call.refuse();
    else call.wait(ask);
  });
}

/** Runs several steps under the caller's signal and timeout. */
export function withSteps<T>(
  kind: CallKind,
  options: CallOptions,
  steps: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return withTimeout<T>(kind, options, (waiter) => {
    const controller = new AbortController();
    steps(controller.signal).then(
      (value) => waiter.resolve(value),
      (error: Error) => waiter.reject(error),
    );
    return () => controller.abort();
  });
}

class PendingCall<T> implements Waiter<T> {
  readonly #kind: CallKind;
  readonly #options: CallOptions;
  readonly #waiter: Waiter<T>;
  #isSettled = false;
  #timer: Timer;
  #stopListening: (() => void) | undefined;

  constructor(kind: CallKind, options: CallOptions, waiter: Waiter<T>) {
    this.#kind = kind;
    this.#options = options;
    this.#waiter = waiter;
  }

  resolve(value: T): void {
    this.#settle();
    this.#waiter.resolve(value);
  }

  reject(error: Error): void {
    this.#settle();
    this.#waiter.reject(error);
  }

  /** Rejects a call whose signal had already aborted. */
  refuse(): void {
    this.reject(this.#givenUp('ABORTED', `${this.#kind.what}: aborted before it began`, false));
  }

  wait(ask: (waiter: Waiter<T>) => Forget): void {
    const forget = ask(this);
    if (this.#isSettled) return;
    const { signal } = this.#options;
    const timeoutMs = this.#options.timeoutMs ?? this.#kind.timeoutMs;
    const { what, afterwards } = this.#kind;
    const mayHappen = afterwards === 'mayHappen';
    const hint = mayHappen ? ': it may still happen' : '';
    const giveUp = (code: 'ABORTED' | 'TIMED_OUT', why: string): void => {
      forget();
      this.reject(this.#givenUp(code, `${what}: ${why}${hint}`, mayHappen));
    };
    if (signal !== undefined) {
      this.#stopListening = onceAborted(signal, () => giveUp('ABORTED', 'aborted'));
    }
    if (timeoutMs === undefined) return;
    this.#timer = setTimer(() => giveUp('TIMED_OUT', `timed out after ${timeoutMs} ms`), timeoutMs);
  }

  #settle(): void {
    this.#isSettled = true;
    clearTimer(this.#timer);
    this.#stopListening?.();
  }

  #givenUp(code: 'ABORTED' | 'TIMED_OUT', message: string, indeterminate: boolean): ClusterError {
    const cause: unknown = code === 'ABORTED' ? this.#options.signal?.reason : undefined;
    return new ClusterError(code, message, { indeterminate, cause });
  }
}
