/* The time limits of one database, and what it has learned about its slow statements. */
import { realTime } from '@bellwether/basics';
import { SqlError } from './errors.ts';
import { TIME_LIMITS } from './limits.ts';
import { SqlCache } from './sql/cache.ts';
import type { Classified } from './sql/classify.ts';
import type { Command } from './sql/command-codec.ts';
import type { Cost } from './sql/costs.ts';
import { titleOf } from './sql/migrations.ts';
import { tokensOf } from './sql/tokens.ts';
import type { SqliteOptions, TimeLimits } from './types.ts';

export type TimingOptions = TimeLimits & Pick<SqliteOptions, 'slowStatementMs'>;

/** A warning needs an operator. */
export type Log = (text: string, level: 'info' | 'warn') => void;

const SHOWN_CHARS_MAX = 200;
const REPORTS_MAX = 100;
const LATEST_WEIGHT = 0.125;

export class Timing {
  readonly log: Log;
  readonly slowMs: number;
  readonly #options: TimingOptions;
  #lastRunMs = new WeakMap<Classified, number>();
  readonly #delegated = new SqlCache<{ meanMs?: number }>(() => ({}));
  readonly #reported = new Set<string>();
  #reportedSinceMs = 0;

  constructor(options: TimingOptions = {}, log: Log = () => undefined) {
    this.log = log;
    this.slowMs = options.slowStatementMs ?? TIME_LIMITS.slowMs;
    this.#options = options;
  }

  /** Call it when the measurements are those of other contents. */
  forget(): void {
    this.#lastRunMs = new WeakMap();
    this.#delegated.clear();
  }

  /** Undefined unless the program has set one. */
  chosenLimitMs(call: TimeLimits): number | undefined {
    return call.statementTimeoutMs ?? this.#options.statementTimeoutMs;
  }

  writeLimitMs(call: TimeLimits): number {
    return this.chosenLimitMs(call) ?? TIME_LIMITS.writeMs;
  }

  /** Undefined unless the program has set one. */
  transactionLimitMs(call: TimeLimits): number | undefined {
    return call.transactionTimeoutMs ?? this.#options.transactionTimeoutMs;
  }

  /** Most queries that could be slow stop early, so without a chosen limit they get a chance. */
  isCostlyQuery(query: Classified, cost: Cost, call: TimeLimits): boolean {
    if (cost.worst <= TIME_LIMITS.inlineRowsMax) return false;
    if ((this.#lastRunMs.get(query) ?? 0) > TIME_LIMITS.inlineQueryMsMax) return true;
    return this.mayRunAway(query, cost, call);
  }

  mayRunAway(statement: Classified, { worst, nested }: Cost, call: TimeLimits): boolean {
    if (worst > (this.chosenLimitMs(call) ?? Infinity) * TIME_LIMITS.rowsPerMs) return true;
    const wasQuick = (this.#lastRunMs.get(statement) ?? Infinity) <= TIME_LIMITS.quickMs;
    return nested > (wasQuick ? TIME_LIMITS.trustedRowsMax : TIME_LIMITS.inlineNestedRowsMax);
  }

  /** For a statement that only this replica has run. Writes are reported when they are applied. */
  onRun(statement: Classified, tookMs: number): void {
    this.#lastRunMs.set(statement, tookMs);
    if (!statement.isQuery || tookMs < this.slowMs) return;
    this.#report(`slow query (${Math.round(tookMs)} ms)`, shownSql(statement.sql));
  }

  onApplied(command: Command, index: number, tookMs: number): void {
    if (tookMs < this.slowMs || !('seed' in command)) return;
    this.#report(`slow write at index ${index} (${Math.round(tookMs)} ms)`, shownCommand(command));
  }

  /** How long the child process will probably take for a command. */
  expectedMs(command: Command): number {
    const timeOf = (sql: string) => this.#delegated.get(sql).meanMs ?? TIME_LIMITS.unmeasuredMs;
    return textsOf(command).reduce((sum, sql) => sum + timeOf(sql), 0);
  }

  onDelegated(command: Command, tookMs: number): void {
    const texts = textsOf(command);
    const eachMs = tookMs / texts.length;
    for (const sql of texts) {
      const known = this.#delegated.get(sql);
      known.meanMs = (1 - LATEST_WEIGHT) * (known.meanMs ?? eachMs) + LATEST_WEIGHT * eachMs;
    }
  }

  /** Reports a statement that was stopped, and returns its caller's error. */
  onTimedOut(sql: string, limitMs: number): SqlError {
    this.#report(`stopped a statement after ${limitMs} ms`, shownSql(sql));
    return timedOut(limitMs);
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

function textsOf(command: Command): string[] {
  if ('statements' in command) return command.statements.map(({ sql }) => sql);
  return 'sql' in command ? [command.sql] : [];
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
