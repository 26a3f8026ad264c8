import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { realTime } from '@bellwether/basics';
import { DISK_FILE, PEER_DISKS_FILE } from '@bellwether/storage';
import { copyOwner, IDENTITY_FILE, PRIVATE_DIRECTORY, RealFileSystem } from '@bellwether/storage';
import { STATE_FOLDER } from '../../service/state-directory.ts';
import { REPLICA_FILE } from '../../service/formation/replica-file.ts';
import {
  checkIsEmpty,
  GROUPS_FOLDER,
  writeInitialDirectories,
} from '../../service/backup/initial-directory.ts';
import { newClusterFrom, type NewClusterOptions } from '../../service/backup/new-cluster.ts';
import { logPlaceOf, ORIGINALS_FOLDER } from '../../service/backup/stopped-node.ts';
import type { Survivors } from './survivors.ts';

/** The destinations of the new cluster's data. */
export interface RecoveryTargets {
  /** New or empty directories. */
  readonly to: readonly string[];
  /** Directories that were read. Their files move to `before-recovery/<time>/` inside them. */
  readonly inPlace: readonly string[];
}

/**
 * Settings, logs and backups may share a data directory, so only these files are moved.
 * `discovered.json` holds the old initial members.
 */
const NODE_FILE = /^(log-(\d{16}\.seg|new|elsewhere(\.snap)?)|snapshot-\d{16}\.(state|snap))$/;
const NODE_NAMES = [
  GROUPS_FOLDER,
  STATE_FOLDER,
  IDENTITY_FILE,
  DISK_FILE,
  PEER_DISKS_FILE,
  REPLICA_FILE,
  'rollback-guard.snap',
  'discovered.json',
  'history',
  'damaged-move',
];

/**
 * Writes the data of a new cluster.
 *
 * @returns the directories into which original files were moved
 * @throws ClusterError; StorageError; system errors; errors of a replayer
 */
export async function writeRecovered(
  survivors: Survivors,
  { to, inPlace }: RecoveryTargets,
  options: Omit<NewClusterOptions, 'origin'>,
): Promise<readonly string[]> {
  const cluster = newClusterFrom(survivors.image('empty'), { ...options, origin: 'recovery' });
  const originals: string[] = [];
  await writeInitialDirectories([...to, ...inPlace], cluster, () => {
    to.forEach(checkIsEmpty);
    survivors.checkUnchanged();
    const time = new Date(realTime.wallMs()).toISOString().replace(/[-:.]/g, '');
    const places = new Set(inPlace.flatMap((directory) => [logPlaceOf(directory), directory]));
    for (const place of places) originals.push(...keepOriginals(place, time));
  });
  return originals;
}

function keepOriginals(directory: string, time: string): readonly string[] {
  const all = existsSync(directory) ? readdirSync(directory) : [];
  const names = all.filter((name) => NODE_FILE.test(name) || NODE_NAMES.includes(name));
  if (names.length === 0) return [];
  const kept = join(directory, ORIGINALS_FOLDER, time);
  mkdirSync(kept, { ...PRIVATE_DIRECTORY, recursive: true });
  for (const path of [dirname(kept), kept]) copyOwner(directory, path);
  for (const name of names) renameSync(join(directory, name), join(kept, name));
  for (const path of [kept, dirname(kept), directory]) new RealFileSystem().syncDirectory(path);
  return [kept];
}
