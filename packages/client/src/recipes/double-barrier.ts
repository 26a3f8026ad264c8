import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { ClientError, isClientError } from '../errors.ts';
import { checkOptions } from '../arguments.ts';
import { joinPath } from '../paths.ts';
import { Alarm } from './support/alarm.ts';
import { throwIfAborted, waitFor, type WaitOptions } from './support/wait.ts';
import { ensureDeleted, retry } from './support/retry.ts';

const READY = 'ready';

/** The options of a double barrier. */
export interface DoubleBarrierOptions {
  /** An identifier that other clients can read. Default: empty. */
  readonly id?: string;
}
const OPTIONS: KnownOptions<DoubleBarrierOptions> = { id: true };

/**
 * A barrier that lets a fixed number of members start together and finish together.
 *
 * Guarantees: `enter` does not resolve until `members` members are present, and `leave` does not
 * resolve until all have left or lost their sessions. Each instance enters and leaves once. A
 * member that waits to leave watches only one other member.
 *
 * Give `enter` a `timeoutMs`. It can block forever if this member is disconnected while the others
 * enter, and stays disconnected until one of them cancels its `leave` or a member that uses another
 * library leaves.
 *
 * Waiting continues while the client is suspended. If the session is lost, `enter` and `leave`
 * reject with `lost`, because the others no longer see this member. Compatible with kazoo's
 * DoubleBarrier. If all members die inside, the barrier stays open until one leaves.
 */
export class DoubleBarrier {
  readonly #client: Client;
  readonly #path: string;
  readonly #members: number;
  readonly #data: string;
  readonly #name: string;
  #sessionNumber = -1;

  /**
   * @param path the barrier's znode, created if missing
   * @param members the number of members required
   */
  constructor(
    client: Client,
    path: string,
    members: number,
    options: DoubleBarrierOptions = NO_OPTIONS,
  ) {
    checkOptions(options, OPTIONS);
    this.#client = client;
    this.#path = path;
    this.#members = members;
    this.#data = options.id ?? '';
    this.#name = client.runtime.uuid().replaceAll('-', '');
  }

  /** Resolves when all members are present. On abort or timeout, this member is removed. */
  enter(options: WaitOptions = NO_OPTIONS): Promise<void> {
    const enter = async (signal: AbortSignal): Promise<void> => {
      const alarm = new Alarm();
      try {
        await this.#enter(alarm, signal);
      } catch (error) {
        await this.#deleteOwn();
        throw error;
      } finally {
        alarm.close();
      }
    };
    const discard = (): void => void this.#deleteOwn().catch(() => undefined);
    const findReason = async (): Promise<string> => {
      const others = (await this.#readMembers()).filter((name) => name !== this.#name);
      return `${others.length} of ${this.#members - 1} other members have entered`;
    };
    return waitFor(this.#client, options, enter, { path: this.#path, discard, findReason });
  }

  /** Resolves when all members have left. On abort or timeout, this member still leaves. */
  leave(options: WaitOptions = NO_OPTIONS): Promise<void> {
    const leave = async (signal: AbortSignal): Promise<void> => {
      const alarm = new Alarm();
      try {
        await this.#leave(alarm, signal);
      } finally {
        alarm.close();
        await this.#clear();
      }
    };
    const findReason = async (): Promise<string> => {
      const others = (await this.#readMembers()).filter((name) => name !== this.#name);
      return `${others.length} other members have not left`;
    };
    return waitFor(this.#client, options, leave, { path: this.#path, findReason });
  }

  get #ownPath(): string {
    return joinPath(this.#path, this.#name);
  }

  get #readyPath(): string {
    return joinPath(this.#path, READY);
  }

  async #enter(alarm: Alarm, signal: AbortSignal): Promise<void> {
    const client = this.#client;
    await retry(client, () => client.ensurePath(this.#path), signal);
    await retry(client, () => client.connected({ signal }), signal);
    this.#sessionNumber = client.sessionNumber;
    let wasReady = false;
    const onWatch = ({ type }: { readonly type: string }): void => {
      wasReady ||= type === 'created';
      alarm.ring();
    };
    // Watch `ready` before joining, so that its creation cannot be missed.
    const check = async (): Promise<void> => {
      const ready = await client.exists(this.#readyPath, { ...alarm.watch, onWatch });
      wasReady ||= ready !== null;
    };
    await retry(client, check, signal);
    await retry(client, () => this.#createIfMissing(this.#ownPath, 'ephemeral'), signal);
    for (;;) {
      this.#assertSession();
      if (wasReady) return;
      const members = await this.#readMembers(signal);
      if (members.length >= this.#members) {
        return retry(client, () => this.#createIfMissing(this.#readyPath, 'persistent'));
      }
      await alarm.wait(signal);
      throwIfAborted(signal);
      if (!wasReady) await retry(client, check, signal);
    }
  }

  /** The first member waits for the last; the others leave and wait for the first. */
  async #leave(alarm: Alarm, signal: AbortSignal): Promise<void> {
    for (;;) {
      this.#assertSession();
      const members = await this.#readMembers(signal);
      const [first] = members;
      const last = members.at(-1);
      if (first === undefined || (first === this.#name && last === this.#name)) return;
      if (first !== this.#name) {
        await this.#deleteOwn();
      }
      const watched = joinPath(this.#path, first === this.#name ? last! : first);
      if (await this.#watch(watched, alarm, signal)) await alarm.wait(signal);
      throwIfAborted(signal);
    }
  }

  #watch(path: string, alarm: Alarm, signal: AbortSignal): Promise<boolean> {
    const read = async (): Promise<boolean> => {
      try {
        await this.#client.getData(path, alarm.watch);
        return true;
      } catch (error) {
        if (isClientError(error, 'noNode')) return false;
        throw error;
      }
    };
    return retry(this.#client, read, signal);
  }

  async #readMembers(signal?: AbortSignal): Promise<readonly string[]> {
    const read = (): Promise<readonly string[]> =>
      this.#client.getChildren(this.#path).then(({ children }) => children);
    const children = await retry(this.#client, read, signal);
    return children.filter((name) => name !== READY).toSorted();
  }

  async #createIfMissing(path: string, kind: 'ephemeral' | 'persistent'): Promise<void> {
    try {
      await this.#client.create(path, this.#data, { kind });
    } catch (error) {
      // The member's name is unique, so `nodeExists` means that an earlier reply was lost.
      if (!isClientError(error, 'nodeExists')) throw error;
    }
  }

  /**
   * Deletes this member's znode, which may belong to a later session than the one it entered in.
   */
  async #deleteOwn(): Promise<void> {
    const { sessionNumber } = this.#client;
    await ensureDeleted(this.#client, { path: this.#ownPath, sessionNumber });
  }

  /** `ready` stays until leaving ends: a member that was disconnected may not have seen it yet. */
  async #clear(): Promise<void> {
    try {
      await this.#deleteReady();
    } finally {
      await this.#deleteOwn();
    }
  }

  async #deleteReady(): Promise<void> {
    try {
      await retry(this.#client, () => this.#client.delete(this.#readyPath));
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
    }
  }

  #assertSession(): void {
    if (this.#client.sessionNumber === this.#sessionNumber && this.#client.state !== 'lost') return;
    throw new ClientError('lost', { path: this.#path });
  }
}
