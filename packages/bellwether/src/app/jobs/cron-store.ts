import { isClientError, parentOf, type Client } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { decodeRecord } from '../../common/app-znodes.ts';
import type { CronState } from './cron-state.ts';

/** Returns undefined for a job that has never been scheduled, or whose data is not a state. */
export function decodeCronState(data: Buffer | undefined): CronState | undefined {
  const state = decodeRecord<CronState>(data);
  const isState =
    Number.isFinite(state?.cursorMs) &&
    Number.isFinite(state?.nextMs) &&
    Array.isArray(state?.owed) &&
    Array.isArray(state.running);
  return isState ? (state as CronState) : undefined;
}

/**
 * A job's state, as the holder of its lock reads and writes it. A write succeeds only while the
 * lock's znode exists and the state is unchanged, so no clock decides who claims a tick.
 */
export class CronStore {
  readonly #client: Client;
  readonly #hold: Hold;
  readonly #path: string;
  #version = 0;

  constructor(client: Client, hold: Hold) {
    this.#client = client;
    this.#hold = hold;
    this.#path = parentOf(hold.path);
  }

  async read(): Promise<CronState | undefined> {
    const { data, stat } = await this.#retry(() => this.#client.getData(this.#path));
    this.#version = stat.version;
    return decodeCronState(data);
  }

  /** Writes the state exactly once, even if a reply is lost. Resolves with the write's zxid. */
  async write(state: CronState): Promise<number> {
    const data = Buffer.from(JSON.stringify(state));
    const { signal, path: lockPath } = this.#hold;
    const stat = await this.#retry(async () => {
      try {
        const [, written] = await this.#client
          .multi()
          .check(lockPath)
          .setData(this.#path, data, { version: this.#version })
          .commit({ signal });
        return written;
      } catch (error) {
        if (!isClientError(error, 'badVersion')) throw error;
        // An earlier attempt may have been applied.
        const found = await this.#client.getData(this.#path, { signal });
        if (found.data.equals(data)) return found.stat;
        throw error;
      }
    });
    this.#version = stat.version;
    return stat.mzxid;
  }

  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    const { signal } = this.#hold;
    try {
      return await retry(this.#client, attempt, signal);
    } catch (error) {
      if (isClientError(error, 'noNode')) this.#hold.lose('its znode was deleted', 'gone');
      throw signal.aborted ? (signal.reason as Error) : error;
    }
  }
}
