import { createHash } from 'node:crypto';
import { ParametersTooLarge, SqlError } from '../errors.ts';
import { SQL_LIMITS, TIME_LIMITS, TRANSACTION_LIMITS } from '../limits.ts';
import { memoryBytesMax } from '../memory.ts';
import { type CommandOf, type LoggedStep, stepMeter } from '../sql/command-codec.ts';
import type { TransactionHeader } from '../sql/command-codec.ts';
import { newSeed } from '../sql/commands.ts';
import type { Counters } from '../sql/counters.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { withLazyRowid } from '../sql/rows.ts';
import { transactionId } from '../sql/write-lock.ts';
import type { SqlValue } from '../types.ts';
import type { Block, ValueFile } from './value-file.ts';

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
/** Estimates of memory: for a step and a value besides their contents, and for a list's element. */
const STEP_BYTES = 200;
const VALUE_BYTES = 24;
const ELEMENT_BYTES = 24;

/** Stands for a query that is not kept. No result matches it, so the draft cannot be verified. */
const FORGOTTEN: Recorded = {
  sql: 'SELECT NULL',
  values: [],
  mode: 'first',
  hasFailed: false,
  fingerprint: '',
  rowid: 0,
  isRowidRead: true,
};

/** A write whose values are in a file. They are an own property, so that a copy of it has them. */
class Filed implements Recorded {
  static readonly #VALUES = {
    enumerable: true,
    get(this: Filed): Step['values'] {
      return this.#replaced ?? this.#file.read(this.#block, this.#at);
    },
    set(this: Filed, values: Step['values']): void {
      if (values !== this.values) this.#replaced = values;
    },
  };

  declare values: Step['values'];
  readonly sql: string;
  readonly mode = 'write';
  readonly hasFailed: boolean;
  readonly fingerprint: string;
  rowid: number | bigint;
  isRowidRead: boolean;
  readonly #file: ValueFile;
  readonly #block: Block;
  readonly #at: number;
  #replaced: Step['values'] | undefined;

  constructor(step: Recorded, file: ValueFile) {
    this.sql = step.sql;
    this.hasFailed = step.hasFailed;
    this.fingerprint = step.fingerprint;
    this.rowid = step.rowid;
    this.isRowidRead = step.isRowidRead;
    this.#file = file;
    [this.#block, this.#at] = file.add(step.values, memoryOf(step.values));
    Object.defineProperty(this, 'values', Filed.#VALUES);
  }
}

/** A query is not in the log at all. A character has at most 3 bytes. */
export const fitsEntry = (step: Step): boolean =>
  step.mode !== 'write' ||
  3 * (step.sql.length + memoryOf(step.values)) < SQL_LIMITS.commandBytesMax ||
  stepMeter()(step) <= SQL_LIMITS.commandBytesMax;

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
  readonly #file: ValueFile | undefined;
  readonly #measure = stepMeter();
  /** The texts that its steps keep in memory. */
  readonly #texts = new Set<string>();
  readonly #memoryBytes = { writes: 0, queries: 0 };
  /** The step that has set the counter `rowid`. */
  #lastInsert: Recorded | undefined;
  /** Of its writes in the log. */
  #bytes = 0;
  #isFinal = true;

  /** @param file without one, all values stay in memory */
  constructor(timeMs: number, file?: ValueFile) {
    this.#file = file;
    this.header = { seed: newSeed(), timeMs, areForeignKeysOff: false };
  }

  /** The lock's `lastWrite` once it has been applied. */
  get id(): number {
    return transactionId(this.header.seed, this.after);
  }

  /** True if its commit cannot fail, and it is cheap to repeat. */
  get canBeBuiltOn(): boolean {
    const isSmall = Math.max(this.#bytes, this.#memoryBytes.writes) <= PART_BYTES;
    const isCheap = isSmall && this.writingMs <= TIME_LIMITS.quickMs;
    return isCheap && this.#isFinal && !this.header.areForeignKeysOff;
  }

  /** Call it before a step runs. @throws SqlError SQL_TOO_LARGE */
  reserve(step: Step): void {
    const { writes, queries } = this.#memoryBytes;
    if (writes + queries > memoryBytesMax()) {
      const limit = `${Math.round(memoryBytesMax() / 2 ** 20)} MiB`;
      throw new SqlError(
        'SQL_TOO_LARGE',
        `the transaction's ${this.steps.length} statements need more than ${limit}, which is half ` +
          "of this process's memory: split it, or pass its values as parameters",
      );
    }
    if (step.mode !== 'write') return;
    const { bytesMax } = TRANSACTION_LIMITS;
    const { commandBytesMax } = SQL_LIMITS;
    const bytes = this.#measure(step);
    if (!fitsEntry(step)) {
      const fault = `a statement with its parameters has more than ${commandBytesMax} bytes`;
      throw new ParametersTooLarge('SQL_TOO_LARGE', `${fault}: split it`);
    }
    if (this.#bytes + bytes > bytesMax) {
      const fault = `the transaction writes more than ${bytesMax} bytes`;
      throw new SqlError('SQL_TOO_LARGE', `${fault}: split it`);
    }
    this.#bytes += bytes;
  }

  /** Returns the outcome for the caller. */
  record({ sql, values, mode }: Step, outcome: StepOutcome, tookMs: number): StepOutcome {
    if (mode !== 'write' && this.#memoryBytes.queries > keptQueriesBytes()) {
      this.#memoryBytes.queries += ELEMENT_BYTES;
      this.steps.push(FORGOTTEN);
      return outcome;
    }
    const fingerprint = fingerprintOf(outcome);
    const rowid = outcome.ok ? outcome.value.lastInsertRowid : 0;
    const hasFailed = !outcome.ok;
    const isRowidRead = rowid === 0;
    const step = this.#keep({ sql, values, mode, hasFailed, fingerprint, rowid, isRowidRead });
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

  #keep(step: Recorded): Recorded {
    const memory = this.#memoryBytes;
    const kind = step.mode === 'write' ? 'writes' : 'queries';
    const isFiled = kind === 'writes' && memory.writes > TRANSACTION_LIMITS.keptWritesBytes;
    const kept = isFiled && this.#file !== undefined ? new Filed(step, this.#file) : step;
    memory[kind] += STEP_BYTES + (kept === step ? memoryOf(step.values) : 0);
    if (!this.#texts.has(step.sql)) memory[kind] += STEP_BYTES + step.sql.length;
    this.#texts.add(step.sql);
    this.steps.push(kept);
    return kept;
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
  *entries(how: 'keep' | 'undo'): Generator<CommandOf<'part' | 'replay'>> {
    const header = { ...this.header, after: this.after };
    let statements: LoggedStep[] = [];
    let measure = stepMeter();
    let [number, bytes] = [0, 0];
    for (const step of how === 'keep' ? this.steps : []) {
      if (step.mode !== 'write') continue;
      if (this.#bytes > PART_BYTES) bytes += measure(step);
      if (bytes > PART_BYTES && statements.length > 0) {
        yield { kind: 'part', ...header, number: number++, statements };
        statements = [];
        bytes = (measure = stepMeter())(step);
      }
      statements.push({ sql: step.sql, values: step.values, hasFailed: step.hasFailed });
    }
    yield { kind: 'replay', ...header, number, statements };
  }
}

const keptQueriesBytes = (): number =>
  Math.min(TRANSACTION_LIMITS.keptQueriesBytes, memoryBytesMax() / 4);

export function memoryOf(values: Step['values']): number {
  let bytes = 0;
  for (const value of values)
    bytes += VALUE_BYTES + ((value as { length?: number } | null)?.length ?? 0);
  return bytes;
}

export function fingerprintOf(outcome: StepOutcome): string {
  if (!outcome.ok) return `${outcome.error.code} ${outcome.error.message}`;
  const { changes, columns, rows } = outcome.value;
  let text = `${changes} ${columns.join()}`;
  for (const row of rows) for (const value of row) text += textOf(value);
  return text.length < HASHED_FROM_CHARS ? text : hashOf(text);
}

function textOf(value: SqlValue): string {
  if (typeof value === 'string') return `\0${value.length}'${value}`;
  return typeof value === 'object' && value !== null ? `\0x${hashOf(value)}` : `\0${value}`;
}

const hashOf = (data: string | Uint8Array): string =>
  createHash('sha256').update(data).digest('base64');
