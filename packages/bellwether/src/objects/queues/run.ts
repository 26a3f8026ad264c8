import { clearTimer, setTimer, type Timer } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { Heed } from '../heed.ts';
import { QUEUE_LIMITS } from './limits.ts';
import type { Holds } from '../holds.ts';
import { type Claim, HeededClaim } from './claim.ts';
import { attemptsUsed, type Failure } from './fates.ts';
import type { WorkSettings } from './options.ts';

/**
 * A function that throws often leaves a second rejection behind, which ends the process. Its item
 * is held for this long, so that this counts as a crash.
 */
const AFTERMATH_MS = 50;

/** What a worker's function receives for each run of an item. */
export interface QueueRun<T = unknown> {
  readonly value: T;
  /**
   * Identifies the item in its queue, and is the same in all its runs. A later item may get it
   * again.
   */
  readonly id: string;
  readonly key: string | undefined;
  /** 1 for the first run. It also counts runs that used up no attempt, such as stopped ones. */
  readonly attempt: number;
  /** True if a failure of this run uses up the item's attempts. */
  readonly isLastAttempt: boolean;
  /** Aborts at the timeout, at the end of the drain time, and before the session may expire. */
  readonly signal: AbortSignal;
  /** Higher than that of every earlier run of this item. */
  readonly fencingToken: number;
  /** True if no other worker can have the item at this moment. Each access reads the clock. */
  readonly isHeld: boolean;
}

/**
 * The item is done if this returns, unless it has used a signal that has aborted, and so may have
 * returned early. The result is not stored.
 */
export type QueueFunction<T = unknown> = (run: QueueRun<T>) => unknown;

export interface RunOwner {
  /** Called when the function has returned, or has overrun its time to stop. */
  onPlaceFree(): void;
  /** True if the application is closing, and so cannot keep any item. */
  isClosing(): boolean;
}

/**
 * One call of a worker's function, which ends its claim exactly once. It keeps the claim for as long
 * as the function runs and this process can, so that no retry starts beside it.
 */
export class Run {
  /** Resolves when the cluster has recorded the end, or the session is over. */
  readonly recorded: Promise<unknown>;
  readonly #claim: Claim;
  readonly #settings: WorkSettings;
  readonly #owner: RunOwner;
  #onRecorded: (recorded: Promise<unknown>) => void = () => undefined;
  #timer: Timer;
  #interruption: Failure | undefined;
  #state: 'running' | 'overdue' | 'over' = 'running';
  #isLost = false;

  constructor(claim: Claim, settings: WorkSettings, owner: RunOwner) {
    const { timeoutMs } = settings;
    this.recorded = new Promise((resolve) => (this.#onRecorded = resolve));
    this.#claim = claim;
    this.#settings = settings;
    this.#owner = owner;
    this.#timer = setTimer(() => {
      const message = `it did not finish within timeoutMs, ${timeoutMs} ms`;
      this.interrupt('timeout', new ClusterError('TIMED_OUT', message));
    }, timeoutMs);
    claim.onLoss = (error) => this.interrupt('lost', error);
  }

  async perform(work: QueueFunction<never>, holds: Holds): Promise<void> {
    const claim = this.#claim;
    const heed = new Heed();
    try {
      const context = contextOf(claim, this.#settings, heed);
      await holds.inJob(new HeededClaim(claim, context), () => work(context));
    } catch (error) {
      return this.#end(this.#interruption ?? this.#failureOf(error));
    }
    const interruption = this.#interruption;
    if (interruption && heed.mayHaveQuit) this.#end(interruption);
    else if (this.#state === 'over') void claim.complete();
    else this.#end('done');
  }

  /** Aborts the signal, and gives the function some time to return. */
  interrupt(reason: Failure['reason'], error: Error): void {
    this.#isLost ||= reason === 'lost';
    if (this.#state === 'overdue') return this.#onOverdue(this.#interruption!);
    if (this.#state === 'over' || this.#interruption !== undefined) return;
    const failure = { reason, error };
    this.#interruption = failure;
    clearTimer(this.#timer);
    const { overtimeMs, timeoutMs } = this.#settings;
    const extraMs = reason === 'stopped' ? Math.min(overtimeMs, timeoutMs) : 0;
    this.#timer = setTimer(
      () => this.#onOverdue(failure),
      Math.max(QUEUE_LIMITS.cleanUpMs, extraMs),
    );
    this.#claim.abort(error);
  }

  #onOverdue(failure: Failure): void {
    if (this.#isLost || this.#owner.isClosing()) this.#end(failure);
    else this.#enter('overdue');
  }

  #enter(state: 'overdue' | 'over'): void {
    const hadPlace = this.#state === 'running';
    this.#state = state;
    if (hadPlace) this.#owner.onPlaceFree();
  }

  #failureOf(error: unknown): Failure {
    const { retryIf } = this.#settings;
    try {
      return { reason: 'error', error, isPermanent: retryIf !== undefined && !retryIf(error) };
    } catch {
      // The function's own error is the one to keep.
      return { reason: 'error', error };
    }
  }

  #end(ending: Failure | 'done'): void {
    if (this.#state === 'over') return;
    clearTimer(this.#timer);
    const record = (): void => this.#onRecorded(this.#claim.end(ending));
    if (ending === 'done') record();
    else setTimer(record, AFTERMATH_MS);
    this.#enter('over');
  }
}

function contextOf(claim: Claim, settings: WorkSettings, heed: Heed): QueueRun<never> {
  const { item, fencingToken } = claim.parts;
  const { id, key, attempts = 0, attemptsMax = settings.attempts } = item.facts;
  return {
    value: JSON.parse(item.data.toString()) as never,
    id,
    key,
    attempt: attempts + 1,
    isLastAttempt: attemptsUsed(item.facts) + 1 >= attemptsMax,
    fencingToken,
    get isHeld() {
      if (heed.isHeld(claim.isHeld)) return true;
      claim.lose('the session may have expired');
      return false;
    },
    // A signal costs more than the rest of a run.
    get signal() {
      return heed.signal(claim.signal);
    },
  };
}
