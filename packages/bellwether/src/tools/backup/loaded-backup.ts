import { groupLabel, type Part } from '@bellwether/cluster/internal';
import { beginWith, Coordinator, ImportedState, type StoredZnode } from '@bellwether/coordination';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { BackupReader, type BackupSummary } from '../../zookeeper/backup-format/backup-reader.ts';
import { isClusterBackup, openClusterBackup } from '../../zookeeper/backup-format/cluster-file.ts';
import {
  feedFile,
  type FileKind,
  type InputFile,
  kindOfInput,
} from '../../zookeeper/backup-format/file-content.ts';

/** A verified backup, with the znodes that a restore brings back. */
export interface LoadedBackup {
  readonly summary: BackupSummary;
  readonly state: ImportedState;
}

const NO_BACKUP: Partial<Record<FileKind, string>> = {
  sqlite: 'this is an SQLite database: pass it to openDatabase as importFrom',
  empty: 'it is empty',
  log: 'this is a ZooKeeper log: use "bellwether import" on its directory',
  bellwether: 'this is a node data file: use "bellwether backup FILE --from DIR" on its directory',
};

/**
 * @param group the tree to take from a whole-cluster backup; the default group when absent
 * @throws DataError; ZookeeperFileError; ClusterError; the system's error
 */
export async function loadBackup(
  file: InputFile,
  progress: Progress,
  group: string | null = null,
): Promise<LoadedBackup> {
  const { path, bytes } = file;
  if (await isClusterBackup(file)) return await loadGroup(file, progress, group);
  const why = NO_BACKUP[kindOfInput(file)];
  if (why !== undefined) throw new DataError(`${path}: ${why}`);
  progress.begin(`reading ${path}`, bytes);
  return await load(path, (reader) =>
    feedFile(
      file,
      (chunk) => reader.feed(chunk),
      (read) => progress.add(read),
    ),
  );
}

/** One part of a whole-cluster backup. @throws as `loadBackup` */
export function loadTree(
  { group, chunks }: Part,
  check?: (znode: StoredZnode) => void,
): Promise<LoadedBackup> {
  return load(
    `the tree of ${groupLabel(group)}`,
    async (reader) => {
      for await (const chunk of chunks) reader.feed(chunk);
    },
    check,
  );
}

/** Reads the file to its end, which verifies it. */
async function loadGroup(
  file: InputFile,
  progress: Progress,
  group: string | null,
): Promise<LoadedBackup> {
  let loaded: LoadedBackup | undefined;
  for await (const part of (await openClusterBackup(file, progress)).parts) {
    if (part.group === group) loaded = await loadTree(part);
  }
  if (loaded === undefined) throw new DataError(`${file.path} does not have ${groupLabel(group)}`);
  return loaded;
}

async function load(
  name: string,
  feed: (reader: BackupReader) => Promise<void>,
  check?: (znode: StoredZnode) => void,
): Promise<LoadedBackup> {
  const state = new ImportedState();
  const reader = new BackupReader(name, (znode) => {
    check?.(znode);
    state.write(znode);
  });
  await feed(reader);
  const summary = reader.end();
  const [orphan] = state.finish([]);
  if (orphan !== undefined) throw new DataError(`${name}: ${orphan} has no parent`);
  return { summary, state };
}

/** The znodes of a new group. */
export function emptyTree(): Pick<LoadedBackup, 'state'> {
  const state = new ImportedState();
  state.finish([]);
  return { state };
}

/** The initial state of new nodes. */
export function coordinatorOf({ state }: Pick<LoadedBackup, 'state'>, zxid: number): Coordinator {
  const coordinator = new Coordinator();
  beginWith(coordinator, state, zxid);
  return coordinator;
}
