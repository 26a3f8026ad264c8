import { onceAborted, realTime } from '@bellwether/basics';
import { type Client, isClientError } from '@bellwether/client';
import {
  Alarm,
  isStop,
  pause,
  retry,
  untilAdmitted,
  withDeadline,
} from '@bellwether/client/internal';
import { Lock, type Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import type { JobContext, ReplicaIdentity } from '../context.ts';
import { REBALANCE_DELAY_MS, RELEASE_MS_MAX } from '../limits.ts';
import { objectPath } from '../object-path.ts';
import type { AppCallOptions } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';
import { settlesWithin } from '../within.ts';
import type { Absentee, Placement, RoleKind } from './placement.ts';
import { Tenure, type TenureParts } from './tenure.ts';

/**
 * What a singleton is doing on this replica.
 *
 * - `standby`: it runs elsewhere, or is about to start.
 * - `running`: it runs here.
 * - `stopping`: its signal has aborted, and its function has not returned yet.
 * - `backoff`: it has failed here, and this replica waits before it competes again. Or it is
 *   held back here, because it is blamed for a crash.
 * - `stopped`: `stop` or `app.close` has ended it on this replica.
 */
export type RoleState = 'standby' | 'running' | 'stopping' | 'backoff' | 'stopped';

export interface RoleOptions {
  readonly kind: RoleKind;
  readonly name: string;
  readonly restartDelayMs: number;
  readonly restartDelayMaxMs: number;
  /** Work that continues this long after `stopping` has aborted is reported, and delays no close. */
  readonly stopTimeoutMs: number;
  /** Runs while this replica has the role. The role is kept until `stopping` aborts. */
  work(hold: Hold, stopping: AbortSignal): unknown;
  /** True while the role must not be moved only to even the load. */
  isBusy?(): boolean;
  /** Its session holds the lock. */
  readonly client: Client;
  /** The earlier declaration of its name, which has been told to stop, and must end first. */
  readonly replaced: Role | undefined;
  readonly wasIdle?: TenureParts['wasIdle'];
  /** Deletes a contender's znode if that harms no work. Called while this replica waits. */
  evict?(absentee: Absentee): Promise<void>;
}

/** Work that one replica does at a time: the basis of singletons and of cron schedulers. */
export class Role {
  /** Resolves when the role has stopped and its work has returned, which may be never. */
  readonly ended: Promise<void>;
  readonly path: string;
  /** Names the role in errors. */
  readonly source: string;
  readonly #context: JobContext;
  readonly #placement: Placement;
  readonly #options: Omit<RoleOptions, 'replaced'>;
  readonly #client: Client;
  readonly #lock: Lock;
  readonly #stop = new AbortController();
  readonly #closing = new AbortController();
  #replaced: Role | undefined;
  #state: RoleState = 'standby';
  #hold: Hold | undefined;
  #tenure: Tenure | undefined;
  /** Resolves when the latest turn has released the lock. */
  #turn: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | undefined;

  constructor(context: JobContext, placement: Placement, { replaced, ...options }: RoleOptions) {
    const { id, name } = context.replica;
    this.path = objectPath(context, options.kind, options.name);
    this.source = `${options.kind} "${options.name}"`;
    this.#context = context;
    this.#placement = placement;
    this.#options = options;
    this.#replaced = replaced;
    this.#client = options.client;
    this.#lock = new Lock(this.#client, this.path, { id: JSON.stringify({ id, name }) });
    this.ended = this.#run();
  }

  get state(): RoleState {
    const isHeldBack = this.#state === 'standby' && this.#tenure?.isHeldBack === true;
    return isHeldBack ? 'backoff' : this.#state;
  }

  get isHeld(): boolean {
    return this.#hold?.isHeld ?? false;
  }

  /** True if the running code belongs to its work. */
  get isCaller(): boolean {
    return this.#tenure !== undefined && this.#context.crashGate.currentWork === this.#tenure;
  }

  get holder(): ReplicaIdentity | undefined {
    return this.#placement.holderOf(this.#options.name);
  }

  /** See `Placement.watchPresence`. */
  watchPresence(): () => boolean {
    return this.#placement.watchPresence();
  }

  /** The current data of each znode, or undefined if it does not exist. */
  read(paths: readonly string[], options: AppCallOptions): Promise<(Buffer | undefined)[]> {
    const { client, outages } = this.#context;
    const read = (signal: AbortSignal) =>
      retry(client, () => readAll(client, paths, signal), signal);
    return outages
      .cancelling(this.source, 'read', options, (given) =>
        withDeadline(client.runtime, given, read),
      )
      .catch(rethrowPaced);
  }

  /** Resolves when another replica can take over. Never rejects. */
  stop(): Promise<void> {
    if (this.#stopped !== undefined) return this.#stopped;
    const turn = Promise.all([this.#replaced?.stop(), this.#turn]);
    this.#stopped = turn.then(() => void (this.#state = 'stopped'));
    this.#placement.withdraw(this.#options.name);
    this.#stop.abort(new ClusterError('STOPPED', `${this.source} was stopped`));
    return this.#stopped;
  }

  /** The application closes. Work that does not stop keeps the lock until the session ends. */
  onClosing(): void {
    this.#closing.abort();
    this.#replaced?.onClosing();
  }

  #isOver(): boolean {
    return this.#stop.signal.aborted || this.#context.client.state === 'closed';
  }

  async #run(): Promise<void> {
    const { name, restartDelayMs, restartDelayMaxMs } = this.#options;
    let delayMs = restartDelayMs;
    const { startup } = this.#context;
    if (this.#replaced) await this.#replaced.ended;
    this.#replaced = undefined;
    if (!startup.isDone) await startup.beforeJobs(this.#stop.signal);
    while (!this.#isOver()) {
      this.#state = 'standby';
      this.#placement.offer(name);
      const { hasFailed, ranMs } = await this.#compete();
      if (ranMs > restartDelayMaxMs) delayMs = restartDelayMs;
      if (!hasFailed || this.#isOver()) continue;
      this.#state = 'backoff';
      this.#placement.withdraw(name);
      await pause(this.#context.client, this.#stop.signal, Math.min(delayMs, restartDelayMaxMs));
      delayMs *= 2;
    }
    this.#state = 'stopped';
  }

  /** Waits for the role and performs it once. Resolves only when the work has returned. */
  async #compete(): Promise<{ readonly hasFailed: boolean; readonly ranMs: number }> {
    let hold: Hold | undefined;
    try {
      hold = await this.#acquire();
    } catch (error) {
      if (!this.#isOver()) this.#context.reportError(error, this.source);
      return { hasFailed: true, ranMs: 0 };
    }
    if (hold === undefined) return { hasFailed: false, ranMs: 0 };
    const startedMs = realTime.nowMs();
    const stopping = new AbortController();
    const { name, wasIdle } = this.#options;
    const tenure = new Tenure({
      context: this.#context,
      placement: this.#placement,
      source: this.source,
      hold,
      name,
      wasIdle,
      client: this.#client,
    });
    // Deferred, so that `#turn` is set even if the work calls `stop` at once.
    const working = Promise.resolve().then(() => this.#work(hold, tenure, stopping));
    this.#turn = this.#keep(hold, tenure, stopping, working);
    await this.#turn;
    const hasFailed = (await working) === 'failed';
    return { hasFailed, ranMs: realTime.nowMs() - startedMs };
  }

  /** Waits until the plan names this replica, then for the lock. Undefined if the plan changes. */
  async #acquire(): Promise<Hold | undefined> {
    const isOurs = (): boolean => this.#placement.isOurs(this.#options.name);
    const alarm = new Alarm();
    const cancel = new AbortController();
    const removers = [
      this.#placement.onPlan(() => void (isOurs() && alarm.ring())),
      onceAborted(this.#stop.signal, () => cancel.abort()),
    ];
    try {
      while (!isOurs() && !cancel.signal.aborted) await alarm.wait(cancel.signal);
      removers.push(this.#placement.onPlan(() => (isOurs() ? this.#evict() : cancel.abort())));
      await untilAdmitted(this.#client, cancel.signal);
      return await this.#lock.acquire({ signal: cancel.signal });
    } catch (error) {
      if (cancel.signal.aborted) return undefined;
      throw error;
    } finally {
      for (const remove of removers) remove();
    }
  }

  /** Our own request for the lock causes a new plan. A failure only costs the session's timeout. */
  #evict(): void {
    for (const absentee of this.#placement.absenteesOf(this.#options.name)) {
      this.#options.evict?.(absentee).catch(() => undefined);
    }
  }

  async #work(
    hold: Hold,
    tenure: Tenure,
    stopping: AbortController,
  ): Promise<'returned' | 'failed'> {
    try {
      await tenure.begin(stopping.signal).catch((error: unknown) => {
        stopping.signal.throwIfAborted();
        throw error;
      });
      // A process that was frozen since it acquired the lock has not seen the signal yet.
      if (!hold.isHeld) hold.lose('the session may have expired');
      if (stopping.signal.aborted) return 'returned';
      this.#hold = hold;
      this.#state = 'running';
      await this.#context.crashGate.runAs(tenure, () => this.#options.work(hold, stopping.signal));
      return 'returned';
    } catch (error) {
      if (isStop(error, stopping.signal) || isStop(error, hold.signal)) return 'returned';
      this.#context.reportError(error, this.source);
      tenure.onFailed(error);
      stopping.abort(new ClusterError('STOPPED', `${this.source} has failed`, { cause: error }));
      return 'failed';
    }
  }

  /** Holds the lock until the work must stop and has returned, or the lock is lost. */
  async #keep(
    hold: Hold,
    tenure: Tenure,
    stopping: AbortController,
    working: Promise<unknown>,
  ): Promise<void> {
    const { name } = this.#options;
    this.#tenure = tenure;
    await this.#untilStopping(hold, stopping);
    this.#state = 'stopping';
    // A replica that cannot start the role again must not attract it.
    if (hold.signal.aborted) this.#placement.withdraw(name);
    const hasReturned = await this.#untilReturned(hold, working);
    this.#tenure = undefined;
    // The record comes first, or a successor could take a replica that has closed for a dead one.
    const isRecorded = await settlesWithin(tenure.end(), RELEASE_MS_MAX);
    if (!hasReturned && !hold.signal.aborted) return;
    await settlesWithin(hold.release(), isRecorded ? RELEASE_MS_MAX : 0);
  }

  /** False if the work is still running, although the hold is lost or the application closes. */
  async #untilReturned(hold: Hold, working: Promise<unknown>): Promise<boolean> {
    const { name, stopTimeoutMs } = this.#options;
    if (await settlesWithin(working, stopTimeoutMs)) return true;
    this.#placement.withdraw(name);
    const message =
      `${this.source} has not returned ${stopTimeoutMs} ms after it was asked to stop: ` +
      'stop when the signal aborts, or raise stopTimeoutMs';
    this.#context.reportError(new ClusterError('TIMED_OUT', message), this.source);
    const ended = AbortSignal.any([hold.signal, this.#closing.signal]);
    if (ended.aborted) return false;
    return new Promise((resolve) => {
      onceAborted(ended, () => resolve(false));
      void working.then(() => resolve(true));
    });
  }

  async #untilStopping(hold: Hold, stopping: AbortController): Promise<void> {
    const removers = [this.#stop.signal, hold.signal].map((signal) => {
      if (signal.aborted) stopping.abort(signal.reason);
      return onceAborted(signal, () => stopping.abort(signal.reason));
    });
    removers.push(this.#yieldOnRequest(stopping));
    if (!stopping.signal.aborted) {
      await new Promise<void>((resolve) => void onceAborted(stopping.signal, resolve));
    }
    for (const remove of removers) remove();
  }

  /** Stops the work once a less loaded replica has waited for the role for some time. */
  #yieldOnRequest(stopping: AbortController): () => void {
    let timer: NodeJS.Timeout | undefined;
    const onTime = (): void => {
      const isPinned = this.#tenure?.isSuspect === true || this.#options.isBusy?.() === true;
      if (isPinned) return void timer?.refresh();
      stopping.abort(new ClusterError('STOPPED', `${this.source} moves to another replica`));
    };
    const cancel = (): void => {
      realTime.clearTimeout(timer);
      timer = undefined;
    };
    const check = (): void => {
      if (!this.#placement.isRequested(this.#options.name)) return cancel();
      timer ??= realTime.setTimeout(onTime, REBALANCE_DELAY_MS);
    };
    const remove = this.#placement.onPlan(check);
    check();
    return () => {
      remove();
      cancel();
    };
  }
}

async function readAll(
  client: Client,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<(Buffer | undefined)[]> {
  const read = async (path: string): Promise<Buffer | undefined> => {
    try {
      return (await client.getData(path, { signal })).data;
    } catch (error) {
      if (isClientError(error, 'noNode')) return undefined;
      throw error;
    }
  };
  await client.sync('/', { signal });
  return Promise.all(paths.map(read));
}
