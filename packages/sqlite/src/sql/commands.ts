/** The commands of the log. Their builders run on the proposer, and refuse what they can there. */
import { randomFillSync } from 'node:crypto';
import { kindOf } from '@bellwether/basics';
import { valueCodec } from '@bellwether/cluster';
import { ParametersTooLarge, SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { Statement } from '../types.ts';
import { checkedText, checkInWrite, type Classified, classify } from './classify.ts';
import {
  type BoundStatement,
  type Command,
  type CommandOf,
  encodedBytes,
  hasWholeReal,
  SEED_BYTES,
} from './command-codec.ts';
import { atStatement, refused } from './failures.ts';
import { badArgument, valuesFor, wellFormed } from './parameters.ts';
import { classifyScript } from './script.ts';

export { callCodec, type Command, commandCodec } from './command-codec.ts';

export const argumentsCodec = valueCodec<readonly unknown[]>();

export function statementCommand(statement: Statement): CommandOf<'statements'> {
  const statements = [bind(statement)];
  if (classify(statement.sql).isTemporary) {
    const remedy =
      'it ends with its call; create and use it in one exec(), batch() or transaction()';
    throw refused('a TEMP object by itself', remedy);
  }
  const command = { kind: 'statements', seed: newSeed(), statements } as const;
  return isSmall(statements[0]!) ? command : withinLimit(command);
}

export function batchCommand(batch: readonly (string | Statement)[]): CommandOf<'statements'> {
  if (!Array.isArray(batch)) throw badArgument(`the batch is ${kindOf(batch)}: pass an array`);
  if (batch.length > SQL_LIMITS.batchStatementsMax) {
    throw tooLarge(`a batch has ${batch.length} statements`, SQL_LIMITS.batchStatementsMax);
  }
  const statements = Array.from(batch, (statement: string | Statement, at) => {
    try {
      return bind(typeof statement === 'string' ? { sql: statement } : statement);
    } catch (error) {
      throw atStatement(error, at);
    }
  });
  return withinLimit({ kind: 'statements', seed: newSeed(), statements });
}

export function scriptCommand(sql: string): CommandOf<'script'> {
  const command = withinLimit({ kind: 'script', seed: newSeed(), sql: checkedText(sql) });
  classifyScript(sql);
  return command;
}

/** @param number the migration's position in the list, from 1 */
export function migrateCommand(number: number, name: string, sql: string): CommandOf<'migrate'> {
  const script = scriptCommand(sql);
  return withinLimit({ ...script, kind: 'migrate', number, name: wellFormed(name) });
}

export function transactionCommand(
  name: string,
  args: readonly unknown[],
): CommandOf<'transaction'> {
  let bytes: Uint8Array;
  try {
    bytes = argumentsCodec.encode(args);
  } catch (cause) {
    const message = `an argument of ${name} cannot be replicated: ${(cause as Error).message}`;
    throw new SqlError('SQL_BAD_ARGUMENT', message, { cause });
  }
  return withinLimit({ kind: 'transaction', seed: newSeed(), name, args: bytes });
}

/** The first version of the state machine whose log can hold a whole number as a REAL. */
export const REAL_VERSION = 4;
/** And a write with a deadline. */
export const DEADLINE_VERSION = 4;

/** The first version of the state machine that accepts the command's SQL and its values. */
export function sqlVersionOf(command: Command): number {
  if ('statements' in command && command.statements.some(hasWholeReal)) return REAL_VERSION;
  if ('deadlineMs' in command) return DEADLINE_VERSION;
  // A transaction's steps may be savepoints, and only its pragmas can need more than version 2.
  const statements =
    command.kind === 'replay' || command.kind === 'part'
      ? command.statements
          .filter(({ sql }) => /^pragma\b/i.test(sql))
          .map(({ sql }) => classify(sql))
      : classifyCommand(command);
  return statements.reduce((highest, { version }) => Math.max(highest, version), 1);
}

/** A write asks for its statements several times, and a batch may have more than `classify` caches. */
const classifiedOf = new WeakMap<BoundStatement, Classified>();

function classifyKept(statement: BoundStatement): Classified {
  const classified = classifiedOf.get(statement) ?? classify(statement.sql);
  classifiedOf.set(statement, classified);
  return classified;
}

/** The statements of a batch, a script or a migration. */
export function classifyCommand(command: Command): readonly Classified[] {
  if (command.kind === 'statements') {
    const { statements } = command;
    const isCached = statements.length < SQL_LIMITS.cachedStatementsMax;
    return statements.map(isCached ? ({ sql }) => classify(sql) : classifyKept);
  }
  return 'sql' in command ? classifyScript(command.sql) : [];
}

function bind(statement: Statement): BoundStatement {
  if (typeof statement !== 'object' || statement === null) {
    throw badArgument(`the statement is ${kindOf(statement)}: pass { sql, params }`);
  }
  const classified = classify(statement.sql);
  checkInWrite(classified);
  return { sql: classified.sql, values: valuesFor(classified.placeholders, statement.params) };
}

/** Saves measuring the usual write. A character has at most 3 bytes, and a value 9 besides. */
function isSmall({ values }: BoundStatement): boolean {
  let length = 0;
  for (const value of values) length += 3 + ((value as { length?: number } | null)?.length ?? 0);
  return 3 * length < SQL_LIMITS.commandBytesMax - 2 * SQL_LIMITS.statementBytesMax;
}

function withinLimit<C extends Command>(command: C): C {
  const bytes = encodedBytes(command);
  if (bytes <= SQL_LIMITS.commandBytesMax) return command;
  const error = tooLarge(`a write has ${bytes} bytes`, SQL_LIMITS.commandBytesMax);
  if (command.kind === 'statements' && command.statements.some(({ values }) => values.length > 0))
    throw new ParametersTooLarge(error.code, error.message);
  if ('sql' in command)
    error.message +=
      ', use tx.exec() in a transaction, or load a dump with importFrom or "bellwether sql"';
  throw error;
}

const tooLarge = (fault: string, limit: number): SqlError =>
  new SqlError('SQL_TOO_LARGE', `${fault}, and the limit is ${limit}: split it into several calls`);

/** One call of the system's generator costs as much as a whole command, so it serves many. */
const SEEDS_PER_POOL = 256;
let pool = new Uint8Array(0);
let poolOffset = 0;

export function newSeed(): Uint8Array {
  if (poolOffset === pool.length) {
    pool = randomFillSync(new Uint8Array(SEEDS_PER_POOL * SEED_BYTES));
    poolOffset = 0;
  }
  return pool.subarray(poolOffset, (poolOffset += SEED_BYTES));
}
