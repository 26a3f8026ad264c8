import { realTime } from '@bellwether/basics';
import { strict as assert } from 'node:assert';
import { dirname } from 'node:path';
import { isClusterError } from '@bellwether/cluster';
import { SqlError } from '../errors.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import type { Job, Rehearsals } from '../machine/rehearsals.ts';
import { pace } from '../pace.ts';
import { ignore, type Replica, untimed, valueOf } from '../replica.ts';
import { classify } from '../sql/classify.ts';
import type { Command, CommandOf } from '../sql/command-codec.ts';
import { withoutKeeping } from '../sql/counter-uses.ts';
import { type Caller, KEPT_VERSION } from '../sql/counters.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { isSavepoint } from '../sql/steps.ts';
import { isBlocked, type Outcome } from '../sql/writer.ts';
import type { TimeLimits } from '../types.ts';
import { counterUseOn, pragmaFor } from '../writes/own-counters.ts';
import type { Call, Turn } from '../writes/write-queue.ts';
import { Draft } from './draft.ts';
import { ValueFile } from './value-file.ts';

const STALE = { consistency: 'stale' } as const;

/** One run of a transaction: it takes the lock, rehearses its draft, and commits it at most once. */
export class Attempt {
  draft: Draft;
  limits: TimeLimits;
  /** Stops the running statement. */
  signal: AbortSignal | undefined;
  readonly #replica: Replica;
  readonly #turn: Turn;
  #file: ValueFile;
  #hasLostLock = false;

