import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Acl, Stat } from '@bellwether/protocol';
import type { Client } from '../client.ts';
import { ClientError, isClientError } from '../errors.ts';
import { checkOptions } from '../arguments.ts';
import { parentOf } from '../paths.ts';
import { Alarm } from './support/alarm.ts';
import { waitFor, type Waiting, type WaitOptions } from './support/wait.ts';
import { isTransient, pause, retry } from './support/retry.ts';
import { nameOwner, timeOf } from './support/contenders.ts';

/** The options of a persistent ephemeral. */
export interface PersistentEphemeralOptions {
  /** Default: `OPEN_ACL`, which grants all permissions to everyone. */
  readonly acls?: readonly Acl[];
}
const OPTIONS: KnownOptions<PersistentEphemeralOptions> = { acls: true };

const EMPTY = Buffer.alloc(0);

interface Writing {
  resolve(): void;
  reject(error: Error): void;
}

/**
 * An ephemeral znode that is recreated in each new session and whenever it is deleted.
 *
 * Guarantees: while the client is connected, the znode exists with the latest data, except for the
 * moment it takes to notice a deletion. If another client's znode occupies the path, this one is
 * created after that one disappears. A znode left by an earlier session of this client is replaced.
 * Uses one watch.
 *
 * While the client is suspended, the znode lasts as long as the session. If the session is lost,
 * the znode disappears and is recreated in the next one.
 */
export class PersistentEphemeral {
  readonly path: string;
  /** Resolves when the znode has first been created; rejects if the servers refuse it. */
  readonly ready: Promise<void>;
  readonly #client: Client;
  readonly #acls: { readonly acls?: readonly Acl[] };
  readonly #controller = new AbortController();
  readonly #alarm = new Alarm();
  /** Sessions of this client that have owned the znode, as `high:low`. */
  readonly #owners = new Set<string>();
  #writings: Writing[] = [];
  #data: Uint8Array;
  /** True once a create was sent, so that our znode may exist. */
  #hasTried = false;
  /** The permanent error that stopped maintenance of the znode, if any. */
  #failure: Error | undefined;
  readonly #loop: Promise<void>;
  #closed: Promise<void> | undefined;

