/*
 * Runs the steps of drafts: on the event loop while they are cheap, and otherwise in the child
 * process. A rehearsal ends whenever the log writes to the file, and is then repeated.
 */
import { type CallOptions, realTime } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import type { Store } from '../files/store.ts';
import { SQL_LIMITS, TIME_LIMITS, TRANSACTION_LIMITS } from '../limits.ts';
import { PutMover } from '../outbox/format.ts';
import { interrupted, type Limit, ProcessEnded } from '../process/sql-process.ts';
import { type Classified, classify } from '../sql/classify.ts';
import { isMaintenance } from '../sql/costs.ts';
import type { Gate } from '../sql/executor.ts';
import { Postponed } from '../sql/failures.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { isSavepoint } from '../sql/steps.ts';
import type { Allowance } from '../sql/watch.ts';
import type { Writer } from '../sql/writer.ts';
import type { Timing } from '../timing.ts';
import { type Draft, fingerprintOf, memoryOf } from '../transactions/draft.ts';
import type { TimeLimits } from '../types.ts';
import { diskTooFull, watchDisks } from './disk-guard.ts';
import { isLocked } from './foreign-lock.ts';
import type { WriteAccess } from './write-access.ts';

/** All but one are the event loop: for a moment, up to a statement's limit, or without any. */
type Place = 'inline' | 'blocking' | 'unwatched' | 'process';

export interface Job {
  readonly draft: Draft;
  /** This replica's transactions that are proposed but not answered, in order. */
  readonly pending: ReadonlyMap<Draft, unknown>;
  /** With the caller's own signal. */
  readonly limits: TimeLimits & Pick<CallOptions, 'signal'>;
  readonly signal?: AbortSignal | undefined;
}

interface Position {
  readonly isInProcess: boolean;
  /** The `lastWrite` of the state before `draft`. */
  readonly base: number;
  /** Undefined between two transactions. */
  readonly draft: Draft | undefined;
}

/** Its methods reject with what ends the transaction. */
export class Rehearsals {
  readonly #store: Store;
  readonly #writer: Writer;
  readonly #access: WriteAccess;
  readonly #timing: Timing;
  #last: Position | undefined;
  #beganMs = 0;

  constructor(store: Store, writer: Writer, access: WriteAccess, timing: Timing) {
    this.#store = store;
    this.#writer = writer;
    this.#access = access;
    this.#timing = timing;
  }

