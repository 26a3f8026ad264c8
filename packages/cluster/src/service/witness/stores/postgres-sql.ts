/* SQL that means the same whatever a session's settings are. All of it is ASCII, as are its results. */
import { STORE_LIMITS } from './limits.ts';
import type { Rows } from './postgres-session.ts';

/** Begins each transaction. */
export const PREAMBLE = [
  `SET LOCAL statement_timeout = ${STORE_LIMITS.statementTimeoutMs}`,
  `SET LOCAL lock_timeout = ${STORE_LIMITS.statementTimeoutMs}`,
  // READ WRITE fails on a standby, whose rows may be outdated.
  'SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE',
  'SET LOCAL synchronous_commit = on',
  // Only a session's own default is overridden. An administrator's may fence a former primary.
  "SELECT set_config('transaction_read_only', reset_val, true) FROM pg_catalog.pg_settings " +
    "WHERE name = 'default_transaction_read_only' " +
    "AND current_setting('default_transaction_read_only') = 'on'",
].join('; ');

/** Sets the role until the transaction ends. @param role undefined for that of a new session */
export const actAs = (role: string | undefined): string =>
  // Without the condition, some versions of PostgreSQL would not restore the program's SET ROLE.
  "SELECT set_config('session_authorization', NULL, true) WHERE current_user = session_user; " +
  `SET LOCAL role TO ${role === undefined ? 'DEFAULT' : identifier(role)}`;

/** A message of several statements takes no parameters. */
export const literal = (text: string): string =>
  `convert_from(decode('${Buffer.from(text).toString('hex')}', 'hex'), 'UTF8')`;

export function identifier(name: string): string {
  const escape = (it: string): string => `\\+${it.codePointAt(0)!.toString(16).padStart(6, '0')}`;
  const escaped = name.replaceAll(/[^\w-]/gu, escape);
  return escaped === name ? `"${name}"` : `U&"${escaped}"`;
}

/** Wraps an expression of the type text for `textIn`. */
export const encoded = (expression: string): string =>
  `'x' || encode(convert_to(${expression}, 'UTF8'), 'hex')`;

/** Decodes a column of `encoded`. Undefined if no row has it. */
export function textIn(rows: Rows, column: string): string | undefined {
  const row = rows.find((it) => column in it);
  if (row === undefined) return undefined;
  const text = String(row[column]);
  if (/^x[\da-f]*$/i.test(text)) return Buffer.from(text.slice(1), 'hex').toString();
  throw new Error("the pool's type parser changes text. Give the witness a pool of its own");
}
