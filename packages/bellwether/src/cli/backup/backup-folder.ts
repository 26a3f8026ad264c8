/* `backup --data`: the present or an earlier state of the folder, as plain files. */
import { DurableReplayer, lockHolder } from '@bellwether/cluster/internal';
import type { LogHistoryOptions } from '@bellwether/storage';
import { openReceived } from '../../app/backups/save-received.ts';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { type DurableHistory, locate } from '../../tools/backup/durable-history.ts';
import { loadFolder } from '../../tools/backup/folder.ts';
import { openFolderHistory } from '../../tools/backup/stored-folder.ts';
import { withSurvivors } from '../../tools/backup/surviving-nodes.ts';
import type { PointInTime } from '../../zookeeper/history/point-in-time.ts';
import type { TimedAppOptions } from '../app/app-link.ts';
import { chosenFolder } from '../history/folder-history.ts';
import { type PastOptions, type PointOptions, pointOf } from '../history/past-state.ts';
import type { Report } from './backup-all.ts';
import {
  folderBytesIn,
  folderRows,
  intoServiceText,
  newFolder,
  type PlainFolder,
  writeFolder,
} from './plain-folder.ts';

type Options = PastOptions & PointOptions & TimedAppOptions;

interface Saved extends PlainFolder {
  readonly from: string;
  /** The last log entry in the state, if it was read from a state directory. */
  readonly index?: number;
  readonly notes: readonly string[];
}

interface Target {
  readonly directory: string;
  readonly progress: Progress;
}

/** @throws UserError; DataError; ClusterError; StorageError; system errors */
export async function backUpFolder(
  wanted: string,
  options: Options,
  progress: Progress,
): Promise<Report> {
  const directory = newFolder(wanted, '--data needs a new or empty directory, not a stream');
  const saved = await save({ directory, progress }, options);
  const entry = saved.index === undefined ? [] : [['entry', String(saved.index)]];
  const rows = textTable([...folderRows(saved), ['from', saved.from], ...entry]);
  return {
    text: [...rows, '', intoServiceText(saved)].join('\n'),
    fields: saved,
    warnings: saved.notes,
  };
}

async function save(target: Target, options: Options): Promise<Saved> {
  const point = pointOf(options);
  if (point === undefined && options.isForApp === true) return await fromCluster(target, options);
  const place = await chosenFolder(options);
  // The files of a stopped replica need no history, which a large folder may lack.
  if (point === undefined && lockHolder(place.directory) === undefined)
    return await fromStoppedReplica(target, place.directory);
  return await fromHistory(target, place, point, options);
}

async function fromCluster({ directory, progress }: Target, options: Options): Promise<Saved> {
  const { downloadFromApp } = await import('../app/download-backup.ts');
  const { saved, from } = await downloadFromApp(directory, options, async (chunks, source) => {
    const received = await openReceived(chunks);
    const snapshot = await folderBytesIn('parts' in received ? received : undefined, source);
    return await writeFolder(directory, progress, (write) => write(snapshot));
  });
  return { ...saved, from, notes: [] };
}

async function fromStoppedReplica({ directory, progress }: Target, from: string): Promise<Saved> {
  const { FOLDER_GROUP } = await loadFolder();
  let found = { index: 0, notes: [] as readonly string[] };
  const saved = await writeFolder(directory, progress, (write, scratch) =>
    withSurvivors([from], { stateMachines: undefined, target: scratch }, async (survivors) => {
      await write(await folderBytesIn(survivors.image('omitted'), from));
      const { groups, skipped } = survivors.report;
      const { lastIndex, isComplete } = groups.find(({ name }) => name === FOLDER_GROUP)!;
      const notes = [...(isComplete ? [] : [MAY_BE_BEHIND]), ...skipped];
      found = { index: lastIndex, notes };
    }),
  );
  return { ...saved, from, ...found };
}

const MAY_BE_BEHIND = 'this replica is stopped, so the others may have later changes';

/** @param point undefined for the latest state */
async function fromHistory(
  { directory, progress }: Target,
  place: LogHistoryOptions,
  point: PointInTime | undefined,
  { backups }: Options,
): Promise<Saved> {
  const history = await openFolderHistory(place, backups);
  const { index, range } = await (point ? locate(history, point) : locatePresent(history));
  const { FOLDER_GROUP, FolderMachine } = await loadFolder();
  const saved = await writeFolder(directory, progress, (write, scratch) => {
    const replayer = new DurableReplayer(FOLDER_GROUP, new FolderMachine(), scratch, {});
    progress.begin('replaying the history', 0);
    return history.states.withStateAt(index, range, replayer, write, (it) => progress.add(it));
  });
  return { ...saved, from: place.directory, index, notes: [...history.states.problems] };
}

async function locatePresent(history: DurableHistory): ReturnType<typeof locate> {
  try {
    return await locate(history, { zxid: history.presentIndex ?? Infinity });
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    throw new DataError(
      `${history.directory} is in use, and its history does not reach the present: stop the ` +
        'replica, or ask the cluster, with BELLWETHER_DISCOVERY and without --from',
    );
  }
}
