/* The commands of ZooKeeper 3.9's admin server, and how one is run. */
import type { AdminCommand } from '../../node/admin/command.ts';
import type { JsonFields } from '../../remote/admin/ask-admin.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { Reader } from '../reports/visible-paths.ts';
import { ENSEMBLE_COMMANDS } from './ensemble-commands.ts';
import { NODE_COMMANDS } from './node-commands.ts';

const COMMANDS: readonly AdminCommand[] = [...NODE_COMMANDS, ...ENSEMBLE_COMMANDS];

export const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';

const byName = new Map<string, AdminCommand>(
  COMMANDS.flatMap((command) => command.names.map((name) => [name, command] as const)),
);

/** A command that reports or resets, by any of its names. */
export const findCommand = (name: string): AdminCommand | undefined => byName.get(name);

/** The one command that asks other nodes, so that its answer takes a moment. */
export const CLUSTER = 'cluster';

export type BackupCommandName = 'snapshot' | 'restore';

/** The commands that stream a backup out or in, by any of their names. */
export const BACKUP_COMMANDS: ReadonlyMap<string, BackupCommandName> = new Map([
  ['snapshot', 'snapshot'],
  ['snap', 'snapshot'],
  ['restore', 'restore'],
  ['rest', 'restore'],
]);

/** The command that has a body: see shed-command.ts. */
export const SHED = 'shed_connections';

/** Under which commands are listed. */
export const COMMAND_NAMES: readonly string[] = [
  ...COMMANDS.map(({ names }) => names[0]),
  ...new Set(BACKUP_COMMANDS.values()),
  CLUSTER,
  SHED,
].sort();

export interface AdminAnswer {
  readonly httpStatus: number;
  readonly body: JsonFields;
}

/** Runs a command by any of its names. Like ZooKeeper, answers 200 with an `error` when it can't. */
export function runAdminCommand(
  name: string,
  query: URLSearchParams,
  inspection: Inspection,
  reader?: Reader,
): AdminAnswer {
  const command = byName.get(name);
  if (command === undefined) return answer(200, name, `Unknown command: ${name}`);
  const isServing = command.when === 'always' || inspection.mode !== undefined;
  if (!isServing) return answer(200, name, NOT_SERVING);
  return answer(200, command.names[0], null, command.run(inspection, query, reader));
}

function answer(
  httpStatus: number,
  command: string,
  error: string | null,
  fields: JsonFields = {},
): AdminAnswer {
  return { httpStatus, body: { command, error, ...fields } };
}
