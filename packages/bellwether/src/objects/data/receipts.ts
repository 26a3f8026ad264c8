/*
 * Finds out what became of a write whose reply was lost. A server in this process keeps the reply.
 * With any other, the write's transaction also stores a number in a receipt, the znode
 * `<root>/candidates/receipts/1-<uuid>/<slot>`, which serves one write at a time. Receipts are
 * persistent, because an outage may end the session. Only their own process reads their data.
 */
import { realTime } from '@bellwether/basics';
import { type Client, ClientError, isClientError, type Transaction } from '@bellwether/client';
import { Deque, ignoreError, isTransient } from '@bellwether/client/internal';
import { inAnySession, listChildren } from './calls.ts';
import { DATA_LIMITS } from './limits.ts';

/** Begins the name of a folder. Those of another format are not swept. */
const FORMAT = '1-';

/** Appends the receipt to a write's transaction. */
export type Sign = <Results extends readonly unknown[]>(
  transaction: Transaction<Results>,
) => ReturnType<Transaction<Results>['setData']>;

interface Write<Result> {
  /** Sends one write in this turn, and rejects with its error. It may be called again. */
  send(sign: Sign | undefined): Promise<Result>;
  /** Supplies the result of a write that took effect at `zxid`, but whose reply was lost. */
  recover(zxid: number): Promise<Result>;
}

/** Never created twice, so a receipt that was deleted cannot pass for an unused one. */
interface Folder {
  readonly path: string;
  /** The slots whose znodes have been created. */
  readonly slots: Set<number>;
}

/** Makes the writes of one client take effect once, also across a lost connection or session. */
export class Receipts {
  readonly #client: Client;
  readonly #path: string;
  readonly #isBusy: boolean[] = [];
  readonly #waiting = new Deque<{ resolve(slot: number): void; reject(error: Error): void }>();
  #folder: Folder | undefined;
  #opening: Promise<void> | undefined;
  /** Until then, writes go without receipts, because an ACL or a quota has refused the folder. */
  #refusedUntilMs = 0;
  #count = 0;
  #recoveries = 0;

  constructor(client: Client, root: string) {
    this.#client = client;
    this.#path = `${root}/candidates/receipts`;
  }

  /** True while a write whose reply was lost is without its result. */
  get isRecovering(): boolean {
    return this.#recoveries > 0;
  }

  /** Writes are sent in the order of the calls. The session may change, so this is not for holds. */
  write<Result>(write: Write<Result>): Promise<Result> {
    const client = this.#client;
    if (client.runtime.hasOneServer !== true) return this.#inSlot(write);
    return client.outlasting(() => write.send(undefined));
  }

  /** Does not wait: the session's close follows this request. */
  close(): void {
    this.#refusedUntilMs = Infinity;
    const folder = this.#folder;
    this.#folder = undefined;
    if (folder !== undefined) this.#delete(folder.path, folder.slots).catch(ignore);
  }

