import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PRIVATE_DIRECTORY, PRIVATE_FILE } from '@bellwether/storage';
import { describeFileError } from '../../common/file-errors.ts';
import { UserError } from '../../common/user-error.ts';
import { type DevNode, settingsOf } from './dev-layout.ts';

const NODES_DEFAULT = 3;
const CLUSTER_FILE = 'cluster.json';
const PIDS_FILE = 'pids';

/**
 * The size of the existing cluster in `directory`, or else the requested size.
 *
 * @param asked the value of --nodes, if given
 * @throws UserError if the two differ
 */
export function numberOfNodes(directory: string, asked: number | undefined): number {
  const kept = readKept(join(directory, CLUSTER_FILE));
  if (kept === undefined) return asked ?? NODES_DEFAULT;
  if (asked === undefined || asked === kept) return kept;
  throw new UserError(
    `${directory} holds the data of ${kept === 1 ? '1 node' : `${kept} nodes`}: start it with ` +
      `--nodes ${kept}, or give another directory with --data, or remove ${directory} to start over`,
  );
}

function readKept(file: string): number | undefined {
  if (!existsSync(file)) return undefined;
  try {
    const { nodes } = JSON.parse(readFileSync(file, 'utf8')) as { nodes?: unknown };
    if (typeof nodes === 'number' && Number.isInteger(nodes) && nodes > 0) return nodes;
  } catch {
    // Reported as damaged below.
  }
  throw new UserError(`${file} is damaged: give another directory with --data, or remove it`);
}

/**
 * Creates the directories, and writes each node's configuration.
 *
 * @param spare a node that may join later
 */
export function prepareDirectory(
  directory: string,
  nodes: readonly DevNode[],
  spare?: DevNode,
): void {
  try {
    mkdirSync(directory, { ...PRIVATE_DIRECTORY, recursive: true });
    for (const node of nodes) writeSettings(node, settingsOf(node, nodes));
    if (spare !== undefined) writeSettings(spare, settingsOf(spare, [...nodes, spare], 'joins'));
    const kept = `${JSON.stringify({ nodes: nodes.length })}\n`;
    writeFileSync(join(directory, CLUSTER_FILE), kept, PRIVATE_FILE);
  } catch (error) {
    throw new UserError(
      `cannot write to ${directory} (${describeFileError(error)}): choose another with --data`,
    );
  }
}

function writeSettings({ configFile }: DevNode, settings: string): void {
  mkdirSync(dirname(configFile), { ...PRIVATE_DIRECTORY, recursive: true });
  writeFileSync(configFile, settings, PRIVATE_FILE);
}

/** A line "<node> <pid>" per running process. */
export function writePids(directory: string, pids: ReadonlyMap<number, number>): void {
  // The directory was deleted while the cluster runs. The nodes write back their own files.
  if (!existsSync(directory)) return;
  const lines = [...pids].sort(([a], [b]) => a - b).map(([id, pid]) => `${id} ${pid}\n`);
  writeFileSync(join(directory, PIDS_FILE), lines.join(''), PRIVATE_FILE);
}

export function removePids(directory: string): void {
  rmSync(join(directory, PIDS_FILE), { force: true });
}

/** The pids from the last run, whether or not those processes still exist. */
export function readPids(directory: string): ReadonlyMap<number, number> {
  const file = join(directory, PIDS_FILE);
  const pids = new Map<number, number>();
  if (!existsSync(file)) return pids;
  for (const line of readFileSync(file, 'utf8').split('\n')) {
    const match = /^(\d+) (\d+)$/.exec(line);
    if (match) pids.set(Number(match[1]), Number(match[2]));
  }
  return pids;
}

/** The end of a file, at most `linesMax` lines of it. */
export function lastLines(file: string, linesMax: number): readonly string[] {
  if (!existsSync(file)) return [];
  return readFileSync(file, 'utf8').trimEnd().split('\n').slice(-linesMax);
}
