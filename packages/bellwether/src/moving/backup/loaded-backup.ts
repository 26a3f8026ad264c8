import { beginWith, Coordinator, ImportedState } from '@bellwether/coordination';
import { feedFile, kindOfInput, type FileKind, type InputFile } from '../file-content.ts';
import { MovingError } from '../moving-error.ts';
import type { Progress } from '../progress.ts';
import { BackupReader, type BackupSummary } from './backup-reader.ts';

/** A backup that is whole, with the znodes that a restore brings back. */
export interface LoadedBackup {
  readonly summary: BackupSummary;
  readonly state: ImportedState;
}

const NO_BACKUP: Partial<Record<FileKind, string>> = {
  empty: 'it is empty',
  log: 'this is a log of ZooKeeper: "bellwether import" takes its directory',
  bellwether:
    'this is a file of a node: "bellwether backup --from" makes a backup of its directory',
};

/** @throws MovingError; ZookeeperFileError; the system's error */
export async function loadBackup(file: InputFile, progress: Progress): Promise<LoadedBackup> {
  const { path, bytes } = file;
  const why = NO_BACKUP[kindOfInput(file)];
  if (why !== undefined) throw new MovingError(`${path}: ${why}`);
  const state = new ImportedState();
  const reader = new BackupReader(path, (znode) => state.write(znode));
  progress.begin(`reading ${path}`, bytes);
  await feedFile(
    file,
    (chunk) => reader.feed(chunk),
    (read) => progress.add(read),
  );
  const summary = reader.end();
  const [orphan] = state.finish([]);
  if (orphan !== undefined) throw new MovingError(`${path}: ${orphan} has no parent`);
  return { summary, state };
}

/** The state with which new nodes begin. */
export function coordinatorOf({ state }: LoadedBackup, zxid: number): Coordinator {
  const coordinator = new Coordinator();
  beginWith(coordinator, state, zxid);
  return coordinator;
}
