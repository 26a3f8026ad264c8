/*
 * Lets a write enter the log only if its work is bounded, or it has just finished with its real
 * parameters. Both hold for this replica's state, to which other replicas may add in the meantime.
 */
import { createHash } from 'node:crypto';
import { realTime, sleep } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { TIME_LIMITS } from '../limits.ts';
import type { Job } from '../machine/rehearsals.ts';
import { pace } from '../pace.ts';
import { ignore, type Node, readCurrent, untimed } from '../replica.ts';
import type { Classified } from '../sql/classify.ts';
import { type Command, commandCodec, type WriteCommand } from '../sql/command-codec.ts';
import { classifyCommand } from '../sql/commands.ts';
import { atStatement } from '../sql/failures.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { KEYS_OFF } from '../sql/steps.ts';
import { timedOut } from '../timing.ts';
import { Draft } from '../transactions/draft.ts';
import type { TimeLimits } from '../types.ts';
import { extentsOf, FULL_LOAD, loadOf, type Review, reviewOf } from './review.ts';

const STALE = { consistency: 'stale' } as const;

/** What a whole try has found. */
export interface Tried {
  readonly load: number;
  /** See `extentsOf`. */
  readonly extents: readonly number[];
}

/** A try holds until a statement's extent has grown by this factor. */
const GROWTH_MAX = 4;

export class Vetter {
  readonly #node: Node;
  /** The limits that commands have exceeded lately, by their hashes. */
  readonly #refused = new Map<string, number>();

