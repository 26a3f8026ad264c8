import { type Client, isClientError, type Stat } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import { decodeRoleRecord, type RoleRecord } from './role-record.ts';

/** A role's record during one hold of its lock. Writes end once a successor has written. */
export class RecordStore {
  readonly #client: Client;
  readonly #path: string;
  readonly #lockPath: string;
  readonly #onError: (error: unknown) => void;
  #record = decodeRoleRecord(undefined);
  /** Undefined while this holder may not write. */
  #version: number | undefined;
  #writes: Promise<void> = Promise.resolve();

  /** @param onError receives all failures, because the work must run even without a record */
  constructor(client: Client, path: string, lockPath: string, onError: (error: unknown) => void) {
    this.#client = client;
    this.#path = path;
    this.#lockPath = lockPath;
    this.#onError = (error) => void (isClientError(error, 'closed') || onError(error));
  }

  /** Includes the changes that are still being written. */
  get record(): RoleRecord {
    return this.#record;
  }

  /** Resolves with the record's `Stat`, unless it cannot be read. */
  async load(signal: AbortSignal): Promise<Stat | undefined> {
    const read = () => this.#client.getData(this.#path, { signal });
    const create = (error: unknown) => {
      if (!isClientError(error, 'noNode')) throw error;
      return this.#client.ensurePath(this.#path, { signal }).then(read);
    };
    try {
      const { data, stat } = await retry(this.#client, () => read().catch(create), signal);
      this.#record = decodeRoleRecord(data);
      this.#version = stat.version;
      return stat;
    } catch (error) {
      signal.throwIfAborted();
      this.#onError(error);
      return undefined;
    }
  }

  /** Never rejects. */
  update(change: Partial<RoleRecord>): Promise<void> {
    this.#record = { ...this.#record, ...change };
    const write = (): Promise<void> => retry(this.#client, () => this.#write());
    return (this.#writes = this.#writes.then(write).catch(this.#onError));
  }

  async #write(): Promise<void> {
    const version = this.#version;
    if (version === undefined) return;
    const data = JSON.stringify(this.#record);
    const asHolder = this.#client.multi().check(this.#lockPath).setData(this.#path, data).commit();
    const afterLoss = (error: unknown) => {
      if (!isClientError(error, 'noNode')) throw error;
      return this.#client.setData(this.#path, data, { version });
    };
    try {
      this.#version = (await asHolder.then(([, stat]) => stat, afterLoss)).version;
    } catch (error) {
      if (!isClientError(error, 'noNode', 'badVersion')) throw error;
      this.#version = undefined;
    }
  }
}
