/*
 * Keeps writes that would not end out of the log, by trying them in the child process first. This is
 * a filter and not a guarantee: the data may grow before the write is applied.
 */
import { createHash } from 'node:crypto';
import { realTime, sleep } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { TIME_LIMITS } from '../limits.ts';
import { type Node, readCurrent, untimed } from '../replica.ts';
import type { Classified } from '../sql/classify.ts';
import { type Command, commandCodec, type WriteCommand } from '../sql/command-codec.ts';
import { classifyCommand } from '../sql/commands.ts';
import { type Cost, type Costs, isMaintenance, UNKNOWN_COST } from '../sql/costs.ts';
import { atStatement } from '../sql/failures.ts';
import type { Step } from '../sql/rehearsal.ts';
import { KEYS_OFF } from '../sql/steps.ts';
import { timedOut } from '../timing.ts';
import { Draft } from '../transactions/draft.ts';
import type { TimeLimits } from '../types.ts';

/** A statement that took this share of its limit is trusted until its cost has grown this much. */
const TRUSTED_SHARE = 0.05;
const TRUSTED_GROWTH = 4;
const MAY_LOOP = /\b(?:select|update|delete)\b/i;

export class Vetter {
  readonly #node: Node;
  #trusted = new WeakMap<Classified, { readonly rows: number; readonly tookMs: number }>();
  /** The limits that commands have exceeded lately, by their hashes. */
  readonly #refused = new Map<string, number>();

  constructor(node: Node) {
    this.#node = node;
    node.machine.on('replaced', () => {
      this.#trusted = new WeakMap();
      this.#refused.clear();
    });
  }

  /** Returns how many of the command's statements must be tried; usually none. */
  countSuspects(command: Command, limits: TimeLimits): number {
    const limitMs = this.#limitOf(command, limits);
    const statements = classifyCommand(command);
    if (this.#missingFunction(statements) !== undefined) return statements.length;
    if (limitMs === Infinity) return 0;
    try {
      return this.#count(statements, this.#node.machine.state?.reader.costs, limitMs);
    } catch {
      // The file cannot be read, which the node finds out itself.
      return this.#count(statements, undefined, limitMs);
    }
  }

  /** How long a write will probably occupy each replica; 0 if it is cheap. */
  expectedMs(command: Command): number {
    const { state, timing } = this.#node.machine;
    const isCostly = (statement: Classified): boolean =>
      state !== undefined && state.reader.costs.of(statement).worst > TIME_LIMITS.inlineRowsMax;
    try {
      return classifyCommand(command).some(isCostly) ? timing.expectedMs(command) : 0;
    } catch {
      // As in `countSuspects`.
      return 0;
    }
  }

  /** @throws SqlError SQL_TIMED_OUT, or another reason why the try did not finish */
  async vet(command: WriteCommand, count: number, limits: TimeLimits): Promise<void> {
    const limitMs = this.#limitOf(command, limits);
    const missing = this.#missingFunction(classifyCommand(command));
    if (missing !== undefined) throw missing;
    const bytes = commandCodec.encode({ ...command, seed: new Uint8Array(0) });
    const key = createHash('sha256').update(bytes).digest('base64');
    // A caller that retries in a loop would keep this replica from applying the log.
    if ((this.#refused.get(key) ?? 0) >= limitMs) throw timedOut(limitMs);
    for (;;) {
      try {
        return await this.#rehearse(command, count, limitMs);
      } catch (error) {
        if (isSqlError(error, 'SQL_TIMED_OUT')) {
          this.#refused.set(key, limitMs);
          realTime.setTimeout(() => this.#refused.delete(key), TIME_LIMITS.refusedMs).unref();
        }
        // OR ROLLBACK ends a rehearsal. The log decides about that, as about any statement's error.
        if (isSqlError(error, 'SQLITE_CONSTRAINT')) return;
        const isRepaired = isClusterError(error, 'STOPPED', 'STATE_DAMAGED');
        if (!isRepaired || this.#node.cluster.failure !== undefined) throw error;
        this.#node.machine.reportIfDamage(error);
        await sleep(TIME_LIMITS.lockedRetryMsMax);
      }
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

  #count(statements: readonly Classified[], costs: Costs | undefined, limitMs: number): number {
    const rowsMax = limitMs * TIME_LIMITS.rowsPerMs;
    let count = 0;
    // An earlier statement may have filled a table, or dropped an index.
    let isOutdated = false;
    for (let at = 0; at < statements.length; at++) {
      const statement = statements[at]!;
      const cost: Cost = isOutdated ? UNKNOWN_COST : (costs?.of(statement) ?? UNKNOWN_COST);
      const isSuspect =
        cost === UNKNOWN_COST
          ? MAY_LOOP.test(statement.sql)
          : cost.worst > rowsMax &&
            (cost.nested > rowsMax || !this.#isTrusted(statement, cost.worst, limitMs));
      if (isSuspect && !isMaintenance(statement)) count = at + 1;
      if (at === statements.length - 1) break;
      const isFilling = statement.kind === 'insert' && cost.worst > TIME_LIMITS.inlineRowsMax;
      isOutdated ||= isFilling || isMaintenance(statement) || statement.kind === 'createTable';
    }
    return count;
  }

  #isTrusted(statement: Classified, rows: number, limitMs: number): boolean {
    const run = this.#trusted.get(statement);
    if (run === undefined) return false;
    return rows <= TRUSTED_GROWTH * run.rows && run.tookMs <= TRUSTED_SHARE * limitMs;
  }

  async #rehearse(command: WriteCommand, count: number, limitMs: number): Promise<void> {
    const { rehearsals, reader } = await readCurrent(this.#node, (state) => state, untimed());
    const statements = classifyCommand(command);
    const steps = statements.slice(0, count).map(({ kind, sql }, at): Step => {
      const values = 'statements' in command ? command.statements[at]!.values : [];
      return kind === 'foreignKeysOff' ? KEYS_OFF : { sql, values, mode: 'write' };
    });
    const draft = new Draft(this.#node.machine.nowMs);
    const areForeignKeysOff = statements.some(({ kind }) => kind === 'foreignKeysOff');
    draft.header = { ...draft.header, areForeignKeysOff };
    const job = { draft, pending: new Map(), limits: { statementTimeoutMs: limitMs } };
    const outcomes = await rehearsals.run(job, steps);
    await rehearsals.end(draft, 'discard');
    if (command.kind !== 'statements' || outcomes.at(-1)?.ok === false) return;
    for (const statement of statements.slice(0, count)) {
      const rows = reader.costs.of(statement).worst;
      this.#trusted.set(statement, { rows, tookMs: draft.writingMs });
    }
  }
}