  async #inSlot<Result>(write: Write<Result>): Promise<Result> {
    const taken = this.#takeSlot();
    const slot = typeof taken === 'number' ? taken : await taken;
    try {
      return await this.#untilKnown(write, slot);
    } catch (error) {
      if (isClientError(error, 'operationTimeout', 'connectionLoss')) this.#failWaiting(error);
      throw error;
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#isBusy[slot] = false;
      else next.resolve(slot);
    }
  }

  /** The lowest one, so that the first shows when the folder was last used. */
  #takeSlot(): number | Promise<number> {
    const free = this.#isBusy.indexOf(false);
    const slot = free === -1 ? this.#isBusy.length : free;
    if (slot < DATA_LIMITS.receiptsMax) {
      this.#isBusy[slot] = true;
      return slot;
    }
    if (this.#waiting.length >= DATA_LIMITS.pendingWritesMax) {
      const message = `${this.#waiting.length} writes are unfinished: await some`;
      return Promise.reject(new ClientError('tooMany', { message }));
    }
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /** They would wait as long again, for the same result. */
  #failWaiting(cause: ClientError): void {
    for (const waiter of this.#waiting.drain()) waiter.reject(unwritten(cause));
  }

  async #untilKnown<Result>(write: Write<Result>, slot: number): Promise<Result> {
    const deadlineMs = realTime.nowMs() + DATA_LIMITS.resendMsMax;
    for (;;) {
      if (this.#folder === undefined && realTime.nowMs() >= this.#refusedUntilMs) {
        await (this.#opening ??= this.#open().finally(() => (this.#opening = undefined)));
      }
      const folder = this.#folder;
      if (folder === undefined) return write.send(undefined);
      const [path, number] = [`${folder.path}/${slot}`, String(++this.#count)];
      const isNew = !folder.slots.has(slot);
      if (isNew) this.#createSlot(folder, slot).catch(ignore);
      try {
        return await write.send((transaction) => transaction.setData(path, number));
      } catch (error) {
        if (!isClientError(error)) throw error;
        if (error.path === path) {
          if (isNew || error.code !== 'noNode') return write.send(undefined);
          // It was swept, or the tree was restored.
          if (this.#folder === folder) this.#folder = undefined;
          continue;
        }
        if (!isCutOff(error)) throw error;
        this.#recoveries++;
        try {
          const { data, stat } = await this.#read(folder, slot).catch(() => Promise.reject(error));
          if (data.toString() === number) return await write.recover(stat.mzxid);
        } finally {
          this.#recoveries--;
        }
        // The write itself may be what ends each connection.
        if (realTime.nowMs() > deadlineMs) throw unwritten(error);
      }
    }
  }

  /**
   * Servers refuse the requests of a connection or session that has been replaced. So once a quorum
   * has ordered a write of the new one, even one that fails, the receipt is final.
   */
  async #read(folder: Folder, slot: number): ReturnType<Client['getData']> {
    for (;;) {
      try {
        await this.#createSlot(folder, slot);
        return await this.#client.getData(`${folder.path}/${slot}`);
      } catch (error) {
        if (!isClientError(error, 'connectionLoss', 'sessionExpired')) throw error;
      }
    }
  }

  async #createSlot({ path, slots }: Folder, slot: number): Promise<void> {
    await ignoreError('nodeExists', this.#client.create(`${path}/${slot}`, ''));
    slots.add(slot);
  }

  async #open(): Promise<void> {
    const client = this.#client;
    const path = `${this.#path}/${FORMAT}${client.runtime.uuid()}`;
    try {
      await inAnySession(() => client.ensurePath(`${path}/0`));
    } catch (error) {
      if (isTransient(error)) throw unwritten(error as ClientError);
      this.#refusedUntilMs = realTime.nowMs() + DATA_LIMITS.failurePauseMs;
      return;
    }
    // Not in the background: over TLS, a request in the turn of an exit holds up the session's close.
    await this.#sweep(path).catch(ignore);
    this.#folder = { path, slots: new Set([0]) };
  }

  /** Each process leaves at most one folder behind, and examines several, by the servers' clock. */
  async #sweep(ownPath: string): Promise<void> {
    const client = this.#client;
    const [own, names] = await Promise.all([
      client.exists(ownPath),
      listChildren(client, this.#path),
    ]);
    const start = Math.floor(client.runtime.random() * names.length);
    const sample = [...names.slice(start), ...names.slice(0, start)];
    const sweep = async (name: string): Promise<void> => {
      const path = `${this.#path}/${name}`;
      if (path === ownPath || !name.startsWith(FORMAT)) return;
      const used = (await client.exists(`${path}/0`)) ?? (await client.exists(path));
      if (!own || !used || own.ctime - used.mtime < DATA_LIMITS.receiptsKeptMs) return;
      await this.#delete(path, await listChildren(client, path));
    };
    await Promise.all(sample.slice(0, DATA_LIMITS.receiptFoldersSweptMax).map(sweep));
  }

  /** Atomically, so that no slot can be created again. */
  async #delete(path: string, slots: Iterable<number | string>): Promise<void> {
    const transaction = this.#client.multi();
    for (const slot of slots) transaction.delete(`${path}/${slot}`);
    await transaction.delete(path).commit();
  }
}

/** If a server has reported the loss, the connection remains, and the write may still follow. */
function isCutOff({ code, indeterminate, number }: ClientError): boolean {
  return indeterminate && number === 0 && (code === 'connectionLoss' || code === 'sessionExpired');
}

function unwritten(cause: ClientError): ClientError {
  const message = 'nothing was written, because the cluster did not answer';
  return new ClientError(cause.code, { message, cause });
}

const ignore = (): void => undefined;
