import { type CallOptions, NO_OPTIONS } from '@bellwether/basics';
import { type Client, ClientError, isClientError } from '@bellwether/client';
import { QueueItem, withDeadline } from '@bellwether/client/internal';
import type { Claim, Ending, Recorded } from './claim.ts';

/** An item that one consumer holds until it calls `complete` or `release`. */
export interface AppQueueItem<T> extends QueueItem {
  /** The value that was put. Throws if another program stored something other than JSON. */
  readonly value: T;
}

/** Presents a claim as an item of the client's recipe. */
export class TakenItem<T> extends QueueItem implements AppQueueItem<T> {
  declare readonly value: T;
  readonly #client: Client;
  readonly #claim: Claim;
  /** Set if the consumer decided while it held the item. */
  #decision: Ending | undefined;

  constructor(client: Client, claim: Claim) {
    const { item, path, seat } = claim.parts;
    super(client, path, item.data, seat.hold);
    this.#client = client;
    this.#claim = claim;
    // Parsed on first use, so that a consumer can still complete an item that is not JSON.
    let value: T | undefined;
    const get = (): T => (value ??= JSON.parse(item.data.toString()) as T);
    Object.defineProperty(this, 'value', { get, enumerable: true });
  }

  override get signal(): AbortSignal {
    return this.#claim.signal;
  }

  override get isHeld(): boolean {
    return this.#claim.isHeld;
  }

  override get fencingToken(): number {
    return this.#claim.parts.fencingToken;
  }

  override get loss(): ClientError | undefined {
    if (this.#decision !== undefined || this.isHeld) return undefined;
    return this.#claim.lostError('the session may have expired');
  }

  override async complete(options: CallOptions = NO_OPTIONS): Promise<void> {
    let isSent = false;
    const recorded = await withDeadline(this.#client.runtime, options, async () => {
      // A call that has timed out may be repeated.
      isSent = this.isHeld || this.#decision === 'done';
      return isSent ? this.end('done') : 'no';
    }).catch((error: unknown) => {
      if (!isSent || !isClientError(error)) throw error;
      const { code, message, cause } = error;
      throw new ClientError(code, { message, cause, indeterminate: true });
    });
    if (recorded === 'yes') return;
    throw this.#claim.lostError('it is no longer held', { indeterminate: recorded === 'unknown' });
  }

  override async release(options: CallOptions = NO_OPTIONS): Promise<void> {
    const ended = this.end({ reason: 'released', error: 'its consumer released it' });
    await (options === NO_OPTIONS
      ? ended
      : withDeadline(this.#client.runtime, options, () => ended));
  }

  /** Only the first call has an effect. */
  end(ending: Ending): Promise<Recorded> {
    const claim = this.#claim;
    if (claim.ended !== undefined) return claim.ended;
    const { loss } = this;
    if (loss === undefined) this.#decision = ending;
    const ended = claim.end(loss === undefined ? ending : { reason: 'lost', error: loss });
    claim.abort(loss ?? claim.lostError(ending === 'done' ? 'it is done' : 'it was released'));
    return ended;
  }
}
