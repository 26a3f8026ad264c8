import { kindOf, NO_OPTIONS, type CallOptions } from '@bellwether/basics';
import { ClientError, isClientError, parentOf } from '@bellwether/client';
import { CREATE_PARENT, Hold, withDeadline, workWith } from '@bellwether/client/internal';
import { Lock, type LockOptions, Semaphore } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { checkOptions, checkWork, REMOVED_PATIENT } from '../arguments.ts';
import type { JobContext } from '../context.ts';
import type { Held } from '../holds.ts';
import { objectPath } from '../object-path.ts';
import type { AppCallOptions } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';
import type { Activity } from './activity.ts';
import { LockParents, type Parents } from './parents.ts';
import { SELF_WAIT_MS, type SelfWaitWatch } from './self-waits.ts';

/**
 * A fair lock or semaphore that all replicas share. It is not reentrant: calls in one process wait
 * for each other like calls in different ones. A name that is no longer used stores nothing.
 */
export interface AppLock {
  /**
   * Runs `work` while holding it, and always releases it. `work` must stop when the hold's signal
   * aborts. Rejects with `lost` if the hold was lost before `work` ended, and so do its further
   * writes to the application's databases, maps, counters and queues. The options limit only
   * the wait. If nested calls without a timeout wait for each other, one rejects with DEADLOCK.
   */
  use<T>(work: (hold: Hold) => Promise<T> | T, options?: AppCallOptions): Promise<T>;
  /** Waits for a hold, which the caller must release. Until then, it covers the caller's writes. */
  acquire(options?: AppCallOptions): Promise<Hold>;
  /** Resolves with undefined instead of waiting for another holder. */
  tryAcquire(options?: AppCallOptions): Promise<Hold | undefined>;
}

/** Returns the context whose client holds locks. It refuses any option. */
export function lockContextOf(context: JobContext, options: unknown, source: string): JobContext {
  if (typeof options === 'object') checkOptions(options, {}, source, REMOVED_PATIENT);
  const client = context.patience.forLocks;
  return client === context.client ? context : { ...context, client };
}

export function openLock(context: JobContext, activity: Activity, name: string): AppLock {
  const path = objectPath(context, 'lock', name);
  const recipe = (options: LockOptions) => new Lock(context.client, path, options);
  const watch = activity.selfWaits.watchOf(path, () =>
    context.warn?.(
      `lock ${JSON.stringify(name)}: a call has waited ${SELF_WAIT_MS / 1_000} s for a holder in this process. ` +
        'Locks are not reentrant, so a function that takes its own lock again waits for ever',
    ),
  );
  return new TransientLock(context, activity, recipe, [path], 1, watch);
}

export function openSemaphore(
  context: JobContext,
  activity: Activity,
  name: string,
  leases: number,
): AppLock {
  const path = objectPath(context, 'semaphore', name);
  if (!Number.isSafeInteger(leases) || leases < 1) {
    const found = typeof leases === 'number' ? leases : kindOf(leases);
    const message = `semaphore "${name}": leases is ${found}: it must be an integer above 0`;
    throw new ClusterError('BAD_OPTIONS', message);
  }
  const recipe = (options: LockOptions) => new Semaphore(context.client, path, leases, options);
  return new TransientLock(
    context,
    activity,
    recipe,
    [path, `${path}/locks`, `${path}/leases`],
    leases,
  );
}

/** A recipe whose parent znodes exist only while its name is in use. */
class TransientLock implements AppLock {
  readonly #context: JobContext;
  readonly #activity: Activity;
  readonly #recipe: Lock | Semaphore;
  readonly #parents: Parents;
  readonly #leases: number;
  readonly #keeper: LockParents;
  readonly #watch: SelfWaitWatch | undefined;
  /** The holds of `acquire` and `tryAcquire`. */
  readonly #acquired = new WeakSet<Hold>();
  /** Why the servers have refused the latest attempt to create the parents. */
  #refusal: unknown;

