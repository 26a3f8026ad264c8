import { ClientError } from '@bellwether/client';
import { LazySignal } from '@bellwether/client/internal';
import type { Failure, Item } from './fates.ts';
import type { RetryPolicy } from './options.ts';
import type { Seat } from './seat.ts';

/** `unused`: the item never reached a function, so this is not an attempt. */
export type Ending = 'done' | 'unused' | Failure;

/** Whether the cluster has recorded an ending. `unknown`: the session ended without a reply. */
export type Recorded = 'yes' | 'no' | 'unknown';

export interface ClaimParts {
  readonly item: Item;
  readonly seat: Seat;
  readonly slot: string | undefined;
  readonly policy: RetryPolicy;
  readonly fencingToken: number;
  /** The path of the item's marker. */
  readonly path: string;
  readonly record: (claim: Claim, ending: Ending) => Promise<Recorded>;
}

/** This process's hold on one item. */
export class Claim {
  readonly parts: ClaimParts;
  /** Called once, when the cluster may give the item to another consumer soon. */
  onLoss: ((error: ClientError) => void) | undefined;
  readonly #stopping = new LazySignal();
  #isMarked = true;
  #ended: Promise<Recorded> | undefined;

  constructor(parts: ClaimParts) {
    this.parts = parts;
  }

  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Reads the clock. */
  get isHeld(): boolean {
    return this.#ended === undefined && this.#isMarked && this.parts.seat.hold.isHeld;
  }

  /** Set from the first call of `end`. */
  get ended(): Promise<Recorded> | undefined {
    return this.#ended;
  }

  abort(reason: Error): void {
    this.#stopping.abort(() => reason);
  }

  lose(why: string): void {
    if (this.#ended !== undefined || this.#stopping.isAborted) return;
    const error = this.lostError(why);
    this.onLoss?.(error);
    this.abort(error);
  }

  onMarkerDeleted(): void {
    this.#isMarked = false;
    this.lose('its marker was deleted');
  }

  /** Only the first ending counts. Never rejects. */
  end(ending: Ending): Promise<Recorded> {
    this.#ended ??= this.parts.record(this, ending);
    return this.#ended;
  }

  lostError(why: string, details: { readonly indeterminate?: boolean } = {}): ClientError {
    const { path } = this.parts;
    return new ClientError('lost', { ...details, path, message: `${path}: ${why}` });
  }
}
