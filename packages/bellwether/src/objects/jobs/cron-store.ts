import { isClientError, parentOf, type Client, type Stat } from '@bellwether/client';
import { type Alarm, retry, untilAdmitted, withDeadline } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { decodeKnown } from '../app-format.ts';
import { cronControlPath, readCronControl, type VersionedControl } from './cron-control.ts';
import type { CronState } from './cron-state.ts';
import type { Absentee } from './placement.ts';
import { readRollback, type Rollback } from './rollback-mark.ts';
import { withUnrecorded } from './spent-ticks.ts';

/**
 * A release that does not know `spent` preserves it, but relies on `cursorMs` alone. So the stored
 * cursor is above all claims, and `rewoundMs` holds the real one while `nextMs` is below that.
 */
interface StoredState extends CronState {
  readonly rewoundMs?: number;
}

function encodeCronState(state: CronState): Buffer {
  const cursorMs = state.spent.at(-1)?.[1] ?? state.cursorMs;
  const stored: StoredState =
    cursorMs > state.cursorMs ? { ...state, cursorMs, rewoundMs: state.cursorMs } : state;
  return Buffer.from(JSON.stringify(stored));
}

const isState = ({ cursorMs, nextMs, owed, running }: Partial<CronState>): boolean =>
  [cursorMs, nextMs].every(Number.isFinite) && [owed, running].every(Array.isArray);

/** Returns undefined for a job that has never been scheduled. @throws ClusterError newerFormat */
export function decodeCronState(path: string, data: Buffer): CronState | undefined {
  const state = decodeKnown<StoredState>(path, data, isState);
  if (state === undefined) return undefined;
  const { rewoundMs, ...stored } = state;
  const isRewound = rewoundMs !== undefined && stored.nextMs <= stored.cursorMs;
  const cursorMs = isRewound ? rewoundMs : stored.cursorMs;
  return { ...stored, cursorMs, spent: Array.isArray(stored.spent) ? stored.spent : [] };
}

/**
 * Only a run needs patience, so a job between runs moves as fast as a singleton. The version makes
 * this fail after a claim, and a later claim fails without the lock's znode.
 */
export function evictIfIdle(client: Client, { lockPath, candidatePath }: Absentee): Promise<void> {
  const path = parentOf(lockPath);
  return retry(client, async () => {
    await untilAdmitted(client);
    const { data, stat } = await client.getData(path);
    if (decodeCronState(path, data)?.running.length) return;
    await client
      .multi()
      .check(path, { version: stat.version })
      // These two fail if the process is a candidate again.
      .create(candidatePath)
      .delete(candidatePath)
      .delete(lockPath)
      .commit();
  });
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
  #readZxid = 0;

  constructor(client: Client, hold: Hold) {
    this.#client = client;
    this.#hold = hold;
    this.#path = parentOf(hold.path);
  }

  async read(): Promise<CronState | undefined> {
    const { data, stat } = await this.#retry(() => this.#client.getData(this.#path));
    this.#version = stat.version;
    const state = decodeCronState(this.#path, data);
    if (state === undefined) return undefined;
    this.#readZxid = stat.mzxid;
    return { ...state, spent: withUnrecorded(state.spent, state.lastRun?.scheduledMs, stat) };
  }

  /** After `read`: the rollback in which that state may have lost claims. See `readRollback`. */
  async rollback(root: string, latestMs: () => number): Promise<Rollback | undefined> {
    const zxids = { written: this.#readZxid, locked: this.#hold.fencingToken };
    const rollback = await this.#retry(() => readRollback(this.#client, root, zxids, latestMs));
    return rollback !== undefined && rollback.zxid > this.#readZxid ? rollback : undefined;
  }

  /** Reads the requests to the scheduler. `alarm` rings when they change. */
  readControl({ watch }: Alarm): Promise<VersionedControl> {
    return this.#retry(async () => {
      for (;;) {
        const found = await readCronControl(this.#client, this.#path, watch);
        if (found.version !== undefined) return found;
        await this.#client.ensurePath(cronControlPath(this.#path));
      }
    });
  }

  /**
   * Writes the state exactly once, even if a reply is lost. Resolves with the write's zxid.
   *
   * @param basis the requests that a claim relies on, and fulfils. If they have changed, nothing is
   *   written, and the result is undefined.
   */
  async write(state: CronState, basis?: VersionedControl): Promise<number | undefined> {
    const data = encodeCronState(state);
    const { signal } = this.#hold;
    const stat = await this.#retry(async () => {
      try {
        return await this.#commit(data, basis);
      } catch (error) {
        if (!isClientError(error, 'badVersion')) throw error;
        // An earlier attempt may have been applied.
        const found = await this.#client.getData(this.#path, { signal });
        if (found.data.equals(data)) return found.stat;
        if (found.stat.version === this.#version) return undefined;
        throw error;
      }
    });
    this.#version = stat?.version ?? this.#version;
    return stat?.mzxid;
  }

  async #commit(data: Buffer, basis: VersionedControl | undefined): Promise<Stat> {
    const { signal, path: lockPath } = this.#hold;
    const write = this.#client
      .multi()
      .check(lockPath)
      .setData(this.#path, data, { version: this.#version });
    if (basis === undefined) return (await write.commit({ signal }))[1];
    const { control, version = 0 } = basis;
    const path = cronControlPath(this.#path);
    const claim = control.isRequested
      ? write.setData(path, JSON.stringify({ ...control, isRequested: false }), { version })
      : write.check(path, { version });
    return (await claim.commit({ signal }))[1];
  }

  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    const { signal } = this.#hold;
    try {
      // In an outage, a request may wait far longer than the hold lasts.
      return await withDeadline(this.#client.runtime, { signal }, () =>
        retry(this.#client, attempt, signal),
      );
    } catch (error) {
      if (isClientError(error, 'noNode')) this.#hold.lose('one of its znodes was deleted');
      throw signal.aborted ? (signal.reason as Error) : error;
    }
  }
}
