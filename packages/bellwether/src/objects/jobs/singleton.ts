import { NO_OPTIONS, withDefaults, type KnownOptions } from '@bellwether/basics';
import { checkOptions, checkWork, REMOVED_PATIENT } from '../arguments.ts';
import type { ReplicaIdentity } from '../context.ts';
import type { AppCallOptions } from '../outages.ts';
import { roleFigures, roleRecordPath } from './job-figures.ts';
import type { Role, RoleState } from './role.ts';
import type { Roles } from './roles.ts';

/** What a singleton's function receives each time it starts. */
export interface SingletonContext {
  /** Aborts when the function must stop: on `stop`, on close, or before the session may expire. */
  readonly signal: AbortSignal;
  /** Higher than that of every earlier start. Let the protected resource refuse lower tokens. */
  readonly fencingToken: number;
  /**
   * True if no other replica can be running the singleton at this moment. Each access reads the
   * clock, so it is right even in a process that was frozen and has not seen the signal yet.
   */
  readonly isHeld: boolean;
}

/**
 * A singleton's work. If it throws, it starts again after a delay, possibly on another replica. If
 * it returns, the singleton stays on this replica and is not started again until it moves. So it
 * may also start timers or listeners, return, and end them when the signal aborts.
 */
export type SingletonFunction = (context: SingletonContext) => unknown;

/** The options of `app.singleton`. */
export interface SingletonOptions {
  /** The wait after an error. It doubles with each further error. Default: 250. */
  readonly restartDelayMs?: number | undefined;
  /** The longest wait. A run that lasts longer than this resets the wait. Default: 30,000. */
  readonly restartDelayMaxMs?: number | undefined;
  /**
   * A function that has not returned this long after its signal aborted is reported, and no longer
   * delays `app.close()`. It keeps the singleton until that has finished. Default: 5,000.
   */
  readonly stopTimeoutMs?: number | undefined;
}
const OPTIONS: KnownOptions<SingletonOptions> = {
  restartDelayMs: 'positive',
  restartDelayMaxMs: 'positive',
  stopTimeoutMs: 'positive',
};
export const SINGLETON_DEFAULTS = {
  restartDelayMs: 250,
  restartDelayMaxMs: 30_000,
  stopTimeoutMs: 5_000,
};

/** The state of a singleton in the cluster. */
export interface SingletonStatus {
  /** The replica that runs it or holds it back, as far as this replica knows. */
  readonly runsOn: ReplicaIdentity | undefined;
  /** True while it waits because it is blamed for a crash. */
  readonly isHeldBack: boolean;
  /** The evidence, and what it waits for. */
  readonly heldBackReason: string | undefined;
  /** Its latest error or crash, with the name of its replica. */
  readonly lastFailure:
    { readonly at: Date; readonly message: string; readonly replica: string } | undefined;
}

/**
 * A function that runs on one replica at a time, from `app.singleton`.
 *
 * @example
 * ```ts
 * import { setTimeout as sleep } from 'node:timers/promises';
 * import { joinCluster } from 'bellwether';
 *
 * const app = await joinCluster();
 * app.singleton('poller', async ({ signal }) => {
 *   while (!signal.aborted) {
 *     console.log('polling');
 *     await sleep(1000);
 *   }
 * });
 * ```
 */
export class Singleton {
  readonly name: string;
  readonly #roles: Roles;
  readonly #role: Role;

  /** @internal Use `app.singleton`. */
  constructor(roles: Roles, name: string, work: SingletonFunction, options: SingletonOptions) {
    checkWork(work, `singleton "${name}"`);
    checkOptions(options, OPTIONS, `singleton "${name}"`, REMOVED_PATIENT);
    this.name = name;
    this.#roles = roles;
    this.#role = roles.add({
      ...withDefaults(SINGLETON_DEFAULTS, options),
      name,
      client: roles.context.patience.forLocks,
      work(hold, signal) {
        const context = {
          signal,
          fencingToken: hold.fencingToken,
          get isHeld() {
            return hold.isHeld;
          },
        };
        return roles.context.holds.inJob(hold, () => work(context));
      },
    });
  }

  /** What it is doing on this replica. */
  get state(): RoleState {
    return this.#role.state;
  }

  /** The replica that runs it, as far as this replica knows. For display, not for exclusion. */
  get runsOn(): ReplicaIdentity | undefined {
    return this.#role.holder;
  }

  /** True if this replica has it, and no other can have it at this moment. */
  get isHeld(): boolean {
    return this.#role.isHeld;
  }

  /** Reads its state from the cluster. */
  async status(options: AppCallOptions = NO_OPTIONS): Promise<SingletonStatus> {
    const [record] = await this.#role.read([roleRecordPath(this.#role.path)], options);
    const { heldSinceMs, heldBackReason, lastFailure: failure } = roleFigures(record);
    return {
      runsOn: this.runsOn,
      isHeldBack: heldSinceMs !== undefined,
      heldBackReason,
      lastFailure: failure && {
        at: new Date(failure.atMs),
        message: failure.message,
        replica: failure.replica,
      },
    };
  }

  /**
   * Stops it on this replica for good. Resolves when another replica can take over, or at once if
   * its own function calls this.
   */
  stop(): Promise<void> {
    return this.#roles.stop(this.#role);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
