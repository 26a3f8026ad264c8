/* Reads the data directories of stopped servers, or of an application's stopped replicas. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type AnyStateMachine, isClusterError } from '@bellwether/cluster';
import { machineReplayer, type SavedGroup, Survivors } from '@bellwether/cluster/internal';
import { DataError } from '../../common/data-error.ts';
import { onlyReplicaIn, ownDirectoryIn } from '../migrate/sources.ts';
import { loadFolder } from './folder.ts';
import { loadSqlite } from './sqlite.ts';
import { TreeReplayer } from './tree-replayer.ts';

/** The exports of the module that `--state-machines` names. */
interface Program {
  readonly stateMachineFor?: (
    name: string,
  ) => AnyStateMachine<unknown, unknown, unknown> | undefined;
  readonly skipEntries?: readonly string[];
}

interface ReadOptions {
  readonly stateMachines: string | undefined;
  /** A directory to which the command is going to write. */
  readonly target: string | undefined;
}

const REMEDY =
  'Pass --state-machines FILE, a module that exports stateMachineFor(name): see docs/operating/app-backups.md';

/** Calls `use` with what the directories hold. @throws as `Survivors`; DataError */
export async function withSurvivors<T>(
  paths: readonly string[],
  { stateMachines, target }: ReadOptions,
  use: (survivors: Survivors) => Promise<T>,
): Promise<T> {
  const directories = paths.map(ownDirectoryIn).map(onlyReplicaIn);
  const program = stateMachines === undefined ? {} : await loadProgram(stateMachines);
  const replayers = new Map<string | null, ReturnType<typeof machineReplayer>>();
  const survivors = new Survivors(
    directories,
    'server',
    (name) => replayers.get(name) ?? new TreeReplayer(),
  );
  for (const group of survivors.groups.filter(({ kind }) => kind !== undefined)) {
    replayers.set(group.name, await replayerOf(group, program, target));
  }
  return await withProgramRemedy(use(survivors), stateMachines);
}

/** A replay may have failed for lack of the program's code. */
export function withProgramRemedy<T>(
  replay: Promise<T>,
  stateMachines: string | undefined,
): Promise<T> {
  return replay.catch((error: unknown) => {
    if (!isClusterError(error, 'STATE_MACHINE_FAILED') || stateMachines !== undefined) throw error;
    throw new DataError(`${error.message}\n${REMEDY}`);
  });
}

async function replayerOf(
  { name, kind }: SavedGroup,
  program: Program,
  target: string | undefined,
) {
  const options = { target, skipEntries: program.skipEntries };
  const machine = program.stateMachineFor?.(name);
  if (typeof machine?.apply === 'function') return machineReplayer(name, machine, options);
  if (kind === 'folder')
    return machineReplayer(name, new (await loadFolder()).FolderMachine(), options);
  if (kind !== 'sqlite')
    throw new DataError(`group ${name} can be read only by its state machine. ${REMEDY}`);
  // The database's file has the results of the transaction functions, which are missing here.
  const { databaseStateMachine } = await loadSqlite();
  return machineReplayer(name, databaseStateMachine(), { ...options, prefersState: true });
}

export async function loadProgram(file: string): Promise<Program> {
  const loaded = (await import(pathToFileURL(resolve(file)).href).catch((error: unknown) => {
    throw new DataError(`--state-machines: cannot load ${file}: ${String(error)}`);
  })) as Program & { readonly default?: Program };
  const program = { ...loaded.default, ...loaded };
  if (typeof program.stateMachineFor === 'function') return program;
  throw new DataError(`--state-machines: ${file} must export the function stateMachineFor(name)`);
}
