/*
 * Applies commands at once if that turns out to be quick. Others are deferred, with all that follow them:
 * their outcomes are filled in by `commit`, before the node hands them to the callers.
 */
import { realTime, sleep } from '@bellwether/basics';
import { ClusterError, type CommandContext, type CommitContext } from '@bellwether/cluster';
import { TIME_LIMITS } from '../limits.ts';
import { ProcessEnded } from '../process/sql-process.ts';
import type { Command } from '../sql/command-codec.ts';
import type { Gate } from '../sql/executor.ts';
import { Postponed } from '../sql/failures.ts';
import type { Commits } from '../sql/reader.ts';
import type { Outcome, Unstored, Writer } from '../sql/writer.ts';
import { shownCommand, type Timing } from '../timing.ts';
import { type DatabaseCommand, isSql } from './commands.ts';
import { isLocked } from './foreign-lock.ts';
import type { WriteAccess } from './write-access.ts';

/** The state machine, as its applier sees it. */
export interface ApplierOwner {
  /** Applies a command on the event loop. @throws Postponed */
  applyHere(command: DatabaseCommand, context: CommandContext): Outcome;
  /** @throws a failure that was found outside of a write */
  checkHealth(): void;
  /** Nothing writes until its promise resolves. */
  onStored(tables: readonly string[]): Promise<void> | undefined;
  onUnstored(unstored: Unstored): void;
}

interface Deferred {
  readonly command: DatabaseCommand;
  readonly context: CommandContext;
  readonly outcome: Outcome;
  isCostly: boolean;
}

/** A commit applies this many without giving the event loop a turn. */
const DEFERRED_MAX = 256;
const UNLIMITED = { limitMs: Infinity };
const UNTIL_STUCK = { limitMs: TIME_LIMITS.slowMs, isWhole: true };

