/*
 * Commits the statements between BEGIN and COMMIT. They are collected first, so that the
 * application's writes never wait for a person or a pipe.
 */
import { isClusterError } from '@bellwether/cluster';
import { isSqlError, type Queries, type ResultSet, type Statement } from '@bellwether/sqlite';
import { savepointSql } from '@bellwether/sqlite/internal';
import { hasRows, type Step } from './sql-input.ts';

const KEYS_OFF = 'PRAGMA foreign_keys=OFF;\n';
const NOT_IN_BATCH = /^(savepoint|release|rollback) |^pragma foreign_keys [=(] (off|false|no|0)/;
/** One call of an interactive transaction. It fits the replica's cache of statements several times. */
const BATCH = { statements: 100, characters: 256 * 1024 };

const BATCHES_PER_TIMEOUT = 200;

const longText = (statements: number): string =>
  `warning: other writes wait for this transaction of ${statements} statements. If you need none ` +
  'of its results, and the database is small, --as-dump loads the file faster';

interface Collected {
  readonly steps: readonly Step[];
  readonly areKeysOff: boolean;
  /** How long each call of the transaction may take. */
  readonly timeoutMs: number;
}

/**
 * Uses one write where it can, and else an interactive transaction.
 *
 * @returns the result of each step; none if foreign keys are off, and no step has rows
 * @throws SqlError with the step's position as `statementIndex`
 */
export async function commit(database: Queries, collected: Collected): Promise<ResultSet[]> {
  const { steps, areKeysOff } = collected;
  if (areKeysOff && steps.some(hasRows)) {
    try {
      return await interactively(database, collected, 'commit');
    } catch (error) {
      // Only a script may have all that a dump has.
      if (!isSqlError(error, 'SQL_REFUSED') && !isClusterError(error, 'VERSION_NOT_SUPPORTED'))
        throw error;
    }
  }
  try {
    if (areKeysOff) return await asScript(database, steps).then(() => []);
    if (!steps.some(({ opening }) => NOT_IN_BATCH.test(opening))) {
      return await database.executeBatch(steps.map(({ text }) => ({ sql: text })));
    }
  } catch (error) {
    if (!isSqlError(error, 'SQL_TOO_LARGE') || error.statementIndex !== undefined) throw error;
  }
  return interactively(database, collected, 'commit');
}

/** Like `commit`, but only for the results. */
export const tryOut = (database: Queries, collected: Collected): Promise<ResultSet[]> =>
  interactively(database, collected, 'rollback');

/** With these first lines, a script may have what a dump has. Version 1 refuses the BEGIN. */
async function asScript(database: Queries, steps: readonly Step[]): Promise<void> {
  const body = steps.map(({ text }) => `${text};\n`).join('');
  try {
    await at((index) => index - 2, database.exec(`${KEYS_OFF}BEGIN TRANSACTION;\n${body}COMMIT`));
  } catch (error) {
    const isOld = isSqlError(error, 'SQL_REFUSED') && error.statementIndex === -1;
    if (!isOld && !isClusterError(error, 'VERSION_NOT_SUPPORTED')) throw error;
    await at((index) => index - 1, database.exec(KEYS_OFF + body));
  }
}

async function interactively(
  database: Queries,
  collected: Collected,
  end: 'commit' | 'rollback',
): Promise<ResultSet[]> {
  const { steps, areKeysOff, timeoutMs } = collected;
  const results: ResultSet[] = [];
  const batches = batchesOf(steps);
  const isLong = batches.length > BATCHES_PER_TIMEOUT;
  if (isLong && end === 'commit') process.stderr.write(`${longText(steps.length)}\n`);
  // The replicas execute all statements in the commit's last entry.
  const wholeMs = timeoutMs * Math.ceil(batches.length / BATCHES_PER_TIMEOUT);
  const tx = await (isLong ? database.with({ timeoutMs: wholeMs }) : database).begin();
  try {
    if (areKeysOff) await tx.exec(KEYS_OFF);
    for (const batch of batches) {
      tx.extend(timeoutMs);
      results.push(...(await tx.executeBatch(batch)));
    }
    await tx[end]();
  } catch (error) {
    await tx.rollback();
    if (isSqlError(error)) error.statementIndex = results.length + (error.statementIndex ?? 0);
    throw error;
  }
  return results;
}

/** Other writes wait for a transaction, so it must not spend a round trip on each statement. */
function batchesOf(steps: readonly Step[]): Statement[][] {
  const batches: Statement[][] = [];
  for (let start = 0; start < steps.length; start += batches.at(-1)!.length) {
    batches.push(steps.slice(start, batchEnd(steps, start)).map(({ text }) => ({ sql: text })));
  }
  return batches;
}

/** A batch has a savepoint of its own, so any other must lie within it, or be sent alone. */
function batchEnd(steps: readonly Step[], start: number): number {
  const open: string[] = [];
  let end = start + 1;
  let characters = 0;
  for (let next = start; next < Math.min(steps.length, start + BATCH.statements); next++) {
    const { text } = steps[next]!;
    if ((characters += text.length) > BATCH.characters) break;
    const [, verb, name] = /^(\w+)[^"]*(.*)/s.exec(savepointSql(text) ?? '') ?? [];
    if (verb === 'SAVEPOINT') open.push(name!);
    else if (verb !== undefined) {
      if (open.at(-1) !== name) break;
      if (verb === 'RELEASE') open.pop();
    }
    if (open.length === 0) end = next + 1;
  }
  return end;
}

/** Converts the position of a failed statement in a script to that of its step. */
async function at(stepOf: (index: number) => number, script: Promise<unknown>): Promise<void> {
  try {
    await script;
  } catch (error) {
    if (isSqlError(error) && error.statementIndex !== undefined) {
      error.statementIndex = stepOf(error.statementIndex);
    }
    throw error;
  }
}
