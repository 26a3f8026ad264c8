/*
 * A database's log is compacted with checkpoints, from which nothing can be replayed. So that its
 * history stays usable, a replica sometimes takes a full snapshot, which is retired like any other.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { realTime } from '@bellwether/basics';
import {
  findDirectoryOwner,
  HISTORY_LIMITS,
  listRetired,
  LogHistory,
  RealFileSystem,
} from '@bellwether/storage';
import type { GroupId, HistoryBase, HistoryBounds } from '@bellwether/storage';
import { ARCHIVE_LIMITS } from '../../service/backup/limits.ts';
import { freeBytes } from '../../service/backup/temporary-directory.ts';
import type { ConsensusClient } from '../../service/channel/consensus-client.ts';
import { ifReadable } from '../../service/formation/stored-replicas.ts';
import { decodePreamble } from '../../shared/snapshot-preamble.ts';
import { type DatabaseFacts, databaseFactsOf } from '../database-facts.ts';
import { type ClusterOptions, historyOf } from '../options.ts';
import { STATE_FOLDER } from '../../service/state-directory.ts';

type Options = Omit<ClusterOptions, 'stateMachine'> & { readonly stateMachine: object };

/** The bound of a snapshot's timestamps; undefined for a checkpoint or an unreadable file. */
export function timeOfSnapshot(log: LogHistory, base: HistoryBase): number | undefined {
  const reader = ifReadable(() => log.openSnapshot(base));
  const preamble = reader && ifReadable(() => decodePreamble(reader.readChunk()));
  reader?.close();
  return preamble?.isCheckpoint === false ? preamble.timeMs : undefined;
}

/** Runs until `stopped` aborts. */
export function keepHistoryBases(
  options: Options,
  group: GroupId | undefined,
  consensus: ConsensusClient,
  stopped: AbortSignal,
): void {
  const [database, bounds] = [databaseFactsOf(options.stateMachine), historyOf(options)];
  if (database === undefined || bounds === undefined || bounds.ageMsMax === 0) return;
  // A group has the history of its node.
  if (group !== undefined && options.history === undefined) return;
  const { baseCheckMsMax, baseCheckMsMin, baseShareMax } = ARCHIVE_LIMITS;
  // A base that had no room is not tried again until the log or the time has moved on.
  let tried = { firstIndex: 0, untilMs: 0 };
  const check = (): void => {
    const { firstIndex } = consensus.status.raft;
    if (firstIndex <= 1 || consensus.status.repair !== undefined) return;
    if (firstIndex === tried.firstIndex && realTime.nowMs() < tried.untilMs) return;

    const fits = stateBytesIn(options, database) <= roomOf(options, bounds) * baseShareMax;
    // Finding the newest base blocks for a read of each later checkpoint.
    if (fits && !isDue(options, group, bounds)) return;
    tried = { firstIndex, untilMs: realTime.nowMs() + bounds.ageMsMax / 4 };
    if (fits) consensus.takeFullSnapshot();
  };
  const intervalMs = Math.max(baseCheckMsMin, Math.min(baseCheckMsMax, bounds.ageMsMax / 8));
  const timer = realTime.setInterval(() => ifReadable(check), intervalMs).unref();
  stopped.addEventListener('abort', () => realTime.clearTimeout(timer));
}

/** The databases of a node share its history, and must not push out each other's bases. */
function stateBytesIn({ dataDir }: Options, own: DatabaseFacts): number {
  const folder = join(dataDir, STATE_FOLDER);
  // Not recursive: the state of a folder may have a file for each of the program's.
  const files = readdirSync(folder).map((name) => join(folder, name, 'database.sqlite'));
  const sizes = files.map((file) => ifReadable(() => statSync(file).size) ?? 0);
  // A folder is the only group of its node.
  return sizes.reduce((sum, size) => sum + size, 0) || own.bytes();
}

/** The size that the history may reach. */
function roomOf({ dataDir }: Options, { bytesMax }: HistoryBounds): number {
  return Math.min(bytesMax, freeBytes(dataDir) * HISTORY_LIMITS.diskShareMax);
}

/** True if the newest base is halfway to its removal. */
function isDue(options: Options, group: GroupId | undefined, bounds: HistoryBounds): boolean {
  const { dataDir, dataLogDir = dataDir } = options;
  const fileSystem = new RealFileSystem();
  const { clusterId } = findDirectoryOwner(fileSystem, dataDir)!;
  const log = new LogHistory({ fileSystem, directory: dataDir, clusterId, group });
  const stamp = log.bases.findLast((base) => timeOfSnapshot(log, base) !== undefined)?.file?.stamp;
  if (stamp === undefined || realTime.wallMs() - stamp > bounds.ageMsMax / 2) return true;
  const later = listRetired(fileSystem, [dataDir, dataLogDir]).filter((it) => it.stamp >= stamp);
  const bytes = later.reduce((sum, { path }) => sum + statSync(path).size, 0);
  return bytes > roomOf(options, bounds) / 2;
}
