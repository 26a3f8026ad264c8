import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../../client.ts';
import { ClientError, isClientError } from '../../errors.ts';
import { checkOptions } from '../../arguments.ts';
import { Alarm } from './alarm.ts';
import { isAborted, retry } from './retry.ts';

/** Options for iterating over changes. */
export interface ChangesOptions {
  /** Ends the iteration. */
  readonly signal?: AbortSignal;
}
export const CHANGES_OPTIONS: KnownOptions<ChangesOptions> = { signal: 'signal' };

/**
 * Keeps a cached value up to date by reading it with watches, and again whenever one fires. It
 * survives reconnects and new sessions. Each value is newer than the previous one, but intermediate
 * states may be skipped.
 */
export class Follower<T> {
  /** Resolves after the first read; rejects if the servers refuse it. */
  readonly ready: Promise<void>;
  readonly #client: Client;
  readonly #read: (alarm: Alarm) => Promise<T>;
  readonly #controller = new AbortController();
  readonly #readers = new Set<Alarm>();
  #current: { readonly value: T } | undefined;
  #error: Error | undefined;

  /** @param read reads the value and sets watches that ring the alarm; must be safe to retry */
  constructor(client: Client, read: (alarm: Alarm) => Promise<T>) {
    this.#client = client;
    this.#read = read;
    let onReady: () => void = () => undefined;
    let onFailed: (error: Error) => void = () => undefined;
    this.ready = new Promise((resolve, reject) => {
      onReady = resolve;
      onFailed = reject;
    });
    // Awaiting `ready` is optional: `changes` throws the error too.
    this.ready.catch(() => undefined);
    void this.#follow(onReady, onFailed);
  }

  /** The latest value; undefined before the first read. */
  get current(): T | undefined {
    return this.#current?.value;
  }

  /** Yields the latest value, and then each newer one. */
  async *changes(options: ChangesOptions = NO_OPTIONS): AsyncGenerator<T, void> {
    checkOptions(options, CHANGES_OPTIONS);
    const { signal } = options;
    const alarm = new Alarm();
    this.#readers.add(alarm);
    let seen: { readonly value: T } | undefined;
    try {
      while (!isAborted(signal)) {
        const current = this.#current;
        if (current !== undefined && current !== seen) {
          seen = current;
          yield current.value;
        } else if (this.#error !== undefined) {
          throw this.#error;
        } else if (this.#controller.signal.aborted) {
          return;
        } else {
          await alarm.wait(signal);
        }
      }
    } finally {
      this.#readers.delete(alarm);
    }
  }

  /** Ends all iterations and cancels the watches. The last value remains readable. */
  close(): void {
    this.#controller.abort();
    for (const alarm of this.#readers) alarm.ring();
  }

  async #follow(onReady: () => void, onFailed: (error: Error) => void): Promise<void> {
    const { signal } = this.#controller;
    const alarm = new Alarm();
    try {
      while (!signal.aborted) {
        const value = await retry(this.#client, () => this.#read(alarm), signal);
        this.#current = { value };
        for (const reader of this.#readers) reader.ring();
        onReady();
        await alarm.wait(signal);
      }
    } catch (error) {
      const isOver = signal.aborted || isClientError(error, 'closed');
      if (!isOver) this.#error = error as Error;
      onFailed(error as Error);
    }
    onFailed(new ClientError('closed'));
    alarm.close();
    this.close();
  }
}
