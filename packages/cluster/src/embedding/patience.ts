import { CALL_OPTIONS, clearTimer, mistakeInOptions, setTimer } from '@bellwether/basics';
import type { CallOptions, OptionRule, Timer } from '@bellwether/basics';
import { ClusterError } from '../errors.ts';
import { onceAborted } from './abort-listeners.ts';
import type { Forget, Waiter } from './waiter.ts';

export type { CallOptions } from '@bellwether/basics';

/** Throws ClusterError BAD_OPTIONS for options that do not exist. */
export function checkCall(options: object, known: Known = CALL_OPTIONS): void {
  const mistake = mistakeInOptions(options, known);
  if (mistake !== undefined) throw new ClusterError('BAD_OPTIONS', mistake);
}

type Known = Readonly<Record<string, OptionRule>>;

/** What is asked for, as far as its caller's patience is concerned. */
export interface Asked {
  /** For messages. */
  readonly what: string;
  /** What may happen to a request when nobody waits for it any more. */
  readonly afterwards: 'nothingHappens' | 'mayHappen';
  /** The options that it has; those of every call when absent. */
  readonly known?: Known;
  /** For a caller who gives none; no timeout when absent. */
  readonly timeoutMs?: number | undefined;
}

/**
 * A promise for what `ask` brings, for as long as the caller is patient.
 *
 * @param ask begins it; returns what takes the waiter back
 */
export function patiently<T>(
  asked: Asked,
  options: CallOptions,
  ask: (waiter: Waiter<T>) => Forget,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    checkCall(options, asked.known);
    const patience = new Patience(asked, options, { resolve, reject });
    if (options.signal?.aborted === true) patience.refuse();
    else patience.wait(ask);
  });
}

class Patience<T> implements Waiter<T> {
  readonly #asked: Asked;
  readonly #options: CallOptions;
  readonly #waiter: Waiter<T>;
  #isSettled = false;
  #timer: Timer;
  #stopListening: (() => void) | undefined;

  constructor(asked: Asked, options: CallOptions, waiter: Waiter<T>) {
    this.#asked = asked;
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

  /** It is not even begun. */
  refuse(): void {
    this.reject(this.#givenUp('ABORTED', `${this.#asked.what}: aborted before it began`, false));
  }

  wait(ask: (waiter: Waiter<T>) => Forget): void {
    const forget = ask(this);
    if (this.#isSettled) return;
    const { signal } = this.#options;
    const timeoutMs = this.#options.timeoutMs ?? this.#asked.timeoutMs;
    const { what, afterwards } = this.#asked;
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
    this.#timer = setTimer(() => giveUp('TIMED_OUT', `no answer in ${timeoutMs} ms`), timeoutMs);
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
