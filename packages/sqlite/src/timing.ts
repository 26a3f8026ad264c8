/* The time limits of one database, and the log of its slow statements. */
import { type CallOptions, realTime } from '@bellwether/basics';
import { SqlError } from './errors.ts';
import { TIME_LIMITS } from './limits.ts';
import type { Classified } from './sql/classify.ts';
import type { Command } from './sql/command-codec.ts';
import { titleOf } from './sql/migrations.ts';
import { tokensOf } from './sql/tokens.ts';
import type { SqliteOptions, TimeLimits } from './types.ts';

export type TimingOptions = TimeLimits & Pick<SqliteOptions, 'slowStatementMs'>;

/** A warning needs an operator. */
export type Log = (text: string, level: 'info' | 'warn') => void;

const SHOWN_CHARS_MAX = 200;
const REPORTS_MAX = 100;

export class Timing {
  readonly log: Log;
  readonly slowMs: number;
  readonly #options: TimingOptions;
  readonly #reported = new Set<string>();
  #reportedSinceMs = 0;

  constructor(options: TimingOptions = {}, log: Log = () => undefined) {
    this.log = log;
    this.slowMs = options.slowStatementMs ?? TIME_LIMITS.slowMs;
    this.#options = options;
  }

  /** @param passRows see `Costs.passRowsOf` */
  writeLimitMs(call: TimeLimits, passRows = 0): number {
    const { writeMs, msPerRow, longMs } = TIME_LIMITS;
    return this.#chosenLimitMs(call) ?? Math.min(longMs, writeMs + passRows * msPerRow);
  }

  /** Undefined unless the program has set one. */
  transactionLimitMs(call: TimeLimits): number | undefined {
    return call.transactionTimeoutMs ?? this.#options.transactionTimeoutMs;
  }

  readLimitMs(call: TimeLimits): number {
    return this.#chosenLimitMs(call) ?? TIME_LIMITS.longMs;
  }

  /** Whether the program counts on stopping the call's statements. */
  isStrict(call: TimeLimits & Pick<CallOptions, 'signal'>): boolean {
    return call.signal !== undefined || (this.#chosenLimitMs(call) ?? Infinity) < Infinity;
  }

  /** For a statement that only this replica has run. Writes are reported when they are applied. */
  onRun(statement: Classified, tookMs: number): void {
    if (!statement.isQuery || tookMs < this.slowMs) return;
    this.#report(`slow query (${Math.round(tookMs)} ms)`, shownSql(statement.sql));
  }

  onApplied(command: Command, index: number, tookMs: number): void {
    if (tookMs < this.slowMs || !('seed' in command)) return;
    this.#report(`slow write at index ${index} (${Math.round(tookMs)} ms)`, shownCommand(command));
  }

  /** Reports a statement that was stopped, and returns its caller's error. */
  onTimedOut(sql: string, limitMs: number): SqlError {
    this.#report(`stopped a statement after ${limitMs} ms`, shownSql(sql));
    return timedOut(limitMs);
  }

  #chosenLimitMs(call: TimeLimits): number | undefined {
    return call.statementTimeoutMs ?? this.#options.statementTimeoutMs;
  }

  #report(what: string, subject: string): void {
    const nowMs = realTime.nowMs();
    if (nowMs - this.#reportedSinceMs > TIME_LIMITS.reportGapMs) {
      this.#reported.clear();
      this.#reportedSinceMs = nowMs;
    }
    const key = what.replace(/\d+/g, '') + subject;
    if (this.#reported.has(key) || this.#reported.size >= REPORTS_MAX) return;
    this.#reported.add(key);
    this.log(`${what}: ${subject}`, 'warn');
  }
}

export function timedOut(limitMs: number): SqlError {
  return new SqlError(
    'SQL_TIMED_OUT',
    `the statement was stopped after ${limitMs} ms, and changed nothing: check its joins and ` +
      'indexes, or give it more time with db.with({ statementTimeoutMs })',
  );
}

export function shownCommand(command: Command): string {
  if (command.kind === 'migrate') return titleOf(command);
  if (command.kind === 'transaction') return `the transaction ${JSON.stringify(command.name)}`;
  if (command.kind === 'script') return shownSql(command.sql);
  if (!('statements' in command)) return command.kind;
  return shownSql([...new Set(command.statements.map(({ sql }) => sql))].join('; '));
}

/** One line, without the text literals, which may be secret. */
function shownSql(sql: string): string {
  let shown = '';
  let end = 0;
  for (const { type, text, start } of tokensOf(sql)) {
    shown += (start > end && shown !== '' ? ' ' : '') + (type === 'string' ? "'...'" : text);
    end = start + text.length;
    if (shown.length > SHOWN_CHARS_MAX) break;
  }
  const line = shown.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?');
  return line.length > SHOWN_CHARS_MAX ? `${line.slice(0, SHOWN_CHARS_MAX)}...` : line;
}
