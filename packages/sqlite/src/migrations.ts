import { isClusterError } from '@bellwether/cluster';
import { isSqlError, SqlError } from './errors.ts';
import { isImportSettled, settleImport, type ImportOptions } from './import/importer.ts';
import type { OpenState } from './machine/open-state.ts';
import { readCurrent, untimed, type Replica } from './replica.ts';
import { migrateCommand } from './sql/commands.ts';
import { titleOf } from './sql/migrations.ts';
import type { Migration } from './types.ts';

export type MigrateCommand = ReturnType<typeof migrateCommand>;

/** @throws SqlError for SQL that is refused */
export function migrateCommands(migrations: readonly Migration[]): readonly MigrateCommand[] {
  return migrations.map((migration, at) => {
    const { name, sql } = typeof migration === 'string' ? { name: '', sql: migration } : migration;
    try {
      return migrateCommand(at + 1, name, sql);
    } catch (error) {
      throw failureOf({ number: at + 1, name }, error);
    }
  });
}

function failureOf(migration: Pick<MigrateCommand, 'number' | 'name'>, error: unknown): unknown {
  if (!isSqlError(error) || error.code === 'MIGRATION_CHANGED') return error;
  const { code, message, statementIndex } = error;
  const where = statementIndex === undefined ? '' : ` at statement ${statementIndex + 1}`;
  const text = `${titleOf(migration)} failed${where}, and changed nothing: ${message}`;
  return Object.assign(new SqlError(code, text, { cause: error }), { statementIndex });
}

/**
 * Completes the import, if there is one, and then applies the migrations that the cluster lacks. A
 * replica whose own file shows that there is nothing to do needs no quorum.
 *
 * @throws SqlError of a migration; ClusterError
 */
export async function bringUpToDate(
  replica: Replica,
  migrations: readonly MigrateCommand[],
  options: ImportOptions,
): Promise<void> {
  const { importFrom, signal, log } = options;
  const missingIn = ({ writer }: OpenState) => migrations.filter((it) => !writer.hasMigration(it));
  const local = replica.machine.state;
  if (local === undefined && importFrom === undefined && migrations.length === 0) return;
  if (local && isImportSettled(local, importFrom) && missingIn(local).length === 0) return;
  for (;;) {
    await settleImport(replica, options);
    try {
      for (const migration of await readCurrent(replica, missingIn, untimed(signal))) {
        const outcome = await replica.cluster.propose(migration, untimed(signal));
        if (!outcome.ok) throw failureOf(migration, outcome.error);
        if (outcome.value === true) log(`applied ${titleOf(migration)}`, 'info');
      }
      return;
    } catch (error) {
      // An import has begun, or this replica has caught up from a snapshot.
      if (!isClusterError(error, 'COMMAND_REJECTED', 'OUTCOME_UNKNOWN')) throw error;
    }
  }
}
