import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { ClientError, isClientError } from '../errors.ts';
import { TransactionError } from '../operations/multi.ts';
import type { Hold } from './support/hold.ts';
import { waitForChange, type WaitOptions } from './support/wait.ts';
import { isTransient, pause, retry } from './support/retry.ts';

/** An item that has been taken from a queue but not yet completed. */
export class QueueItem {
  readonly data: Buffer;
  readonly #client: Client;
  readonly #entryPath: string;
  readonly #hold: Hold;

  constructor(client: Client, entryPath: string, data: Buffer, hold: Hold) {
    this.#client = client;
    this.#entryPath = entryPath;
    this.data = data;
    this.#hold = hold;
  }

  /** Aborts shortly before another consumer may take the item. Stop working on it then. */
  get signal(): AbortSignal {
    return this.#hold.signal;
  }

  /** A `lost` error if the item may have been lost before it was completed or released. */
  get loss(): ClientError | undefined {
    return this.#hold.loss;
  }

  /** True if no other consumer can have taken the item at this moment. */
  get isHeld(): boolean {
    return this.#hold.isHeld;
  }

  /** Higher than the token of every item taken earlier from this queue. */
  get fencingToken(): number {
    return this.#hold.fencingToken;
  }

  /**
   * Removes the item from the queue. Rejects with `lost` if this consumer no longer holds it. The
   * item then goes to another consumer, unless `indeterminate` says that it may have been removed.
   */
  async complete(options: WaitOptions = NO_OPTIONS): Promise<void> {
    await waitForChange(this.#client, options, (signal) => this.#complete(signal));
  }

  /** Returns the item to the queue for the next consumer. */
  release(options: WaitOptions = NO_OPTIONS): Promise<void> {
    return this.#hold.release(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #complete(signal: AbortSignal): Promise<void> {
    const { path } = this.#hold;
    const { sessionNumber } = this.#client;
    let indeterminate = false;
    for (;;) {
      const about = { path: this.#entryPath, indeterminate };
      if (signal.aborted) throw new ClientError('aborted', about);
      if (!this.isHeld) {
        if (!indeterminate) throw new ClientError('lost', about);
        const mark = await this.#hold.giveUp();
        // Marker and entry are deleted atomically. The marker still existed, so the item remains.
        if (mark === 'done') throw new ClientError('lost', { ...about, indeterminate: false });
        const isOurs = mark === 'goneBefore' && this.#client.sessionNumber === sessionNumber;
        if (isOurs && (await this.#isDone(signal))) return await this.#hold.onDone();
        throw new ClientError('lost', about);
      }
      try {
        await this.#client.multi().delete(this.#entryPath).delete(path).commit({ signal });
        return await this.#hold.onDone();
      } catch (error) {
        if (isClientError(error, 'noNode')) return this.#onMissing(error);
        indeterminate ||= isClientError(error) && error.indeterminate;
        if (!isTransient(error) && !signal.aborted) throw error;
      }
      if (!signal.aborted) await pause(this.#client, signal);
    }
  }

  /** Checks whether the entry is gone, which means that only the reply was lost. */
  #isDone(signal: AbortSignal): Promise<boolean> {
    const path = this.#entryPath;
    const check = async (): Promise<boolean> => {
      const [, stat] = await Promise.all([this.#client.sync(path), this.#client.exists(path)]);
      return stat === null;
    };
    return retry(this.#client, check, signal);
  }

  /** Handles `noNode`, which is about either the entry or our marker. */
  async #onMissing(error: ClientError): Promise<void> {
    const isEntryThere = error instanceof TransactionError && error.failedIndex > 0;
    // Only the holder removes the entry, so an earlier attempt succeeded and its reply was lost.
    if (!isEntryThere) return this.#hold.release();
    this.#hold.lose('its marker was deleted', 'gone');
    throw new ClientError('lost', { path: this.#entryPath });
  }
}
