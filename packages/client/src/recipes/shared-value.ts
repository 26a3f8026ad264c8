import { NO_OPTIONS } from '@bellwether/basics';
import type { Stat } from '@bellwether/protocol';
import type { Client } from '../client.ts';
import { isClientError } from '../errors.ts';
import { checkNoOptions, type NoOptions } from '../arguments.ts';
import type { DataAndStat } from '../operations/results.ts';
import { NodeCache } from './node-cache.ts';
import type { ChangesOptions } from './support/follower.ts';
import { waitFor, waitForChange, type WaitOptions } from './support/wait.ts';
import { readOrNull, updateData } from './support/versioned.ts';

/**
 * A shared byte value with atomic updates.
 *
 * Guarantees: `update` and `compareAndSet` replace exactly the value that they read. If the reply
 * to a write is lost and its outcome cannot be determined, they reject with `indeterminate`;
 * retrying may then apply the change twice.
 *
 * Operations wait while the client is suspended, and run in the new session if the session is lost.
 * Compatible with Curator's SharedValue.
 */
export class SharedValue {
  readonly #client: Client;
  readonly #path: string;

  /** @param path the value's znode, created by the first change */
  constructor(client: Client, path: string, options?: NoOptions) {
    checkNoOptions(options);
    this.#client = client;
    this.#path = path;
  }

  /** Reads the value and its version, or null if it has not been set. */
  get(options: WaitOptions = NO_OPTIONS): Promise<DataAndStat | null> {
    const path = this.#path;
    return waitFor(this.#client, options, (signal) => readOrNull(this.#client, path, signal), {
      path,
    });
  }

  /** Sets the value unconditionally. */
  set(value: Uint8Array | string, options: WaitOptions = NO_OPTIONS): Promise<Stat> {
    return this.update(() => value, options);
  }

  /**
   * Atomically replaces the value with the result of `change`, which may be called several times.
   *
   * @param change receives undefined if the value has not been set
   */
  update(
    change: (before: Buffer | undefined) => Uint8Array | string,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<Stat> {
    return waitForChange(this.#client, options, (signal) =>
      updateData(this.#client, this.#path, change, signal),
    );
  }

  /** Sets the value if `stat.version` equals `version`; otherwise resolves with undefined. */
  async compareAndSet(
    version: number,
    value: Uint8Array | string,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<Stat | undefined> {
    try {
      return await waitForChange(this.#client, options, (signal) =>
        this.#client.setData(this.#path, value, { version, signal }),
      );
    } catch (error) {
      if (isClientError(error, 'badVersion')) return undefined;
      throw error;
    }
  }

  /** Yields the current value and each newer one; null while the value is not set. */
  async *changes(options: ChangesOptions = NO_OPTIONS): AsyncGenerator<DataAndStat | null, void> {
    const cache = new NodeCache(this.#client, this.#path);
    try {
      yield* cache.changes(options);
    } finally {
      cache.close();
    }
  }
}