  constructor(
    client: Client,
    path: string,
    data: Uint8Array | string = '',
    options: PersistentEphemeralOptions = NO_OPTIONS,
  ) {
    checkOptions(options, OPTIONS);
    this.path = path;
    this.#client = client;
    this.#data = Buffer.from(data);
    this.#acls = options.acls === undefined ? {} : { acls: options.acls };
    this.ready = new Promise((resolve, reject) => this.#writings.push({ resolve, reject }));
    this.ready.catch(() => undefined);
    this.#loop = this.#keep();
  }

  /**
   * Resolves when the znode has this data. The write continues after an abort or timeout. Rejects
   * with a permanent server error, current or earlier, after which the znode is not maintained.
   */
  async setData(data: Uint8Array | string, options: WaitOptions = NO_OPTIONS): Promise<void> {
    if (this.#controller.signal.aborted) throw new ClientError('closed', { path: this.path });
    if (this.#failure !== undefined) throw this.#failure;
    this.#data = Buffer.from(data);
    const written = new Promise<void>((resolve, reject) => {
      this.#writings.push({ resolve, reject });
      this.#alarm.ring();
    });
    await waitFor(this.#client, options, () => written, ownedBy(this.#client, this.path));
  }

  /** Resolves when the znode is deleted. The deletion continues after an abort or timeout. */
  close(options: WaitOptions = NO_OPTIONS): Promise<void> {
    this.#closed ??= this.#close();
    const closed = this.#closed;
    return waitFor(this.#client, options, () => closed, { path: this.path });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#controller.abort();
    await this.#loop;
    this.#alarm.close();
    try {
      await retry(this.#client, () => this.#deleteOwn());
    } catch (error) {
      if (!isClientError(error, 'closed', 'authFailed')) throw error;
    }
  }

  /** Also finds a znode whose create reply was lost. */
  async #deleteOwn(): Promise<void> {
    if (!this.#hasTried) return;
    const [, stat] = await Promise.all([
      this.#client.sync(this.path),
      this.#client.exists(this.path),
    ]);
    if (stat === null || !this.#client.owns(stat)) return;
    try {
      await this.#client.delete(this.path);
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
    }
  }

  async #keep(): Promise<void> {
    const { signal } = this.#controller;
    while (!signal.aborted) {
      // Take a copy: later callers may have newer data, so they wait for the next round.
      const writings = [...this.#writings];
      try {
        const isThere = await this.#ensure();
        if (isThere) {
          this.#writings = this.#writings.filter((writing) => !writings.includes(writing));
          for (const writing of writings) writing.resolve();
        }
      } catch (error) {
        if (!isTransient(error)) {
          this.#failure = error as Error;
          break;
        }
        await pause(this.#client, signal);
        continue;
      }
      await this.#alarm.wait(signal);
    }
    const reason = this.#failure ?? new ClientError('closed', { path: this.path });
    for (const writing of this.#writings.splice(0)) writing.reject(reason);
  }

  /** Creates or updates the znode and watches it. Returns false if another client owns it. */
  async #ensure(): Promise<boolean> {
    const data = this.#data;
    const stat = await this.#client.exists(this.path, this.#alarm.watch);
    if (stat === null) {
      await this.#create(data);
      return this.#ensure();
    }
    if (!this.#client.owns(stat)) return this.#replace(stat);
    this.#owners.add(ownerOf(stat));
    if (!(await this.#write(data))) return this.#ensure();
    // Data set in the meantime needs another round.
    if (this.#data !== data) this.#alarm.ring();
    return true;
  }

  /** Returns false if the znode has been deleted in the meantime. */
  async #write(data: Uint8Array): Promise<boolean> {
    try {
      const now = await this.#client.getData(this.path);
      if (!now.data.equals(data)) await this.#client.setData(this.path, data);
      return true;
    } catch (error) {
      if (isClientError(error, 'noNode')) return false;
      throw error;
    }
  }

  async #create(data: Uint8Array): Promise<void> {
    this.#hasTried = true;
    try {
      await this.#client.create(this.path, data, { kind: 'ephemeral', ...this.#acls });
    } catch (error) {
      if (isClientError(error, 'noNode')) await this.#client.ensurePath(parentOf(this.path));
      else if (!isClientError(error, 'nodeExists')) throw error;
    }
  }

  async #replace(stat: Stat): Promise<boolean> {
    if (!this.#owners.has(ownerOf(stat))) return false;
    try {
      await this.#client.delete(this.path, { version: stat.version });
    } catch (error) {
      if (!isClientError(error, 'noNode', 'badVersion')) throw error;
    }
    return this.#ensure();
  }
}

/** Creates a persistent ephemeral and waits until it exists. Cleans up on abort or timeout. */
export async function keepEphemeral(
  client: Client,
  path: string,
  data: Uint8Array | string,
  options: WaitOptions,
): Promise<PersistentEphemeral> {
  const node = new PersistentEphemeral(client, path, data);
  try {
    await waitFor(client, options, () => node.ready, ownedBy(client, path));
    return node;
  } catch (error) {
    void node.close().catch(() => undefined);
    throw error;
  }
}

/** Explains a timeout by naming the session that owns the znode. */
function ownedBy(client: Client, path: string): Pick<Waiting<unknown>, 'path' | 'findReason'> {
  const findReason = async (): Promise<string> => {
    const found = await client.getData(path);
    const { stat } = found;
    if (client.owns(stat)) return 'the znode exists';
    return `owned by ${nameOwner({ ...found, data: EMPTY })} since ${timeOf(found)}`;
  };
  return { path, findReason };
}

function ownerOf({ ephemeralOwnerHigh, ephemeralOwnerLow }: Stat): string {
  return `${ephemeralOwnerHigh}:${ephemeralOwnerLow}`;
}
