import { type CallOptions, NO_OPTIONS } from '@bellwether/basics';
import { type Client, ClientError, isClientError } from '@bellwether/client';
import { QueueItem, withDeadline, workWith } from '@bellwether/client/internal';
import type { JobContext } from '../context.ts';
import { Heed } from '../heed.ts';
import { type Activity, untilGivenUp } from '../locks/activity.ts';
import { type Claim, HeededClaim, type Recorded } from './claim.ts';
import type { Failure } from './fates.ts';

const RELEASED: Failure = { reason: 'released', error: 'its consumer released it' };

/** An item that one consumer holds until it calls `complete` or `release`. */
export interface AppQueueItem<T> extends QueueItem {
  /** The value that was put. Throws if another program stored something other than JSON. */
  readonly value: T;
}

/** Presents a claim as an item of the client's recipe. */
export class TakenItem<T> extends QueueItem implements AppQueueItem<T> {
  declare readonly value: T;
  /** @internal Covers the caller of `take`. */
  declare readonly held: HeededClaim;
  readonly #client: Client;
  readonly #claim: Claim;
  readonly #heed = new Heed();
  /** True if the consumer decided while it held the item, or its completion was recorded. */
  #isDecided = false;
  #isReleased = false;
  #isStopped = false;

  constructor(client: Client, claim: Claim, activity: Activity) {
    const { item, path, seat } = claim.parts;
    super(client, path, item.data, seat.hold);
    this.#client = client;
    this.#claim = claim;
    // Parsed on first use, so that a consumer can still complete an item that is not JSON.
    let value: T | undefined;
    const get = (): T => (value ??= JSON.parse(item.data.toString()) as T);
    Object.defineProperty(this, 'held', { value: new HeededClaim(claim, this) });
    Object.defineProperty(this, 'value', { get, enumerable: true });
    const held = {
      signal: claim.signal,
      get isHeld() {
        return claim.isHeld;
      },
      release: async () => void (await this.#fail(RELEASED)),
    };
    void activity.track(untilGivenUp(client, held), () => {
      this.#isStopped = true;
      claim.lose('the application is closing');
    });
  }

  override get signal(): AbortSignal {
    return this.#heed.signal(this.#claim.signal);
  }

  override get isHeld(): boolean {
    return this.#heed.isHeld(this.#claim.isHeld);
  }

  override get fencingToken(): number {
    return this.#claim.parts.fencingToken;
  }

  override get loss(): ClientError | undefined {
    if (this.#isDecided || this.isHeld) return undefined;
    return this.#claim.lostError('the session may have expired');
  }

  /** Succeeds even after a loss, unless the work has heard of it or another consumer has the item. */
  override async complete(options: CallOptions = NO_OPTIONS): Promise<void> {
    const claim = this.#claim;
    let isSent = false;
    this.held.isGivenBack = true;
    const recorded = await withDeadline(this.#client.runtime, options, async () => {
      // A call that has timed out may be repeated.
      isSent = !this.#isReleased && (this.#isDecided || claim.isHeld || !this.#heed.mayHaveQuit);
      if (!isSent) return 'no';
      this.#isDecided ||= claim.isHeld;
      const completed = claim.complete();
      claim.abort(claim.lostError('it is done'));
      return completed;
    }).catch((error: unknown) => {
      if (!isSent || !isClientError(error)) throw error;
      const { code, message, cause } = error;
      throw new ClientError(code, { message, cause, indeterminate: true });
    });
    if (recorded === 'yes') return void (this.#isDecided = true);
    throw claim.lostError('it is no longer held', { indeterminate: recorded === 'unknown' });
  }

  override async release(options: CallOptions = NO_OPTIONS): Promise<void> {
    this.#isReleased ||= !this.#isDecided;
    this.held.isGivenBack = true;
    const ended = this.#fail(RELEASED);
    await (options === NO_OPTIONS
      ? ended
      : withDeadline(this.#client.runtime, options, () => ended));
  }

  /** @internal Completes the item if `work` returns, and releases it otherwise. */
  use<Result>(
    { crashGate, holds }: JobContext,
    work: (item: AppQueueItem<T>) => Promise<Result> | Result,
  ): Promise<Result> {
    return workWith(this, async () => {
      try {
        const held = new HeededClaim(this.#claim, this);
        const result = await crashGate.runAs(this.#claim, () =>
          holds.inJob(held, () => work(this)),
        );
        if (this.#isDecided) return result;
        if (this.#heed.mayHaveQuit) throw this.loss ?? (this.signal.reason as Error);
        await this.complete();
        return result;
      } catch (error) {
        void this.#fail({ reason: 'error', error });
        throw error;
      }
    });
  }

  /** Only the first call has an effect. */
  #fail(failure: Failure): Promise<Recorded> {
    const claim = this.#claim;
    if (claim.ended !== undefined) return claim.ended;
    this.#isDecided = claim.isHeld;
    const error = claim.lostError(
      this.#isDecided ? 'it was released' : 'the session may have expired',
    );
    const own = this.#isStopped ? ({ ...failure, reason: 'stopped' } as const) : failure;
    const ended = claim.end(this.#isDecided ? own : { reason: 'lost', error });
    claim.abort(error);
    return ended;
  }
}
