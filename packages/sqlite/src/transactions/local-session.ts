import { onceAborted, realTime } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import type { Replica } from '../replica.ts';
import { classify } from '../sql/classify.ts';
import type { Caller, Counters } from '../sql/counters.ts';
import { atStatement } from '../sql/failures.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { KEYS_OFF } from '../sql/steps.ts';
import type { ResultSet } from '../types.ts';
import type { WriteOptions } from '../writes/write-queue.ts';
import { Attempt } from './attempt.ts';
import { type Beginner, type Session, stepOf } from './session.ts';
import { TimeLimit } from './time-limit.ts';

const stepsOf = (...all: string[]): Step[] => all.map((sql) => stepOf({ sql: `${sql} batch` }));

/** An interactive transaction on this process's replica. */
export class LocalSession implements Session {
  readonly #attempt: Attempt;
  readonly #options: WriteOptions;
  readonly #caller: Caller | undefined;
  readonly #aborted = new AbortController();
  readonly #stopListening: (() => void) | undefined;
  readonly #limit: TimeLimit;
  #isOver = false;

  private constructor(
    attempt: Attempt,
    options: WriteOptions,
    chosenMs: number | undefined,
    { caller, hasWaitingWrites }: Beginner,
  ) {
    const { signal } = options;
    this.#attempt = attempt;
    this.#options = options;
    this.#caller = caller;
    attempt.signal = this.signal;
    this.#limit = new TimeLimit(
      {
        holdsUpOthers: () => attempt.holdsUpOthers || hasWaitingWrites(),
        obstacle: () => attempt.obstacle,
        onTimedOut: (error) => this.abort(error),
      },
      chosenMs,
    );
    const onAborted = (): void =>
      this.abort(
        new ClusterError('ABORTED', 'the transaction: aborted', { cause: signal?.reason }),
      );
    this.#stopListening = signal && onceAborted(signal, onAborted);
    if (signal?.aborted === true) onAborted();
  }

  static async begin(
    replica: Replica,
    options: WriteOptions,
    beginner: Beginner,
  ): Promise<LocalSession> {
    const call = { options, beganMs: realTime.nowMs() };
    const attempt = await Attempt.begin(replica, replica.writes.newTurn(options), call);
    const chosenMs = replica.machine.timing.transactionLimitMs(options);
    return new LocalSession(attempt, options, chosenMs, beginner);
  }

  get timeMs(): number {
    return this.#attempt.draft.header.timeMs;
  }

  get signal(): AbortSignal {
    return this.#aborted.signal;
  }

  async run(steps: readonly Step[]): Promise<ResultSet[]> {
    this.signal.throwIfAborted();
    for (const step of steps) this.#attempt.draft.reserve(step);
    if (steps.some(switchesForeignKeysOff)) await this.#attempt.switchForeignKeysOff();
    const counters = this.#attempt.countersStep(steps, this.#caller);
    if (counters !== undefined) await this.#run([counters]);
    const kept = steps.map((step) => (switchesForeignKeysOff(step) ? KEYS_OFF : step));
    const outcomes = steps.length > 1 ? await this.#runAtomically(kept) : await this.#run(kept);
    return outcomes.map((outcome, at) => {
      if (outcome.ok) return outcome.value;
      throw atStatement(outcome.error, at);
    });
  }

  async finish(how: 'commit' | 'rollback'): Promise<Partial<Counters>> {
    await this.#finish(how);
    return this.#attempt.draft.counters;
  }

  async #finish(how: 'commit' | 'rollback'): Promise<void> {
    if (how === 'commit') this.signal.throwIfAborted();
    if (this.#isOver) return;
    this.#end();
    const beganMs = realTime.nowMs();
    if (how === 'commit') return this.#attempt.commit('keep', { options: this.#options, beganMs });
    try {
      const options = { ...this.#options, timeoutMs: this.#options.timeoutMs ?? CONFIRM_MS_MAX };
      await this.#attempt.commit('undo', { options, beganMs });
    } catch (error) {
      if (isSqlError(error, 'TRANSACTION_CONFLICT')) throw error;
    }
  }

  extend(timeoutMs: number): void {
    if (this.#isOver) return;
    this.#attempt.limits = { statementTimeoutMs: timeoutMs };
    this.#limit.choose(timeoutMs);
  }

  async #runAtomically(steps: readonly Step[]): Promise<StepOutcome[]> {
    const all = [...stepsOf('SAVEPOINT'), ...steps];
    const outcomes: StepOutcome[] = [];
    const { draft } = this.#attempt;
    const first = draft.steps.length + 1;
    const rethrowAtStep = (error: unknown): never => {
      throw atStatement(error, Math.max(0, draft.steps.length - first));
    };
    let hasFailed = false;
    while (outcomes.length < all.length && !hasFailed) {
      const slice = all.slice(
        outcomes.length,
        outcomes.length + TRANSACTION_LIMITS.sliceStatements,
      );
      outcomes.push(...(await this.#run(slice).catch(rethrowAtStep)));
      hasFailed = !outcomes.at(-1)!.ok;
    }
    await this.#run(hasFailed ? stepsOf('ROLLBACK TO', 'RELEASE') : stepsOf('RELEASE'));
    return outcomes.slice(1);
  }

  async #run(steps: readonly Step[]): Promise<StepOutcome[]> {
    try {
      return await this.#limit.during(this.#attempt.run(steps));
    } catch (error) {
      this.abort(error);
      throw this.signal.reason;
    }
  }

  abort(error: unknown): void {
    if (this.#isOver) return;
    this.#end();
    this.#aborted.abort(error);
    this.#attempt.abandon();
  }

  #end(): void {
    this.#isOver = true;
    this.#limit.stop();
    this.#stopListening?.();
  }
}

/** A rollback needs no majority. It waits this long for one to confirm what was read. */
const CONFIRM_MS_MAX = TRANSACTION_LIMITS.timeoutMs;

const switchesForeignKeysOff = (step: Step): boolean =>
  /^pragma\b/i.test(step.sql) && classify(step.sql).kind === 'foreignKeysOff';