  private constructor(replica: Replica, turn: Turn, limits: TimeLimits) {
    this.#file = fileOf(replica);
    this.draft = new Draft(replica.clock.forWrite ?? replica.machine.nowMs, this.#file);
    this.limits = limits;
    this.#replica = replica;
    this.#turn = turn;
  }

  static async begin(replica: Replica, turn: Turn, call: Call): Promise<Attempt> {
    await replica.writes.hold(turn, call);
    return new Attempt(replica, turn, call.options);
  }

  get holdsUpOthers(): boolean {
    return !this.#hasLostLock && this.#replica.writes.hasWaiters;
  }

  /** Why its statements cannot run, if that is known. */
  get obstacle(): string | undefined {
    if (!this.#hasLostLock) return this.#replica.machine.state?.problem;
    return 'this replica lost the write lock, and has not got it back: run it again';
  }

  /**
   * Returns the step that must precede these, if they would otherwise read a wrong counter.
   *
   * @throws SqlError SQL_REFUSED
   */
  countersStep(steps: readonly Step[], caller: Caller | undefined): Step | undefined {
    const own = this.draft.counters;
    const statements = steps.filter((it) => !isSavepoint(it)).map(({ sql }) => classify(sql));
    let use = counterUseOn(this.#replica, statements);
    if (use.refusal !== undefined) throw use.refusal;
    if (caller === undefined) return undefined;
    if (use.mustKeep && this.#replica.cluster.lowestVersion < KEPT_VERSION)
      use = withoutKeeping(use);
    if (!use.mustKeep && use.wanted.every((counter) => counter in own)) return undefined;
    // The pragma sets both counters, and a later step may read the transaction's own changes().
    const wanted = 'changes' in own ? [...use.wanted, 'changes' as const] : use.wanted;
    const sql = pragmaFor({ ...use, wanted }, { ...caller.counters, ...this.draft.readCounters() });
    return { sql, values: [], mode: 'write' };
  }

  /** After a rejection, the attempt must be abandoned. */
  run(steps: readonly Step[]): Promise<StepOutcome[]> {
    return this.rehearse((rehearsals, job) => rehearsals.run(job, steps));
  }

  async rehearse<T>(work: (rehearsals: Rehearsals, job: Job) => Promise<T>): Promise<T> {
    const { cluster, writes } = this.#replica;
    const regained = writes.hold(this.#turn, { options: untimed(this.signal), beganMs: 0 });
    this.#hasLostLock = regained !== undefined;
    await (regained ?? pace());
    this.#hasLostLock = false;
    const { draft, limits, signal } = this;
    if (draft.header.areForeignKeysOff) await Promise.all(writes.pending.values());
    const job = { draft, limits, signal, pending: writes.pending };
    try {
      return (await cluster.read(({ rehearsals }) => work(rehearsals, job), STALE)) as T;
    } catch (error) {
      throw cluster.failure ?? explained(error);
    }
  }

  /** SQLite accepts the pragma only outside of a transaction, so the rehearsal begins again. */
  async switchForeignKeysOff(): Promise<void> {
    if (this.draft.header.areForeignKeysOff) return;
    await this.#endRehearsal('discard');
    this.draft.header = { ...this.draft.header, areForeignKeysOff: true };
  }

  /** Begins again without any step, under the same lock. */
  restart(): void {
    this.#file.close();
    this.#file = fileOf(this.#replica);
    this.draft = new Draft(this.draft.header.timeMs, this.#file);
  }

  abandon(): void {
    void this.#endRehearsal('discard').then(() => this.#file.close());
    this.#replica.writes.end(this.#turn);
  }

  /**
   * If the lock was lost, this takes it again, and goes on if all results are still the same.
   *
   * @param how 'undo' writes nothing, and only confirms the results
   * @throws SqlError TRANSACTION_CONFLICT, or that of a deferred constraint; as `Cluster.propose`
   */
  async commit(how: 'keep' | 'undo', call: Call): Promise<void> {
    const { writes } = this.#replica;
    try {
      while (this.draft.steps.length > 0) {
        await this.#endRehearsal(how);
        const outcome = await this.#propose(how, call);
        if (!isBlocked(outcome)) return void valueOf(outcome);
        await writes.hold(this.#turn, call);
        await this.run([]);
      }
      await this.#endRehearsal('undo');
    } finally {
      writes.end(this.#turn);
      this.#file.close();
    }
  }

  /** A large transaction may take long, so `requestTimeoutMs` applies to each of its entries. */
  async #propose(how: 'keep' | 'undo', call: Call): Promise<Outcome> {
    const renewed = (): Call =>
      call.options.timeoutMs === undefined ? { ...call, beganMs: realTime.nowMs() } : call;
    const parts: Command[] = [];
    for (const entry of this.draft.entries(how)) {
      const isLast = entry.kind === 'replay';
      if (parts.length >= (isLast ? 1 : TRANSACTION_LIMITS.partsInFlight)) {
        const failed = await this.#proposeParts(parts.splice(0), renewed());
        if (failed !== undefined) return failed;
      }
      if (isLast) return this.#proposeLast(entry, entry.number > 0 ? renewed() : call);
      parts.push(entry);
    }
    assert.fail('a draft ends with a replay');
  }

  /** Returns the first outcome that is a failure. */
  async #proposeParts(parts: readonly Command[], call: Call): Promise<Outcome | undefined> {
    const { writes } = this.#replica;
    const outcomes = parts.map((part) => writes.commit(this.#turn, part, call, undefined));
    // A blocked part returns the turn to the queue, so none may be answered after its end.
    await Promise.allSettled(outcomes);
    return (await Promise.all(outcomes)).find(({ ok }) => !ok);
  }

  /** Lets the next transaction begin at once, if it can build on this one. */
  #proposeLast(last: CommandOf<'part' | 'replay'>, call: Call): Promise<Outcome> {
    const { draft } = this;
    const { writes } = this.#replica;
    const isEmpty = last.statements.length === 0;
    let statements = draft.writes;
    for (const other of writes.pending.keys()) statements += other.writes;
    const isBase = draft.canBeBuiltOn && statements <= TRANSACTION_LIMITS.pipelinedStatementsMax;
    const outcome = writes.commit(this.#turn, last, call, isBase && !isEmpty ? draft : undefined);
    if (isBase || isEmpty) writes.end(this.#turn);
    return outcome;
  }

  /** A failure here only makes the next transaction begin its rehearsal afresh. */
  async #endRehearsal(how: 'keep' | 'undo' | 'discard'): Promise<void> {
    await this.#replica.machine.state?.rehearsals.end(this.draft, how).catch(ignore);
  }
}

/** The state's own directory is removed during a repair. */
const fileOf = ({ machine }: Replica): ValueFile => new ValueFile(dirname(machine.directory));

/** This replica may wait for space, or repair its file, while the others go on. */
function explained(cause: unknown): unknown {
  if (!isClusterError(cause, 'STOPPED', 'STATE_DAMAGED')) return cause;
  const message = 'the transaction was rolled back, because this replica must reopen its file';
  return new SqlError('TRANSACTION_CONFLICT', `${message}: run it again`, { cause });
}
