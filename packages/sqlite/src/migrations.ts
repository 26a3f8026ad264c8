/** Applies the `migrations` option. */
import { type CallOptions, isClusterError } from '@bellwether/cluster';
import { isSqlError } from './errors.ts';
import { isImportSettled, settleImport, type ImportOptions } from './import/importer.ts';
import {
  applyingScript,
  type HistoryEntry,
  isInHistory,
  needsForeignKeysOff,
  type Read,
  recordingScript,
} from './migration-history.ts';
import { readCurrent, untimed, type Replica } from './replica.ts';
import { type Command, migrateCommand, scriptCommand } from './sql/commands.ts';
import { failureOf, hashOf, migrationChanged, signatureOf, titleOf } from './sql/migrations.ts';
import { badArgument } from './sql/parameters.ts';
import type { Migration } from './types.ts';

/** The history is not sent: it decides which command is. */
export type MigrateCommand = ReturnType<typeof migrateCommand> & {
  readonly history?: HistoryEntry;
  /** See `SqlFile`. */
  readonly fault?: string | undefined;
};

/** A replica, or a script's connection to one. */
export interface MigrationTarget {
  readonly read: Read;
  write(command: Command): Promise<unknown>;
  /** Version 1 of the state machine takes a signed record for a changed migration. */
  hasVersion1?(): boolean;
}

type Step =
  | 'none'
  | 'apply'
  /** Only the ORM's history has it. */
  | 'adopt'
  /** It was applied without an entry in the ORM's history. */
  | 'record'
  /** The ORM has reverted it. */
  | 'reapply';

/** How long a start waits for a majority if only an ORM's history is incomplete. */
const RECORDING_TIMEOUT_MS = 3000;

/** @throws SqlError for SQL that is refused */
export function migrateCommands(migrations: readonly Migration[]): readonly MigrateCommand[] {
  const entries = new Set<string>();
  return migrations.map((migration, at) => {
    const {
      name,
      sql,
      history,
      fault,
    }: Pick<MigrateCommand, 'name' | 'sql' | 'history' | 'fault'> =
      typeof migration === 'string' ? { name: '', sql: migration } : migration;
    try {
      const command = { ...migrateCommand(at + 1, name, sql), fault };
      // Two concatenated lists may use the same name for different migrations.
      if (history === undefined || entries.has(history.table + history.isApplied)) return command;
      entries.add(history.table + history.isApplied);
      return { ...command, history };
    } catch (error) {
      throw failureOf({ number: at + 1, name }, error);
    }
  });
}

/**
 * Completes the import, if there is one, and then applies the migrations that the cluster lacks. A
 * replica whose own file has them all needs no quorum.
 *
 * @throws SqlError of a migration; ClusterError
 */
export async function bringUpToDate(
  replica: Replica,
  migrations: readonly MigrateCommand[],
  options: ImportOptions,
): Promise<void> {
  const { importFrom, signal, log } = options;
  const applyAll = async (call: CallOptions): Promise<void> => {
    for (const it of migrations) await applyMigration(targetOn(replica, it, call, log), it);
  };
  const local = replica.machine.state;
  if (local === undefined && importFrom === undefined && migrations.length === 0) return;
  if (local && isImportSettled(local, importFrom)) {
    const read: Read = (sql) => local.reader.execute(sql);
    const steps = new Set<Step>();
    for (const migration of migrations) steps.add(await nextStep(read, migration));
    steps.delete('none');
    if (steps.size === 0) return;
    if (steps.size === 1 && steps.has('record')) {
      return applyAll({ signal, timeoutMs: RECORDING_TIMEOUT_MS }).catch((error: unknown) => {
        if (!isClusterError(error) || signal?.aborted === true) throw error;
      });
    }
  }
  for (;;) {
    await settleImport(replica, options);
    try {
      return await applyAll(untimed(signal));
    } catch (error) {
      // An import has begun, or this replica has caught up from a snapshot.
      if (!isClusterError(error, 'COMMAND_REJECTED', 'OUTCOME_UNKNOWN')) throw error;
    }
  }
}

const ADOPTION = 'SELECT 1 AS adopted';

function targetOn(
  replica: Replica,
  migration: MigrateCommand,
  call: CallOptions,
  log: ImportOptions['log'],
): MigrationTarget {
  return {
    read: (sql) => readCurrent(replica, ({ reader }) => reader.execute(sql), call),
    async write(command) {
      const outcome = await replica.writes
        .write(command, { ...call, isMigration: true })
        .catch((error: unknown) => ({ ok: false as const, error }));
      if (!outcome.ok) throw failureOf(migration, outcome.error);
      if (command.kind !== 'migrate' || outcome.value !== true) return;
      const title = titleOf(migration);
      log(
        command.sql === ADOPTION ? `found ${title} in the ORM's history` : `applied ${title}`,
        'info',
      );
    },
    hasVersion1: () => replica.cluster.lowestVersion < 2,
  };
}

/** Others may do the same meanwhile: each command takes effect once, however often it is sent. */
export async function applyMigration(
  target: MigrationTarget,
  migration: MigrateCommand,
): Promise<void> {
  for (let step = await nextStep(target.read, migration); step !== 'none';) {
    let failure: Error | undefined;
    await target.write(commandFor(step, migration, target)).catch((error: unknown) => {
      if (!isSqlError(error)) throw error;
      failure = error;
    });
    const previous = step;
    step = await nextStep(target.read, migration);
    if (step !== previous) continue;
    throw failure ?? new Error(`${titleOf(migration)} was executed, but is not recorded`);
  }
}

/** @throws SqlError MIGRATION_CHANGED */
async function nextStep(read: Read, migration: MigrateCommand): Promise<Step> {
  const { number, name, sql, history } = migration;
  const { rows } = await read(
    `SELECT name, hash FROM _bellwether_migrations WHERE number = ${number}`,
  );
  const [applied] = rows as [name: string, hash: string][];
  const isKnown = history && (await isInHistory(read, { name, sql, history }));
  if (applied === undefined) return isKnown === true ? 'adopt' : 'apply';
  const signature = signatureOf(migration);
  if (applied[1] !== hashOf(migration) && !applied[0].endsWith(signature)) {
    throw migrationChanged(migration, applied[0]);
  }
  if (isKnown !== false) return 'none';
  // A signed record was written while the history had this name.
  return history?.isRevertible === true && applied[0] === name + signature ? 'reapply' : 'record';
}

function commandFor(step: Step, migration: MigrateCommand, target: MigrationTarget): Command {
  const { history, fault, ...plain } = migration;
  if (step === 'apply' && fault !== undefined) throw failureOf(plain, badArgument(fault));
  if (history === undefined) return plain;
  const signed = (sql: string) =>
    migrateCommand(plain.number, plain.name + signatureOf(plain), sql);
  if (step === 'adopt') return signed(ADOPTION);
  if (step === 'record') return scriptCommand(recordingScript(history));
  const script = applyingScript({ ...plain, history });
  if (step === 'reapply') return scriptCommand(script);
  return target.hasVersion1?.() === true && !needsForeignKeysOff(plain.sql)
    ? plain
    : signed(script);
}