  constructor(node: Node) {
    this.#node = node;
    node.machine.on('replaced', () => this.#refused.clear());
  }

  review(command: Command): Review {
    const statements = classifyCommand(command);
    const review = this.#reviewOf(statements);
    const isDoubtful =
      (review.dependsOnData && this.#isBehind) || this.#missingFunction(statements) !== undefined;
    return isDoubtful ? { ...review, needs: 'wholeTry' } : review;
  }

  /**
   * Tries a write on the event loop, without waiting for the cluster.
   *
   * @returns its load, or undefined if it needs `tryWhole`
   */
  async tryBriefly(
    command: WriteCommand,
    { suspects, load }: Review,
    limits: TimeLimits,
    pending: Job['pending'],
  ): Promise<number | undefined> {
    await pace();
    const limitMs = this.#limitOf(command, limits);
    const { job, steps } = this.#rehearsalOf(command, suspects, limits, pending);
    const outcomes = (await this.#node.cluster
      .read(({ rehearsals }) => rehearsals.tryBriefly(job, steps), STALE)
      // It was postponed, or has met a failure that the whole try reports or outlasts.
      .catch(ignore)) as StepOutcome[] | undefined;
    const { writingMs } = job.draft;
    // A statement that has failed might go on in the current state.
    if (outcomes === undefined || writingMs > limitMs || !outcomes.at(-1)!.ok) {
      return limitMs < Infinity ? undefined : FULL_LOAD;
    }
    const changes = outcomes.reduce((sum, it) => sum + (it.ok ? it.value.changes : 0), 0);
    return Math.max(load, loadOf(changes, writingMs));
  }

  /**
   * Tries a write on the current state, up to its limit, unless it turns out to be bounded there.
   *
   * @throws SqlError SQL_TIMED_OUT, or another reason why the try did not finish
   */
  async tryWhole(command: WriteCommand, limits: Job['limits']): Promise<Tried> {
    const limitMs = this.#limitOf(command, limits);
    const missing = this.#missingFunction(classifyCommand(command));
    if (missing !== undefined) throw missing;
    const bytes = commandCodec.encode({ ...command, seed: new Uint8Array(0) });
    const key = createHash('sha256').update(bytes).digest('base64');
    // A caller that retries in a loop would keep this replica from applying the log.
    if ((this.#refused.get(key) ?? 0) >= limitMs) throw timedOut(limitMs);
    for (;;) {
      try {
        return await this.#rehearse(command, limits);
      } catch (error) {
        if (isSqlError(error, 'SQL_TIMED_OUT')) {
          this.#refused.set(key, limitMs);
          realTime.setTimeout(() => this.#refused.delete(key), TIME_LIMITS.refusedMs).unref();
        }
        // OR ROLLBACK ends a rehearsal. The log decides about that, as about any statement's error.
        if (isSqlError(error, 'SQLITE_CONSTRAINT')) return { load: FULL_LOAD, extents: [] };
        const isRepaired = isClusterError(error, 'STOPPED', 'STATE_DAMAGED');
        if (!isRepaired || this.#node.cluster.failure !== undefined) throw error;
        this.#node.machine.reportIfDamage(error);
        await sleep(TIME_LIMITS.lockedRetryMsMax);
      }
    }
  }

  /** True if other replicas have added so much since a try that it proves nothing. */
  isOutdated(command: Command, { extents }: Tried): boolean {
    return this.#extentsOf(command, extents.length).some(
      (now, at) => now > GROWTH_MAX * extents[at]! + TIME_LIMITS.unwatchedRowsMax,
    );
  }

  /** @param count of the command's first statements */
  #extentsOf(command: Command, count: number): number[] {
    try {
      return extentsOf(
        classifyCommand(command).slice(0, count),
        this.#node.machine.state!.reader.costs,
      );
    } catch {
      // The file cannot be read, which the node finds out itself.
      return [];
    }
  }

  /** True if committed writes may be about to change this replica's tables by much. */
  get #isBehind(): boolean {
    const { cluster, machine } = this.#node;
    if (machine.state?.applier.hasDeferred !== false) return true;
    return cluster.status.raft.commitIndex - cluster.appliedIndex > FULL_LOAD;
  }

  #reviewOf(statements: readonly Classified[]): Review {
    try {
      return reviewOf(statements, this.#node.machine.state?.reader.costs);
    } catch {
      // The file cannot be read, which the node finds out itself.
      return reviewOf(statements, undefined);
    }
  }

  #missingFunction(statements: readonly (Classified & { position?: number })[]): unknown {
    for (let at = 0; at < statements.length; at++) {
      try {
        this.#node.machine.state?.reader.checkFunctions(statements[at]!);
      } catch (error) {
        return atStatement(error, statements[at]!.position ?? at);
      }
    }
    return undefined;
  }

  #limitOf(command: Command, limits: TimeLimits): number {
    const limitMs = this.#node.machine.timing.writeLimitMs(limits);
    return command.kind === 'migrate' ? Math.max(limitMs, TIME_LIMITS.longMs) : limitMs;
  }

  async #rehearse(command: WriteCommand, limits: Job['limits']): Promise<Tried> {
    const { signal } = limits;
    const { rehearsals } = await readCurrent(this.#node, (state) => state, untimed(signal));
    const { needs, suspects, load } = this.#reviewOf(classifyCommand(command));
    const extents = this.#extentsOf(command, suspects);
    if (suspects > 0 && this.#limitOf(command, limits) < Infinity) {
      const { job, steps } = this.#rehearsalOf(command, suspects, limits, new Map());
      await rehearsals.run({ ...job, signal }, steps);
      await rehearsals.end(job.draft, 'discard');
      // The replica has applied nothing meanwhile, and `isOutdated` must see what it has missed.
      await readCurrent(this.#node, ignore, untimed(signal));
    }
    return { load: needs === 'nothing' ? load : FULL_LOAD, extents };
  }

  /** @param count of the command's first statements */
  #rehearsalOf(command: WriteCommand, count: number, limits: TimeLimits, pending: Job['pending']) {
    const statements = classifyCommand(command);
    const steps = statements.slice(0, count).map(({ kind, sql }, at): Step => {
      const values = 'statements' in command ? command.statements[at]!.values : [];
      return kind === 'foreignKeysOff' ? KEYS_OFF : { sql, values, mode: 'write' };
    });
    const draft = new Draft(this.#node.machine.nowMs);
    const areForeignKeysOff = statements.some(({ kind }) => kind === 'foreignKeysOff');
    draft.header = { ...draft.header, areForeignKeysOff };
    const statementTimeoutMs =
      command.kind === 'migrate' ? this.#limitOf(command, limits) : limits.statementTimeoutMs;
    return { job: { draft, pending, limits: { statementTimeoutMs } }, steps };
  }
}
