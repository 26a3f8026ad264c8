/* What the command line needs to search and replay a database's log. */
import type { CommandContext, DurableStateMachine } from '@bellwether/cluster';
import { databaseCodec, type DatabaseCommand } from './machine/commands.ts';
import { DatabaseMachine } from './machine/database-machine.ts';
import { readDatabase } from './sql/connection.ts';
import { COUNTERS } from './sql/counters.ts';
import { sourceOf, statementsOf } from './sql/tokens.ts';
import type { Outcome } from './sql/writer.ts';
import type { Transactions } from './types.ts';

/** The SQL of a log entry, without its parameters. */
export function statementsIn(bytes: Uint8Array): readonly string[] {
  const command = databaseCodec.decode(bytes);
  if ('statements' in command) return command.statements.map(({ sql }) => sql).filter(isOfUser);
  if ('sql' in command) return split(command.sql).filter(isOfUser);
  if (command.kind === 'transaction') return [`-- the transaction function ${command.name}`];
  return command.kind === 'import' && command.step === 'finish' ? ['-- importFrom'] : [];
}

const isOfUser = (sql: string): boolean => !sql.startsWith(`PRAGMA ${COUNTERS} `);

function split(script: string): readonly string[] {
  try {
    return Array.from(statementsOf(script), (tokens) => sourceOf(script, tokens));
  } catch {
    // The log also has the scripts that were refused.
    return [script];
  }
}

/** The last entry in a replica's file, which may be open in another process. */
export function appliedIndexOf(file: string): number {
  const sql = "SELECT value FROM _bellwether_meta WHERE key = 'applied_index'";
  return readDatabase(file, (connection) => Number(connection.query(sql)[0]?.[0] ?? 0));
}

/** Leaves out the comparisons of replicas, which change nothing and read the whole database. */
class ReplayMachine extends DatabaseMachine {
  override apply(command: DatabaseCommand, context: CommandContext): Outcome {
    return command.kind === 'check'
      ? { ok: true, value: undefined }
      : super.apply(command, context);
  }
}

/** @param given a program's `databaseStateMachine`, for its transaction functions */
export function replayMachine(
  given: object | undefined,
): DurableStateMachine<unknown, unknown, unknown> {
  const { transactions = {} }: { transactions?: Transactions } = given ?? {};
  return new ReplayMachine(transactions);
}
