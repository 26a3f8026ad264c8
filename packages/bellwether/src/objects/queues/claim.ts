import { ClientError } from '@bellwether/client';
import { LazySignal } from '@bellwether/client/internal';
import type { Work } from '../crashes/host-process.ts';
import type { Held } from '../holds.ts';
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
  /** By the cluster's clock. */
  readonly startedMs: number;
  readonly record: (claim: Claim, ending: Ending) => Promise<Recorded>;
  /** Completes the item after the claim has ended. */
  readonly recordLate: (item: Item) => Promise<Recorded>;
}

/** This process's hold on one item. */
export class Claim implements Work {
  readonly parts: ClaimParts;
  /** Called once, when the cluster may give the item to another consumer soon. */
  onLoss: ((error: ClientError) => void) | undefined;
  readonly #stopping = new LazySignal();
  #isMarked = true;
  #ended: Promise<Recorded> | undefined;
  #completed: Promise<Recorded> | undefined;
  #isRunning = true;
  #isLost = false;
  #hasEndedWell = false;

  constructor(parts: ClaimParts) {
    this.parts = parts;
  }

  get path(): string {
    return this.parts.path;
  }

  /** True until its end is recorded. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  onRecorded(): void {
    this.#isRunning = false;
  }

  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Reads the clock. */
  get isHeld(): boolean {
    return this.#ended === undefined && this.#isMarked && this.parts.seat.hold.isHeld;
  }

  get validForMs(): number {
    return this.isHeld ? this.parts.seat.hold.validForMs : 0;
  }

  /** For a claim that is not held: undefined if it was until its work had ended. */
  get loss(): ClientError | undefined {
    return this.#hasEndedWell ? undefined : this.lostError('it is no longer held');
  }

  /** Set from the first call of `end`. */
  get ended(): Promise<Recorded> | undefined {
    return this.#ended;
  }

  abort(reason: Error): void {
    this.#stopping.abort(() => reason);
  }

  lose(why: string): void {
    if (this.#ended !== undefined || this.#isLost) return;
    this.#isLost = true;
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
    const isCut = typeof ending !== 'string' && ['lost', 'stopped'].includes(ending.reason);
    this.#hasEndedWell ||= !isCut && this.isHeld;
    this.#ended ??= this.parts.record(this, ending);
    return this.#ended;
  }

  /** Finished work counts even after another ending, unless another consumer has the item. */
  complete(): Promise<Recorded> {
    this.#completed ??=
      this.#ended?.then(() => this.parts.recordLate(this.parts.item)) ?? this.end('done');
    return this.#completed;
  }

  lostError(why: string, details: { readonly indeterminate?: boolean } = {}): ClientError {
    const { path } = this.parts;
    return new ClientError('lost', { ...details, path, message: `${path}: ${why}` });
  }
}

/** Asks the run's own `isHeld`, so that work whose write was refused does not count as finished. */
export class HeededClaim implements Held {
  /** For an item of `take`. */
  isGivenBack = false;
  readonly #claim: Claim;
  readonly #run: { readonly isHeld: boolean };

  constructor(claim: Claim, run: { readonly isHeld: boolean }) {
    this.#claim = claim;
    this.#run = run;
  }

  get isHeld(): boolean {
    return this.#run.isHeld;
  }

  get validForMs(): number {
    return this.#claim.validForMs;
  }

  get loss(): Error | undefined {
    return this.#claim.loss;
  }
}
