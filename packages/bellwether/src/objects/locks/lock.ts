import { kindOf, NO_OPTIONS, type CallOptions } from '@bellwether/basics';
import { ClientError } from '@bellwether/client';
import { Hold, withDeadline, workWith } from '@bellwether/client/internal';
import { Lock, Semaphore } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { checkFunction, checkOptions } from '../arguments.ts';
import type { JobContext } from '../context.ts';
import { objectPath } from '../object-path.ts';
import type { AppCallOptions } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';
import type { Activity } from './activity.ts';

/**
 * A fair lock or semaphore that all replicas share. It is not reentrant: calls in one process wait
 * for each other like calls in different ones. It stores nothing while it is not in use.
 */
export interface AppLock {
  /**
   * Runs `work` while holding it, and always releases it. `work` must stop when the hold's signal
   * aborts. Rejects with `lost` if the hold was lost before `work` ended. The options limit only
   * the wait.
   */
  use<T>(work: (hold: Hold) => Promise<T> | T, options?: AppCallOptions): Promise<T>;
  /** Waits for a hold, which the caller must release. */
  acquire(options?: AppCallOptions): Promise<Hold>;
  /** Resolves with undefined instead of waiting for another holder. */
  tryAcquire(options?: AppCallOptions): Promise<Hold | undefined>;
}

/** The options of `app.lock` and `app.semaphore`. */
export interface AppLockOptions {
  /**
   * A hold outlasts 20 s of a blocked event loop or a network outage. In return, it passes on up to
   * `patienceMs` after its process was killed, instead of a second. Default: false.
   */
  readonly patient?: boolean | undefined;
}

/** Returns the context whose client these options ask for. */
export function lockContextOf(
  context: JobContext,
  options: AppLockOptions,
  source: string,
): JobContext {
  checkOptions(options, { patient: 'flag' }, source);
  return options.patient ? { ...context, client: context.patience.client } : context;
}

export function openLock(context: JobContext, activity: Activity, name: string): AppLock {
  const path = objectPath(context, 'lock', name);
  const recipe = new Lock(context.client, path, { id: context.replica.name });
  return new TransientLock(context, activity, recipe, [path]);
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
  const recipe = new Semaphore(context.client, path, leases, { id: context.replica.name });
  return new TransientLock(context, activity, recipe, [path, `${path}/locks`, `${path}/leases`]);
}

/**
 * Deletes a recipe's parent znodes after each use; the servers refuse that while it has other
 * contenders. They are containers, so the servers delete them if their last user crashes.
 */
class TransientLock implements AppLock {
  readonly #context: JobContext;
  readonly #activity: Activity;
  readonly #recipe: Lock | Semaphore;
  readonly #parents: readonly string[];

  /** @param parents topmost first */
  constructor(
    context: JobContext,
    activity: Activity,
    recipe: Lock | Semaphore,
    parents: readonly string[],
  ) {
    this.#context = context;
    this.#activity = activity;
    this.#recipe = recipe;
    this.#parents = parents;
  }

  async use<T>(
    work: (hold: Hold) => Promise<T> | T,
    options: AppCallOptions = NO_OPTIONS,
  ): Promise<T> {
    checkFunction(work, 'use()');
    const taking = this.#wait(options, (given) => this.#recipe.acquire(given));
    return this.#activity.track(taking.then((hold) => workWith(hold, work))).catch(rethrowPaced);
  }

  acquire(options: AppCallOptions = NO_OPTIONS): Promise<Hold> {
    return this.#wait(options, (given) => this.#recipe.acquire(given)).catch(rethrowPaced);
  }

  tryAcquire(options: AppCallOptions = NO_OPTIONS): Promise<Hold | undefined> {
    return this.#wait(options, (given) => this.#recipe.tryAcquire(given)).catch(rethrowPaced);
  }

  #wait<Taken extends Hold | undefined>(
    options: AppCallOptions,
    take: (options: CallOptions) => Promise<Taken>,
  ): Promise<Taken> {
    return this.#context.outages.cancelling(this.#parents[0]!, 'read', options, (given) =>
      this.#take(() => take(given), given),
    );
  }

  async #take<Taken extends Hold | undefined>(
    take: () => Promise<Taken>,
    options: CallOptions,
  ): Promise<Taken> {
    const { client, patience } = this.#context;
    if (this.#activity.isClosed) throw new ClientError('closed');
    // Pipelined before the recipe's requests. If one fails, the recipe creates the parent itself.
    for (const path of this.#parents) client.create(path, '', { kind: 'container' }).catch(ignore);
    let hold: Taken | undefined;
    try {
      hold = await take();
      if (hold && client === patience.opened)
        await withDeadline(client.runtime, options, (signal) => patience.catchUp(signal));
      return hold;
    } catch (error) {
      hold?.release().catch(ignore);
      throw error;
    } finally {
      if (hold === undefined) this.#deleteParents();
      else this.#track(hold);
    }
  }

  #track(hold: Hold): void {
    const released = untilReleased(hold).then(() => this.#deleteParents());
    void this.#activity.track(released, () => Hold.askToStop(hold, 'the application is closing'));
  }

  #deleteParents(): void {
    for (const path of this.#parents.toReversed()) this.#context.client.delete(path).catch(ignore);
  }
}

function untilReleased(hold: Hold): Promise<void> {
  return new Promise((resolve) => Hold.onReleased(hold, resolve));
}

function ignore(): void {}
