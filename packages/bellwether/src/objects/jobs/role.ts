import { onceAborted, realTime } from '@bellwether/basics';
import { Alarm, isStop, pause } from '@bellwether/client/internal';
import { Lock, type Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import type { JobContext, ReplicaIdentity } from '../context.ts';
import { REBALANCE_DELAY_MS, RELEASE_MS_MAX } from '../limits.ts';
import { objectPath } from '../object-path.ts';
import { settlesWithin } from '../within.ts';
import type { Placement, RoleKind } from './placement.ts';
import type { ReadActivity } from './role-record.ts';
import { Tenure } from './tenure.ts';

/**
 * What a singleton is doing on this replica.
 *
 * - `standby`: it runs elsewhere, or is about to start.
 * - `running`: it runs here.
 * - `stopping`: its signal has aborted, and its function has not returned yet.
 * - `backoff`: it has failed here, and this replica waits before it competes again. Or it is
 *   held back here, because it may have crashed its previous replica.
 * - `stopped`: `stop` or `app.close` has ended it on this replica.
 */
export type RoleState = 'standby' | 'running' | 'stopping' | 'backoff' | 'stopped';

export interface RoleOptions {
  readonly kind: RoleKind;
  readonly name: string;
  readonly restartDelayMs: number;
  readonly restartDelayMaxMs: number;
  /** Time for which the lock is kept after `stopping` has aborted, while `work` continues. */
  readonly stopTimeoutMs: number;
  /** Runs while this replica has the role. The role is kept until `stopping` aborts. */
  work(hold: Hold, stopping: AbortSignal): unknown;
  /** True while the role must not be moved only to even the load. */
  isBusy?(): boolean;
  /** What the work was doing when its previous replica died. Default: `active`. */
  readonly readActivity?: ReadActivity;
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
  readonly #options: RoleOptions;
  readonly #lock: Lock;
  readonly #stop = new AbortController();
  #state: RoleState = 'standby';
  #hold: Hold | undefined;
  #tenure: Tenure | undefined;
  /** Identifies the crash after which this replica has left the role to another. */
  #passedMs: number | undefined;
  /** Resolves when the latest turn has released the lock. */
  #turn: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | undefined;

  constructor(context: JobContext, placement: Placement, options: RoleOptions) {
    const { id, name } = context.replica;
    this.path = objectPath(context, options.kind, options.name);
    this.source = `${options.kind} "${options.name}"`;
    this.#context = context;
    this.#placement = placement;
    this.#options = options;
    this.#lock = new Lock(context.client, this.path, { id: JSON.stringify({ id, name }) });
    this.ended = this.#run();
  }

  get state(): RoleState {
    const isHeldBack = this.#state === 'standby' && this.#tenure?.heldSinceMs !== undefined;
    return isHeldBack ? 'backoff' : this.#state;
  }

  get isHeld(): boolean {
    return this.#hold?.isHeld ?? false;
  }

  get holder(): ReplicaIdentity | undefined {
    return this.#placement.holderOf(this.#options.name);
  }

  /** Resolves when another replica can take over. Never rejects. */
  stop(): Promise<void> {
    if (this.#stopped !== undefined) return this.#stopped;
    this.#stopped = this.#turn.then(() => void (this.#state = 'stopped'));
    this.#placement.withdraw(this.#options.name);
    this.#stop.abort(new ClusterError('STOPPED', `${this.source} was stopped`));
    return this.#stopped;
  }

  #isOver(): boolean {
    return this.#stop.signal.aborted || this.#context.client.state === 'closed';
  }

  async #run(): Promise<void> {
    const { name, restartDelayMs, restartDelayMaxMs } = this.#options;
    let delayMs = restartDelayMs;
    const { startup } = this.#context;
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
    const { name, readActivity } = this.#options;
    const tenure = new Tenure({
      context: this.#context,
      placement: this.#placement,
      source: this.source,
      hold,
      name,
      readActivity,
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
      this.#placement.onPlan(alarm.ring),
      onceAborted(this.#stop.signal, () => cancel.abort()),
    ];
    try {
      while (!isOurs() && !cancel.signal.aborted) await alarm.wait(cancel.signal);
      removers.push(this.#placement.onPlan(() => void (isOurs() || cancel.abort())));
      return await this.#lock.acquire({ signal: cancel.signal });
    } catch (error) {
      if (cancel.signal.aborted) return undefined;
      throw error;
    } finally {
      for (const remove of removers) remove();
    }
  }

  /** Returns false if another replica should run it, so that two suspects can be told apart. */
  async #begin(tenure: Tenure, signal: AbortSignal): Promise<boolean> {
    try {
      await tenure.untilAdmitted(signal);
      const { heldSinceMs } = tenure;
      const mayPass = heldSinceMs !== undefined && heldSinceMs !== this.#passedMs;
      const hasOthers = this.#placement.candidatesOf(this.#options.name).length > 1;
      if (mayPass && hasOthers && this.#context.crashGate.roles.hasSuspect) {
        this.#passedMs = heldSinceMs;
        return false;
      }
      await tenure.begin(signal);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      throw error;
    }
  }

  async #work(
    hold: Hold,
    tenure: Tenure,
    stopping: AbortController,
  ): Promise<'returned' | 'failed'> {
    try {
      if (!(await this.#begin(tenure, stopping.signal))) {
        stopping.abort();
        return 'failed';
      }
      // A process that was frozen since it acquired the lock has not seen the signal yet.
      if (!hold.isHeld) hold.lose('the session may have expired');
      if (stopping.signal.aborted) return 'returned';
      this.#hold = hold;
      this.#state = 'running';
      await this.#options.work(hold, stopping.signal);
      return 'returned';
    } catch (error) {
      if (isStop(error, stopping.signal) || isStop(error, hold.signal)) return 'returned';
      this.#context.reportError(error, this.source);
      tenure.onFailed(error);
      stopping.abort(new ClusterError('STOPPED', `${this.source} has failed`, { cause: error }));
      return 'failed';
    }
  }

  /** Holds the lock until the work must stop and has stopped, or its time to stop has run out. */
  async #keep(
    hold: Hold,
    tenure: Tenure,
    stopping: AbortController,
    working: Promise<unknown>,
  ): Promise<void> {
    const { name, stopTimeoutMs } = this.#options;
    this.#tenure = tenure;
    await this.#untilStopping(hold, stopping);
    this.#state = 'stopping';
    // A replica that cannot start the role again must not attract it.
    if (hold.signal.aborted) this.#placement.withdraw(name);
    if (!(await settlesWithin(working, stopTimeoutMs))) {
      this.#placement.withdraw(name);
      const message =
        `${this.source} has not returned ${stopTimeoutMs} ms after it was asked to stop, and ` +
        'may now start on another replica: stop when the signal aborts, or raise stopTimeoutMs';
      this.#context.reportError(new ClusterError('TIMED_OUT', message), this.source);
    }
    this.#tenure = undefined;
    // The record comes first, or a successor could take a replica that has closed for a dead one.
    const isRecorded = await settlesWithin(tenure.end(), RELEASE_MS_MAX);
    await settlesWithin(hold.release(), isRecorded ? RELEASE_MS_MAX : 0);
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