export class Applier implements Commits {
  changedRows = 0;
  isSchemaVolatile = false;
  readonly #writer: Writer;
  readonly #access: WriteAccess;
  readonly #timing: Timing;
  readonly #owner: ApplierOwner;
  readonly #changedElsewhere = new Set<string>();
  readonly #unknown = new ClusterError(
    'OUTCOME_UNKNOWN',
    'the write was executed, but the process that ran it ended before it could answer',
    { indeterminate: true },
  );
  #deferred: Deferred[] = [];
  /** The start of the current command. Within a run it is the end of the last, to save clock reads. */
  #beganMs: number | undefined;
  #statements = 0;

  constructor(writer: Writer, access: WriteAccess, timing: Timing, owner: ApplierOwner) {
    this.#writer = writer;
    this.#access = access;
    this.#timing = timing;
    this.#owner = owner;
  }

  get schemaGeneration(): number {
    return this.#writer.schemaGeneration;
  }

  get hasDeferred(): boolean {
    return this.#deferred.length > 0;
  }

  /** What follows a step of an import depends on it. */
  get needsCommit(): boolean {
    const { length } = this.#deferred;
    return length > 0 && (length >= DEFERRED_MAX || !isSql(this.#deferred.at(-1)!.command));
  }

  apply(command: DatabaseCommand, context: CommandContext): Outcome {
    let isCostly = false;
    try {
      if (this.#mayApplyNow(command, context)) return this.#applyIfCheap(command, context);
    } catch (error) {
      if (!(error instanceof Postponed)) throw this.#failed(error);
      isCostly = error.reason === 'costly';
    }
    const outcome: Outcome = { ok: false, error: this.#unknown };
    this.#deferred.push({ command, context, outcome, isCostly });
    return outcome;
  }

  commit(index: number, context: CommitContext | undefined): Promise<void> | undefined {
    const access = this.#access;
    this.#beganMs = undefined;
    if (context !== undefined) access.closeOn(context.signal);
    if (this.#deferred.length > 0 || access.isWriting) return this.#commitLater(index, context);
    if (!access.isFree || this.#writer.rehearsal.isOpen) {
      // Storing the index would end the rehearsal, or keep readers waiting for it.
      this.#owner.onUnstored(this.#writer.commitInMemory(index));
      return undefined;
    }
    try {
      const pause = this.#store(index);
      return pause && access.take('write', () => pause);
    } catch (error) {
      if (isLocked(error)) return this.#commitLater(index, context);
      throw this.#failed(error);
    }
  }

  #mayApplyNow(command: DatabaseCommand, context: CommandContext): boolean {
    if (this.#deferred.length > 0) return false;
    if (this.#access.isFree) return true;
    if (this.#access.isWriting || !isSql(command)) return false;
    if (command.kind === 'check') return !this.#writer.rehearsal.isOpen;
    return !this.#writer.changesTables(command, context);
  }

  #applyIfCheap(command: DatabaseCommand, context: CommandContext): Outcome {
    const { executor } = this.#writer;
    executor.gate = command.kind === 'transaction' ? this.#blockingGate : this.#gate;
    try {
      return this.#applyHere(command, context);
    } finally {
      executor.gate = undefined;
    }
  }

  #applyHere(command: DatabaseCommand, context: CommandContext): Outcome {
    const beganMs = (this.#beganMs ??= realTime.nowMs());
    this.#statements = 0;
    const outcome = this.#owner.applyHere(command, context);
    const tookMs = (this.#beganMs = realTime.nowMs()) - beganMs;
    if (isSql(command)) this.#timing.onApplied(command, context.index, tookMs);
    return outcome;
  }

  readonly #gate: Gate = (statement) => {
    const isLong =
      this.#statements++ > 0 && realTime.nowMs() - this.#beganMs! > TIME_LIMITS.inlineMsMax;
    if (isLong) throw new Postponed('costly');
    return this.#writer.executor.mayBeLong(statement) ? UNLIMITED : undefined;
  };

  /** For what cannot leave this process. It is postponed only to be named first. */
  readonly #blockingGate: Gate = (statement) => {
    const visits = this.#writer.executor.visitsOf(statement);
    return visits > TIME_LIMITS.longMs * TIME_LIMITS.rowsPerMs ? UNTIL_STUCK : undefined;
  };

  #store(index: number): Promise<void> | undefined {
    this.#owner.checkHealth();
    let tables = this.#writer.commit(index);
    if (this.#changedElsewhere.size > 0) {
      tables = [...new Set([...this.#changedElsewhere, ...tables])];
      this.#changedElsewhere.clear();
    }
    this.changedRows = this.#writer.executor.changedRows;
    return this.#owner.onStored(tables);
  }

  #commitLater(index: number, context: CommitContext | undefined): Promise<void> {
    const access = this.#access;
    return access.take('write', async () => {
      try {
        while (this.#deferred.length > 0) await access.patiently(() => this.#applyNext(context));
        await access.patiently(() => this.#store(index));
      } catch (error) {
        throw this.#failed(error);
      }
    });
  }

  /** The writer may be in the middle of a command, so nothing else may commit. */
  #failed(error: unknown): unknown {
    void this.#access.close();
    return error;
  }

  async #applyNext(context: CommitContext | undefined): Promise<void> {
    const next = this.#deferred[0]!;
    if (next.isCostly) {
      this.#writer.store();
      if (canLeave(next) && (await this.#access.process.start())) return this.#delegate(context);
    }
    try {
      const outcome = next.isCostly
        ? await this.#applyBlocking(next, context)
        : this.#applyIfCheap(next.command, next.context);
      fillIn(this.#deferred.shift()!, outcome);
    } catch (error) {
      if (!(error instanceof Postponed) || isLocked(error)) throw error;
      next.isCostly = true;
    } finally {
      this.#beganMs = undefined;
    }
  }

  /** Nothing can be reported once the event loop is blocked. */
  async #applyBlocking(next: Deferred, context: CommitContext | undefined): Promise<Outcome> {
    const { executor } = this.#writer;
    executor.gate = this.#blockingGate;
    try {
      return this.#applyHere(next.command, next.context);
    } catch (error) {
      if (!(error instanceof Postponed) || isLocked(error)) throw error;
    } finally {
      executor.gate = undefined;
    }
    this.#reportStuck(next, 'may block this process for a long time', context);
    await sleep(TIME_LIMITS.lockedRetryMsMax);
    return this.#applyHere(next.command, next.context);
  }

  /** Applies the next commands in the child process. A committed command has no time limit. */
  async #delegate(context: CommitContext | undefined): Promise<void> {
    const { process } = this.#access;
    const end = this.#deferred.findIndex((it) => !canLeave(it));
    const run = this.#deferred.slice(0, end < 0 ? undefined : end);
    this.isSchemaVolatile = true;
    const synced = process.call('sync', this.schemaGeneration);
    const outcomes = run.map((it) => process.call('apply', it.command as Command, it.context));
    const committed = process.call('commit', run.at(-1)!.context.index);
    void Promise.allSettled([...outcomes, committed]);
    let running = run[0]!;
    // The child starts at once, and its first replies may all arrive in one turn of the event loop.
    let beganMs = realTime.nowMs();
    try {
      await synced;
      for (const [at, outcome] of outcomes.entries()) {
        running = run[at]!;
        fillIn(running, await this.#watch(running, outcome, beganMs, context));
        beganMs = realTime.nowMs();
      }
      const { tables, changedRows, schema } = await committed;
      this.#writer.executor.changedRows += changedRows;
      this.#onDelegated(schema, tables);
    } catch (error) {
      await process.end();
      if (!(error instanceof ProcessEnded) && !isLocked(error)) throw error;
      this.#onDelegated('changed', undefined);
      if (isLocked(error)) throw error;
      this.#reportStuck(running, `is tried again, because ${(error as Error).message}`, context);
      await sleep(TIME_LIMITS.processRestartMs);
    }
  }

  /** @param tables undefined if any may have changed */
  #onDelegated(schema: 'same' | 'changed', tables: readonly string[] | undefined): void {
    const writer = this.#writer;
    writer.reload(schema);
    this.isSchemaVolatile = false;
    const all = (): string[] =>
      [...writer.executor.currentSchema().tables.values()].map((it) => it.name);
    for (const table of tables ?? all().filter(isUsersTable)) this.#changedElsewhere.add(table);
    this.#deferred = this.#deferred.filter(({ context }) => context.index > writer.appliedIndex);
  }

  async #watch(
    entry: Deferred,
    outcome: Promise<Outcome>,
    beganMs: number,
    context: CommitContext | undefined,
  ): Promise<Outcome> {
    const report = (): void => {
      const seconds = Math.round((realTime.nowMs() - beganMs) / 1000);
      this.#reportStuck(entry, `has run for ${seconds} s, and later writes wait for it`, context);
      timer = realTime.setTimeout(report, TIME_LIMITS.reportGapMs);
    };
    const firstMs = Math.min(this.#timing.writeLimitMs({}), TIME_LIMITS.writeMs);
    let timer = realTime.setTimeout(report, firstMs);
    await outcome.finally(() => realTime.clearTimeout(timer));
    const tookMs = realTime.nowMs() - beganMs;
    this.#timing.onApplied(entry.command as Command, entry.context.index, tookMs);
    return outcome;
  }

  #reportStuck(entry: Deferred, what: string, context: CommitContext | undefined): void {
    const { index, origin } = entry.context;
    const id = context?.entryId(index) ?? index;
    this.#timing.log(
      `entry ${id} from node ${origin} ${what}: ${shownCommand(entry.command as Command)}. If no ` +
        `replica finishes it, stop all of them, and start them with skipEntries: ['${id}']`,
      'warn',
    );
  }
}

/** The replicas compare the outcomes of checks, so nothing of the placeholder may stay. */
function fillIn(deferred: Deferred, outcome: Outcome): void {
  Reflect.deleteProperty(deferred.outcome, 'error');
  Object.assign(deferred.outcome, outcome);
}

const canLeave = ({ command }: Deferred): boolean =>
  isSql(command) && command.kind !== 'transaction' && command.kind !== 'check';

export const isUsersTable = (name: string): boolean => !/^(?:_bellwether|sqlite)_/.test(name);
