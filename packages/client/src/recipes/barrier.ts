import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { isClientError } from '../errors.ts';
import { checkNoOptions, type NoOptions } from '../arguments.ts';
import type { DataAndStat } from '../operations/results.ts';
import { Alarm } from './support/alarm.ts';
import { waitFor, waitForChange, type WaitOptions } from './support/wait.ts';
import { retry } from './support/retry.ts';
import { timeOf } from './support/contenders.ts';

/**
 * A barrier that blocks all waiters while its znode exists.
 *
 * Guarantees: a wait that starts after `raise` has resolved blocks. A waiter proceeds once the
 * barrier has been lifted, even if it is raised again immediately. All waiters are woken together.
 *
 * Waiting continues while the client is suspended, and in the new session if the session is lost.
 * Compatible with kazoo's Barrier and Curator's DistributedBarrier.
 */
export class Barrier {
  readonly #client: Client;
  readonly #path: string;

  constructor(client: Client, path: string, options?: NoOptions) {
    checkNoOptions(options);
    this.#client = client;
    this.#path = path;
  }

  /** Raises the barrier. Does nothing if it is already raised. */
  raise(options: WaitOptions = NO_OPTIONS): Promise<void> {
    return waitForChange(this.#client, options, (signal) => {
      const raise = async (): Promise<void> => {
        // A lagging server may still show a barrier that has been lifted.
        await this.#client.sync(this.#path, { signal });
        await this.#client.ensurePath(this.#path, { signal });
      };
      return retry(this.#client, raise, signal);
    });
  }

  /** Lifts the barrier and releases all waiters. Does nothing if it is not raised. */
  lift(options: WaitOptions = NO_OPTIONS): Promise<void> {
    return waitForChange(this.#client, options, async (signal) => {
      try {
        await retry(this.#client, () => this.#client.delete(this.#path, { signal }), signal);
      } catch (error) {
        if (!isClientError(error, 'noNode')) throw error;
      }
    });
  }

  /** Resolves when the barrier is not raised. */
  wait(options: WaitOptions = NO_OPTIONS): Promise<void> {
    const wait = async (signal: AbortSignal): Promise<void> => {
      const alarm = new Alarm();
      try {
        await this.#wait(alarm, signal);
      } finally {
        alarm.close();
      }
    };
    const findReason = async (): Promise<string> => {
      const barrier = await this.#client.getData(this.#path);
      return `the barrier has been raised since ${timeOf(barrier)}`;
    };
    return waitFor(this.#client, options, wait, { path: this.#path, findReason });
  }

  async #wait(alarm: Alarm, signal: AbortSignal): Promise<void> {
    let wasDeleted = false;
    let first: number | undefined;
    const onWatch = ({ type }: { readonly type: string }): void => {
      wasDeleted ||= type === 'deleted';
      alarm.ring();
    };
    const check = (): Promise<DataAndStat> =>
      this.#client.getData(this.#path, { ...alarm.watch, onWatch });
    // Sync first, so that even a lagging server shows a barrier raised before this call.
    await retry(this.#client, () => this.#client.sync(this.#path), signal);
    for (;;) {
      try {
        const { stat } = await retry(this.#client, check, signal);
        first ??= stat.czxid;
        // The barrier was lifted and raised again in between.
        if (stat.czxid !== first) return;
      } catch (error) {
        if (isClientError(error, 'noNode')) return;
        throw error;
      }
      await alarm.wait(signal);
      if (wasDeleted) return;
    }
  }
}