  /** Adds steps to the draft, up to the first that fails. Without any, it only verifies the draft. */
  run(job: Job, steps: readonly Step[]): Promise<StepOutcome[]> {
    const outcomes: StepOutcome[] = [];
    return this.#attempt(job, async () => {
      try {
        const place = this.#position?.isInProcess === true ? 'process' : 'inline';
        return await this.#runAt(place, job, steps, outcomes);
      } catch (error) {
        if (!isCostly(error)) throw error;
      }
      await this.#access.discardRehearsal();
      const place = (await this.#access.process.start()) ? 'process' : 'blocking';
      return this.#runAt(place, job, steps, outcomes);
    });
  }

  /** Runs the steps of a new draft on the event loop, and undoes them. @throws Postponed too */
  async tryBriefly(job: Job, steps: readonly Step[]): Promise<StepOutcome[]> {
    const outcomes: StepOutcome[] = [];
    await this.#attempt(job, () => this.#runAt('inline', job, steps, outcomes));
    // Without the lock, no transaction can build on the rehearsal.
    await this.end(job.draft, job.pending.size > 0 ? 'undo' : 'discard');
    return outcomes;
  }

  /**
   * Calls `work` with a function that adds a step on the event loop. That throws Postponed for a
   * step that could reach its limit and does not end soon, unless it has been tried.
   */
  runBlocking<T>(
    job: Job,
    work: (run: (step: Step, isTried: boolean) => StepOutcome) => T,
  ): Promise<T> {
    return this.#attempt(job, async () => {
      await this.#goTo(job, 'blocking');
      return work((step, isTried) => {
        const beganMs = realTime.nowMs();
        const at = job.draft.steps.length;
        const outcome = this.#stepBlocking(job, step, at, isTried);
        return this.#record(job, step, outcome, beganMs);
      });
    });
  }

  /** Prepares for the next transaction, which sees this one's writes if they are kept. */
  end(draft: Draft, how: 'keep' | 'undo' | 'discard'): Promise<void> {
    return this.#access.take('rehearsal', async () => {
      const position = this.#position;
      if (position?.draft !== draft) return;
      if (how === 'discard' || !draft.canBeBuiltOn) return this.#access.discardRehearsal();
      this.#last = undefined;
      await this.#end(how, position.isInProcess);
      const base = how === 'keep' && draft.writes > 0 ? draft.id : position.base;
      this.#last = { isInProcess: position.isInProcess, base, draft: undefined };
    });
  }

  /** Unlocks the file when no transaction follows. */
  release(): Promise<void> {
    return this.#access.take('rehearsal', async () => {
      if (this.#position?.draft === undefined) await this.#access.discardRehearsal();
    });
  }

  get #position(): Position | undefined {
    const { isProcessRehearsing, process } = this.#access;
    const isOpen =
      this.#last?.isInProcess === true
        ? isProcessRehearsing && process.isRunning
        : this.#writer.rehearsal.isOpen;
    return isOpen ? this.#last : undefined;
  }

  #attempt<T>({ signal }: Job, work: () => Promise<T>): Promise<T> {
    const access = this.#access;
    const attempt = async (): Promise<T> => {
      try {
        signal?.throwIfAborted();
        this.#beganMs = realTime.nowMs();
        return await work();
      } catch (error) {
        const isFull = (error as NodeJS.ErrnoException | undefined)?.code === 'ENOSPC';
        const wasStopped = access.isProcessRehearsing && !access.process.isRunning;
        await access.discardRehearsal();
        // A rollback leaves the WAL at its size.
        if (isFull || wasStopped)
          access.take('write', () => this.#store.shrink()).catch(() => undefined);
        if (isFull) throw diskTooFull();
        throw error instanceof ProcessEnded ? interrupted(error) : error;
      }
    };
    return access.take('rehearsal', () => access.patiently(attempt));
  }

  async #runAt(
    place: Place,
    job: Job,
    steps: readonly Step[],
    outcomes: StepOutcome[],
  ): Promise<StepOutcome[]> {
    await this.#goTo(job, place);
    while (outcomes.length < steps.length && outcomes.at(-1)?.ok !== false) {
      const step = steps[outcomes.length]!;
      const beganMs = realTime.nowMs();
      const outcome = await this.#step(job, step, job.draft.steps.length, place);
      outcomes.push(this.#record(job, step, outcome, beganMs));
    }
    return outcomes;
  }

  /** Brings the rehearsal to the end of the draft, on top of all that the log will have before it. */
  async #goTo(job: Job, place: Place): Promise<void> {
    const { draft } = job;
    const { base, earlier } = this.#chainOf(job.pending.keys());
    const isInProcess = place === 'process';
    const position = this.#position;
    const isAtBase = position?.base === base && position.isInProcess === isInProcess;
    if (isAtBase && position.draft === draft) return;
    this.#last = undefined;
    if (!isAtBase || position.draft !== undefined || draft.header.areForeignKeysOff) {
      await this.#access.discardRehearsal();
      this.#access.isProcessRehearsing = isInProcess;
      if (isInProcess) await this.#access.process.call('sync', this.#writer.schemaGeneration);
      for (const other of earlier) {
        await this.#repeat(job, other, 'writes', isInProcess ? place : 'unwatched');
        await this.#end('keep', isInProcess);
      }
    }
    await this.#repeat(job, draft, draft.after === base ? 'writes' : 'all', place);
    draft.after = base;
    this.#last = { isInProcess, base, draft };
  }

  #chainOf(pending: Iterable<Draft>): { base: number; earlier: Draft[] } {
    const { queue, lastWrite } = this.#writer.lock;
    let base = queue.length > 0 ? lastWrite : Number.NaN;
    const earlier: Draft[] = [];
    for (const draft of pending) {
      if (draft.after !== base) continue;
      earlier.push(draft);
      base = draft.id;
    }
    return { base, earlier };
  }

  async #repeat(job: Job, draft: Draft, which: 'writes' | 'all', place: Place): Promise<void> {
    this.#access.checkOpen();
    if (place === 'process') await this.#access.process.call('begin', draft.header);
    else this.#writer.rehearsal.begin(draft.header);
    if (place === 'process' && which === 'writes') return this.#repeatInProcess(job, draft);
    if (which === 'all') return this.#moveToState(job, draft, place);
    for (const [at, step] of draft.steps.entries()) {
      if (step.mode !== 'write') continue;
      const outcome = await this.#step(job, step, at, place);
      if (fingerprintOf(outcome) !== step.fingerprint) throw conflict();
    }
  }

  /** On another state, only what the program has not seen may change. */
  async #moveToState(job: Job, draft: Draft, place: Place): Promise<void> {
    const puts = new PutMover();
    draft.after = Number.NaN;
    for (const [at, step] of draft.steps.entries()) {
      step.values = puts.valuesOf(step);
      const outcome = await this.#step(job, step, at, place);
      const isPut = outcome.ok && !step.hasFailed && puts.onResult(step, outcome.value);
      if (!isPut && !draft.adopt(step, outcome)) throw conflict();
    }
  }

  /** The writes have run on the same state, so they need no time limit, and can share round trips. */
  async #repeatInProcess({ signal }: Job, draft: Draft): Promise<void> {
    const limit = { limitMs: Infinity, signal, onTimedOut: conflict };
    for (const writes of slicesOfWrites(draft)) {
      const call = this.#access.process.call('repeat', writes);
      if (!(await this.#supervise(call, limit))) throw conflict();
    }
  }

  #end(how: 'keep' | 'undo', isInProcess: boolean): Promise<void> | void {
    return isInProcess ? this.#access.process.call('end', how) : this.#writer.rehearsal.end(how);
  }

  #step(job: Job, step: Step, at: number, place: Place): StepOutcome | Promise<StepOutcome> {
    if (place === 'unwatched') return this.#writer.rehearsal.step(step, at);
    if (place === 'blocking') return this.#stepBlocking(job, step, at);
    if (place === 'process') return this.#stepInProcess(job, step, at);
    return this.#stepHere(step, at, (statement) => {
      if (realTime.nowMs() - this.#beganMs > TIME_LIMITS.inlineMsMax) throw new Postponed('costly');
      return this.#writer.executor.mayBeLong(statement) ? this.#allowanceOf(job) : undefined;
    });
  }

  /** @throws Postponed only if the step has not been tried */
  #stepBlocking(job: Job, step: Step, at: number, isTried = true): StepOutcome {
    const { executor } = this.#writer;
    let limitMs: number | undefined;
    try {
      return this.#stepHere(step, at, (it) => {
        if (!isTried && this.#isSuspect(job, it)) return this.#allowanceOf(job);
        if (!executor.mayBeLong(it) || !executor.canWatch(it)) return undefined;
        limitMs = this.#limitOf(job, step, it);
        return { limitMs, isWhole: true };
      });
    } catch (error) {
      if (limitMs === undefined || !isCostly(error)) throw error;
      throw this.#timing.onTimedOut(step.sql, limitMs);
    }
  }

  #stepHere(step: Step, at: number, gate: Gate): StepOutcome {
    const { rehearsal, executor } = this.#writer;
    executor.gate = gate;
    try {
      return rehearsal.step(step, at);
    } finally {
      executor.gate = undefined;
    }
  }

  #allowanceOf({ limits }: Job): Allowance {
    const timing = this.#timing;
    const transactionMs = timing.transactionLimitMs(limits) ?? Infinity;
    const limitMs = Math.min(timing.writeLimitMs(limits), transactionMs);
    return { limitMs, isStrict: timing.isStrict(limits) || transactionMs < Infinity };
  }

  #limitOf({ limits, signal }: Job, { mode }: Step, statement: Classified): number {
    // An interactive transaction has a signal, and its own limit protects those who wait for it.
    if (mode !== 'write' && signal !== undefined) return this.#timing.readLimitMs(limits);
    return this.#timing.writeLimitMs(limits, this.#writer.executor.passRowsOf(statement));
  }

  /** Whether a statement of a named transaction could block the event loop for all of its limit. */
  #isSuspect({ limits }: Job, statement: Classified): boolean {
    const { executor } = this.#writer;
    const rowsMax = this.#timing.writeLimitMs(limits) * TIME_LIMITS.rowsPerMs;
    if (executor.visitsOf(statement) <= rowsMax) return false;
    return !isMaintenance(statement) || executor.graceMsOf(statement) < Infinity;
  }

  async #stepInProcess(job: Job, step: Step, at: number): Promise<StepOutcome> {
    const { signal } = job;
    const statement = isSavepoint(step) ? undefined : classify(step.sql);
    let limitMs = statement === undefined ? Infinity : this.#limitOf(job, step, statement);
    // Only the process has the schema that the earlier steps have made.
    if (statement !== undefined && isMaintenance(statement)) {
      limitMs += await this.#access.process.call('graceMsOf', step.sql);
    }
    const onTimedOut = (): Error => this.#timing.onTimedOut(step.sql, limitMs);
    const call = this.#access.process.call('step', step, at);
    return this.#supervise(call, { limitMs, signal, onTimedOut });
  }

  #supervise<T>(call: Promise<T>, limit: Limit): Promise<T> {
    const { process } = this.#access;
    const outcome = process.within(limit, call);
    return watchDisks(this.#store.files.path, outcome, () => void process.end(diskTooFull()));
  }

  #record({ draft }: Job, step: Step, outcome: StepOutcome, beganMs: number): StepOutcome {
    if (!outcome.ok && outcome.hasEnded) throw outcome.error;
    const tookMs = realTime.nowMs() - beganMs;
    if (!isSavepoint(step)) this.#timing.onRun(classify(step.sql), tookMs);
    return draft.record(step, outcome, tookMs);
  }
}

function* slicesOfWrites({ steps }: Draft): Generator<Draft['steps']> {
  let [slice, bytes]: [Draft['steps'], number] = [[], 0];
  for (const step of steps) {
    if (step.mode !== 'write') continue;
    slice.push(step);
    bytes += memoryOf(step.values);
    if (slice.length < TRANSACTION_LIMITS.sliceStatements && bytes < SQL_LIMITS.commandBytesMax)
      continue;
    yield slice;
    [slice, bytes] = [[], 0];
  }
  if (slice.length > 0) yield slice;
}

export const isCostly = (error: unknown): boolean => error instanceof Postponed && !isLocked(error);

const conflict = (): SqlError =>
  new SqlError(
    'TRANSACTION_CONFLICT',
    'the transaction was rolled back, because this replica lost the write lock and what the ' +
      'transaction had read has changed: run it again',
  );
