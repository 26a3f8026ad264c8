import { createHash } from 'node:crypto';
import { SqlError } from '../errors.ts';
import { SQL_LIMITS, TIME_LIMITS, TRANSACTION_LIMITS } from '../limits.ts';
import { type CommandOf, type LoggedStep, stepMeter } from '../sql/command-codec.ts';
import type { TransactionHeader } from '../sql/command-codec.ts';
import { newSeed } from '../sql/commands.ts';
import type { Counters } from '../sql/counters.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { withLazyRowid } from '../sql/rows.ts';
import { transactionId } from '../sql/write-lock.ts';
import type { SqlValue } from '../types.ts';

interface Recorded extends Step, LoggedStep {
  values: Step['values'];
  /** What the caller has seen of it, except for the rowid. */
  readonly fingerprint: string;
  /** It follows the latest rehearsal until something has read it. */
  rowid: number | bigint;
  isRowidRead: boolean;
}

/** Small, so that the parts of a large transaction do not hold up heartbeats and renewals. */
const PART_BYTES = 1024 * 1024;
const HASHED_FROM_CHARS = 128;

/** A transaction that has not been committed: its statements, and the results that they had. */
export class Draft {
  readonly steps: Recorded[] = [];
  /** The counters that its steps have set. */
  readonly counters: Partial<Counters> = {};
  header: TransactionHeader;
  /** The lock's `lastWrite` in the state in which the steps had these results; NaN if unknown. */
  after = Number.NaN;
  writes = 0;
  writingMs = 0;
  readonly #measure = stepMeter();
  /** The step that has set the counter `rowid`. */
  #lastInsert: Recorded | undefined;
  #bytes = 0;
  #isFinal = true;

  constructor(timeMs: number) {
    this.header = { seed: newSeed(), timeMs, areForeignKeysOff: false };
  }

  /** The lock's `lastWrite` once it has been applied. */
  get id(): number {
    return transactionId(this.header.seed, this.after);
  }

  /** True if its commit cannot fail, and it is cheap to repeat. */
  get canBeBuiltOn(): boolean {
    const isCheap = this.writingMs <= TIME_LIMITS.quickMs && this.#bytes <= PART_BYTES;
    return isCheap && this.#isFinal && !this.header.areForeignKeysOff;
  }

  /** Call it before a step runs. @throws SqlError SQL_TOO_LARGE */
  reserve(step: Step): void {
    const { bytesMax, statementsMax } = TRANSACTION_LIMITS;
    const bytes = this.#measure(step);
    const mayNotFit = step.mode === 'write' && bytes > PART_BYTES;
    if (mayNotFit && stepMeter()(step) > SQL_LIMITS.commandBytesMax) {
      throw tooLarge('a statement with its parameters', `${SQL_LIMITS.commandBytesMax} bytes`);
    }
    if (this.#bytes + bytes > bytesMax) throw tooLarge('the transaction', `${bytesMax} bytes`);
    if (this.steps.length >= statementsMax) {
      throw tooLarge('the transaction', `${statementsMax} statements`);
    }
    this.#bytes += bytes;
  }

  /** Returns the outcome for the caller. */
  record({ sql, values, mode }: Step, outcome: StepOutcome, tookMs: number): StepOutcome {
    const fingerprint = fingerprintOf(outcome);
    const rowid = outcome.ok ? outcome.value.lastInsertRowid : 0;
    const hasFailed = !outcome.ok;
    const step = { sql, values, mode, hasFailed, fingerprint, rowid, isRowidRead: rowid === 0 };
    this.steps.push(step);
    if (mode !== 'write') return outcome;
    this.#count(step, outcome);
    this.writes += 1;
    this.writingMs += tookMs;
    this.#isFinal &&= outcome.isFinal;
    if (!outcome.ok || step.isRowidRead) return outcome;
    const read = (): number | bigint => {
      step.isRowidRead = true;
      return step.rowid;
    };
    return { ...outcome, value: withLazyRowid({ ...outcome.value }, read) };
  }

  /** Accepts a step's outcome on another state, unless the caller has seen a different one. */
  adopt(step: Recorded, outcome: StepOutcome): boolean {
    const rowid = outcome.ok ? outcome.value.lastInsertRowid : 0;
    if (fingerprintOf(outcome) !== step.fingerprint) return false;
    if (step.isRowidRead && rowid !== step.rowid) return false;
    step.rowid = rowid;
    if (step.mode === 'write') this.#count(step, outcome);
    return true;
  }

  /** Returns the counters for a step that has them in its text. */
  readCounters(): Partial<Counters> {
    if (this.#lastInsert !== undefined) this.#lastInsert.isRowidRead = true;
    return this.counters;
  }

  #count(step: Recorded, outcome: StepOutcome): void {
    if (outcome.ok && outcome.counters?.rowid !== undefined) this.#lastInsert = step;
    Object.assign(this.counters, outcome.ok ? outcome.counters : { changes: 0 });
  }

  /** An entry without statements only confirms that the results are still those of the database. */
  entries(how: 'keep' | 'undo'): CommandOf<'part' | 'replay'>[] {
    const parts: LoggedStep[][] = [[]];
    let measure = stepMeter();
    let bytes = 0;
    for (const step of how === 'keep' ? this.steps : []) {
      if (step.mode !== 'write') continue;
      if (this.#bytes > PART_BYTES) bytes += measure(step);
      if (bytes > PART_BYTES && parts.at(-1)!.length > 0) {
        parts.push([]);
        bytes = (measure = stepMeter())(step);
      }
      parts.at(-1)!.push(step);
    }
    const { seed, timeMs, areForeignKeysOff } = this.header;
    return parts.map((statements, number) => {
      const kind = number === parts.length - 1 ? 'replay' : 'part';
      return { kind, seed, timeMs, areForeignKeysOff, after: this.after, number, statements };
    });
  }
}

const tooLarge = (what: string, limit: string): SqlError =>
  new SqlError('SQL_TOO_LARGE', `${what} has more than ${limit}: split it`);

export function fingerprintOf(outcome: StepOutcome): string {
  if (!outcome.ok) return `${outcome.error.code} ${outcome.error.message}`;
  const { changes, columns, rows } = outcome.value;
  let text = `${changes} ${columns.join()}`;
  for (const row of rows) for (const value of row) text += textOf(value);
  return text.length < HASHED_FROM_CHARS ? text : hashOf(text);
}

/** No text contains a NUL. */
function textOf(value: SqlValue): string {
  if (typeof value === 'string') return `\0'${value}`;
  return typeof value === 'object' && value !== null ? `\0x${hashOf(value)}` : `\0${value}`;
}

const hashOf = (data: string | Uint8Array): string =>
  createHash('sha256').update(data).digest('base64');