  constructor(
    context: JobContext,
    activity: Activity,
    recipe: (options: LockOptions) => Lock | Semaphore,
    parents: Parents,
    leases: number,
    watch?: SelfWaitWatch,
  ) {
    const options = { id: context.replica.name, [CREATE_PARENT]: this.#onParentMissing };
    this.#context = context;
    this.#activity = activity;
    this.#recipe = recipe(options);
    this.#keeper = LockParents.of(context);
    this.#parents = parents;
    this.#leases = leases;
    this.#watch = watch;
  }

  async use<T>(
    work: (hold: Hold) => Promise<T> | T,
    options: AppCallOptions = NO_OPTIONS,
  ): Promise<T> {
    checkWork(work, 'use()');
    const end = this.#activity.begin();
    try {
      const hold = await this.#wait(options, this.#acquire);
      return await workWith(hold, () => this.#context.holds.inLock(this.#parents[0], hold, work));
    } catch (error) {
      return rethrowPaced(error);
    } finally {
      end();
    }
  }

  acquire(options: AppCallOptions = NO_OPTIONS): Promise<Hold> {
    return this.#withoutFunction(this.#wait(options, this.#acquire));
  }

  tryAcquire(options: AppCallOptions = NO_OPTIONS): Promise<Hold | undefined> {
    return this.#withoutFunction(this.#wait(options, (given) => this.#recipe.tryAcquire(given)));
  }

  readonly #acquire = (options: CallOptions): Promise<Hold> =>
    this.#activity.deadlocks.watch(
      { wants: this.#parents[0], leases: this.#leases },
      options,
      (it) => this.#recipe.acquire(it),
    );

  /** Unlike `use`, `release` does not reject after a loss, so the holder may never learn of it. */
  #withoutFunction<Taken extends Hold | undefined>(taking: Promise<Taken>): Promise<Taken> {
    const cover = this.#context.holds.continueIn(this.#parents[0]);
    return taking.then((hold) => {
      if (hold === undefined) return hold;
      this.#acquired.add(hold);
      cover(new AcquiredHold(hold));
      return hold;
    }, rethrowPaced);
  }

  #reportLoss(hold: Hold): void {
    if (!this.#acquired.has(hold) || this.#activity.isClosed) return;
    const { loss } = hold;
    if (loss === undefined || Hold.isNoticed(hold)) return;
    this.#context.warn?.(
      `${loss.message}. The lock was lost before its release, and nothing watches its signal, ` +
        `so the work may overlap with the next holder's`,
    );
  }

  #wait<Taken extends Hold | undefined>(
    options: AppCallOptions,
    take: (options: CallOptions) => Promise<Taken>,
  ): Promise<Taken> {
    return this.#context.outages.cancelling(this.#parents[0], 'read', options, (given) =>
      this.#take(() => take(given), given),
    );
  }

  async #take<Taken extends Hold | undefined>(
    take: () => Promise<Taken>,
    options: CallOptions,
  ): Promise<Taken> {
    const { client, patience } = this.#context;
    if (this.#activity.isClosed) throw new ClientError('closed');
    if (!this.#keeper.isLikelyThere(this.#parents)) this.#createParents();
    let hold: Taken | undefined;
    const endWait = this.#watch?.onWait();
    try {
      hold = await take();
      if (hold && client === patience.opened)
        await withDeadline(client.runtime, options, (signal) => patience.catchUp(signal));
      return hold;
    } catch (error) {
      hold?.release().catch(() => undefined);
      throw error;
    } finally {
      endWait?.();
      if (hold === undefined) void this.#keeper.delete(this.#parents);
      else this.#track(hold);
    }
  }

  #track(hold: Hold): void {
    const end = this.#activity.begin(() => Hold.askToStop(hold, 'the application is closing'));
    const endHold = this.#watch?.onHold();
    Hold.onReleased(hold, () => {
      this.#reportLoss(hold);
      endHold?.();
      this.#keeper.onReleased(this.#parents);
      end();
    });
  }

  #createParents(): void {
    this.#refusal = undefined;
    this.#keeper.create(this.#parents, (error) => (this.#refusal ??= error));
  }

  /** The recipe itself would create a persistent parent, which a crash leaves behind. */
  readonly #onParentMissing = async (path: string): Promise<void> => {
    const { client } = this.#context;
    if (isClientError(this.#refusal, 'noNode')) await client.ensurePath(parentOf(this.#parents[0]));
    // Either the servers have no containers, or this rejects with their reason.
    else if (this.#refusal !== undefined) return client.ensurePath(path);
    this.#keeper.onMissing();
    this.#createParents();
  };
}

class AcquiredHold implements Held {
  readonly #hold: Hold;

  constructor(hold: Hold) {
    this.#hold = hold;
  }

  get isHeld(): boolean {
    return this.#hold.isHeld;
  }

  get validForMs(): number {
    return this.#hold.validForMs;
  }

  get loss(): Error | undefined {
    return this.#hold.loss;
  }

  get isGivenBack(): boolean {
    return Hold.isGivenBack(this.#hold);
  }
}
