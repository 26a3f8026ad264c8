/*
 * Gives a write the counters of its caller, by adding `countersPragma` to it. The values then are in
 * the log, so applying an entry does not depend on who has proposed it.
 */
import { strict as assert } from 'node:assert';
import { isClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { Node, Replica } from '../replica.ts';
import type { Classified } from '../sql/classify.ts';
import { classifyCommand, type Command } from '../sql/commands.ts';
import { type CounterUse, counterUseOf, evaluates, withoutKeeping } from '../sql/counter-uses.ts';
import { type Counters, countersPragma, functionOf } from '../sql/counters.ts';
import { refused } from '../sql/failures.ts';
import { classifyScript } from '../sql/script.ts';
import { statementsOf } from '../sql/tokens.ts';
import type { Outcome } from '../sql/writer.ts';
import type { WriteOptions } from './write-queue.ts';

/** Under this replica's schema. */
export function counterUseOn({ machine }: Node, statements: readonly Classified[]): CounterUse {
  try {
    return counterUseOf(statements, machine.state?.reader.counters);
  } catch {
    // The file cannot be read, which the node finds out itself.
    return counterUseOf(statements, undefined);
  }
}

/** @throws SqlError SQL_REFUSED if a value that is needed is not available */
export function pragmaFor({ needed, wanted, mustKeep }: CounterUse, counters: Counters): string {
  const remedy = 'run both statements in one batch() or transaction()';
  const unknown = needed.find((counter) => counters[counter] === null);
  if (unknown !== undefined) {
    throw refused(`${functionOf(unknown)}() after a write whose outcome is not known`, remedy);
  }
  const changes = wanted.includes('changes') ? (counters.changes ?? 0) : 0;
  if (changes > SQL_LIMITS.recursionStepsMax) {
    throw refused(`changes() after a write of ${changes} rows`, remedy);
  }
  return countersPragma(counters.rowid ?? 0, changes, mustKeep ? 'kept' : undefined);
}

/**
 * @param counters undefined for a script whose release does not send them
 * @throws as `pragmaFor` and `WriteQueue.write`
 */
export function writeWithCounters(
  replica: Replica,
  command: Command,
  options: WriteOptions,
  counters: Counters | undefined,
  use = counterUseOn(replica, classifyCommand(command)),
): Promise<Outcome> {
  const { writes } = replica;
  if (use.refusal !== undefined) return Promise.reject(use.refusal);
  const isUnused = use.wanted.length === 0 && !use.mustKeep;
  if (counters === undefined || isUnused) return writes.write(command, options);
  const [extended, at] = withPragma(command, pragmaFor(use, counters));
  const renumbered = (error: unknown): unknown => {
    if (isSqlError(error) && (error.statementIndex ?? 0) > at) error.statementIndex!--;
    return error;
  };
  return writes.write(extended, options).then(
    (outcome) => {
      if (!outcome.ok) return { ...outcome, error: renumbered(outcome.error) };
      return { ...outcome, value: (outcome.value as unknown[] | undefined)?.toSpliced(at, 1) };
    },
    (error: unknown) => {
      if (!isClusterError(error, 'VERSION_NOT_SUPPORTED')) throw renumbered(error);
      // During an upgrade, a write gets as much of the pragma as the older replicas know.
      if (!use.mustKeep) return writes.write(command, options);
      return writeWithCounters(replica, command, options, counters, withoutKeeping(use));
    },
  );
}

/** The pragma comes as late as possible, because a dump is recognized by its first lines. */
function withPragma(command: Command, pragma: string): [command: Command, position: number] {
  if (command.kind === 'statements') {
    const at = classifyCommand(command).findIndex(evaluates);
    const statements = command.statements.toSpliced(at, 0, { sql: pragma, values: [] });
    return [{ ...command, statements }, at];
  }
  assert(command.kind === 'script', 'a caller writes statements or a script');
  const { sql } = command;
  const { position } = classifyScript(sql).find(evaluates)!;
  const start = Array.from(statementsOf(sql), (tokens) => tokens[0]!.start)[position];
  return [{ ...command, sql: `${sql.slice(0, start)}${pragma};${sql.slice(start)}` }, position];
}
