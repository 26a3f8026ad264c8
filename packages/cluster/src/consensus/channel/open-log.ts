import { existsSync, realpathSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import {
  FileGuard,
  findingOf,
  HISTORY_LIMITS,
  type HistorySettings,
  HistoryKeeper,
  type LogStore,
  type LogStoreOptions,
  MemoryFileSystem,
  openJournalForRepair,
  openLogForRepair,
  RealFileSystem,
  RetiringFileSystem,
  type SharedLog,
  type SharedLogOptions,
  type StorageError,
} from '@bellwether/storage';
import { retentionFor } from './fitted-retention.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { ClusterError } from '../../shared/errors.ts';
import type { HistoryOptions } from '../history/history.ts';
import { historyOptionsOf, identityStoreOf, mayRepair } from '../history/node-history.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { asInput } from '../../shared/transport/input.ts';
import { DedicatedIo } from './io-thread.ts';
import { realTime } from '@bellwether/basics';

const GROUPS_FOLDER = '/groups';
/** Files from which a replica or a server learns its id, its peers and whose data it finds. */
const COMPANION_FILES = ['replica.json', 'discovered.json', 'myid', 'application'];

/** Only for a consensus thread. The server's consensus process has libuv's pool to itself. */
let io: DedicatedIo | undefined;

export interface NodeLog {
  readonly log: LogStore;
  readonly history: HistoryOptions;
  readonly guard: FileGuard | undefined;
}

/**
 * Opens a node's log in production.
 *
 * @throws StorageError if the directory is locked, belongs to another node, or is damaged and
 *   self-repair is off
 * @throws ClusterError DATA_DIR_FAILED for system errors
 */
export function openLog(options: ConsensusOptions): NodeLog {
  const guard = guardOf(options);
  return openIn(options, guard, '', (place) => {
    const { log, damage } = openLogForRepair(place, { mayRepair: mayRepair(options) });
    const identity = identityStoreOf(place.fileSystem, place.directory);
    return { log, history: historyOptionsOf(options, identity, damage), guard };
  });
}

/** Opens the log that the node's named groups share. Throws as `openLog` does. */
export function openSharedLog(
  options: ConsensusOptions,
  guard: FileGuard | undefined,
  events: Pick<SharedLogOptions, 'onFatal' | 'onNotCompacted'>,
  onEvent: OnEvent,
): SharedLog {
  const onSetAside = (error: StorageError, aside: string): void => {
    const remedy = `The files are kept in ${aside}, and each group copies from its peers`;
    onEvent(`${findingOf(error)} ${remedy}`, { event: 'damageFound' });
  };
  const repair = { mayRepair: mayRepair(options), nowMs: Date.now(), onSetAside };
  return openIn(options, guard, GROUPS_FOLDER, (place) =>
    openJournalForRepair({ ...place, ...events }, repair),
  );
}

/** True if the node has ever had a named group. */
export const hasSharedLog = ({ storage, dataDirectory }: ConsensusOptions): boolean =>
  storage !== 'memory' && existsSync(dataDirectory + GROUPS_FOLDER);

function openIn<Opened>(
  options: ConsensusOptions,
  guard: FileGuard | undefined,
  folder: string,
  open: (place: LogStoreOptions) => Opened,
): Opened {
  if (options.storage === 'memory') return open(placeInMemory(options, folder));
  const { dataDirectory, logDirectory = dataDirectory } = options;
  try {
    return open({
      fileSystem: guard?.fileSystem ?? fileSystemOf(options),
      directory: dataDirectory + folder,
      logDirectory: isSame(dataDirectory, logDirectory) ? undefined : logDirectory + folder,
      clusterId: options.clusterId,
      nodeId: options.id,
      whenFull: options.selfRepair === false ? 'fail' : 'wait',
      limits: { segmentBytes: retentionFor(options, options.retention).segmentBytes },
    });
  } catch (error) {
    if (!isFromSystem(error)) throw error;
    const directories = [...new Set([dataDirectory, logDirectory])].join(' or ');
    const message = `the data directory ${directories} can't be used: ${error.message}`;
    throw new ClusterError('DATA_DIR_FAILED', message, { cause: error });
  }
}

function placeInMemory(options: ConsensusOptions, folder: string): LogStoreOptions {
  const { segmentBytes } = retentionFor(options, options.retention);
  return {
    fileSystem: new MemoryFileSystem((action) => void setImmediate(asInput, action, undefined)),
    directory: options.dataDirectory + folder,
    clusterId: options.clusterId,
    nodeId: options.id,
    limits: { segmentBytes, cacheBytesMax: LIMITS.memoryCacheBytesMax },
  };
}

/** Windows cannot replace a file that is held open. */
function guardOf(options: ConsensusOptions): FileGuard | undefined {
  if (options.storage === 'memory' || process.platform === 'win32') return undefined;
  return new FileGuard(fileSystemOf(options), COMPANION_FILES);
}

function fileSystemOf(options: ConsensusOptions): RealFileSystem {
  if (!isMainThread) io ??= new DedicatedIo();
  const { dataDirectory, logDirectory = dataDirectory, history } = options;
  if (history === undefined) return new RealFileSystem(asInput, io);
  const others = isSame(dataDirectory, logDirectory) ? [] : [logDirectory];
  return new RetiringFileSystem(historyOf([dataDirectory, ...others], history), asInput, io);
}

/** True if both paths resolve to the same directory. */
function isSame(one: string, other: string): boolean {
  try {
    return realpathSync(one) === realpathSync(other);
  } catch {
    // One of them does not exist yet.
    return one === other;
  }
}

function isFromSystem(error: unknown): error is Error {
  return error instanceof Error && 'syscall' in error;
}

/** By data directory: the default log and the groups' journal share one history and its limits. */
const keepers = new Map<string, HistoryKeeper>();

/** Returns a node's history, which is pruned for as long as this thread runs. */
function historyOf(
  directories: readonly [data: string, ...log: string[]],
  bounds: HistorySettings,
): HistoryKeeper {
  const known = keepers.get(directories[0]);
  if (known !== undefined) return known;
  const keeper = new HistoryKeeper(directories, bounds);
  keepers.set(directories[0], keeper);
  const pruneLater = (): void => {
    const prune = (): void => void keeper.prune().then(pruneLater);
    realTime.setTimeout(prune, HISTORY_LIMITS.pruneEveryMs).unref();
  };
  pruneLater();
  return keeper;
}
