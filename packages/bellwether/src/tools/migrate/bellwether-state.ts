import { join } from 'node:path';
import {
  Catalogue,
  checkIsNotInnerFolder,
  checkIsNotJournal,
  COMMAND_HEADER_BYTES,
  type GroupRecord,
  GROUPS_FOLDER,
  isEmbeddedCommand,
  isEmbeddedSnapshot,
} from '@bellwether/cluster/internal';
import { Coordinator } from '@bellwether/coordination';
import {
  decodeMembership,
  type Entry,
  type EntryId,
  type Membership,
  type SnapshotMetadata,
} from '@bellwether/raft';
import {
  findDirectoryOwner,
  type Log,
  logDirectoryOf,
  LogStore,
  SharedLog,
  type SnapshotReader,
} from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { serverIdOf } from '../../common/server-id.ts';
import {
  applyMarked,
  isOfCatalogue,
  restoreCatalogue,
  unmarked,
} from '../../node/groups/catalogue-format.ts';
import { applyEntry, type CommandWatcher } from '../../zookeeper/history/apply-entry.ts';
import { missingGroup } from './group-names.ts';
import { ReadOnlyFiles } from './read-only-files.ts';
import type { BellwetherSource } from './sources.ts';

/** The state rebuilt from a node's data directory. */
export interface BellwetherState {
  readonly coordinator: Coordinator;
  /** The named groups of the cluster. */
  readonly catalogue: Catalogue;
  /** The latest one among the entries that were applied. */
  readonly membership: Membership;
  readonly clusterId: string;
  readonly nodeId: number;
  /** The term of the last entry that is known to be committed. */
  readonly lastTerm: number;
  /** The timestamp of the newest command; 0 if the log has none. */
  readonly lastTimeMs: number;
  /** The number of later entries, which a leader may or may not have committed. */
  readonly undecided: number;
  /** 0 if there is no snapshot. */
  readonly snapshotIndex: number;
  readonly firstIndex: number;
}

const READ_BYTES = 4 * 2 ** 20;

/**
 * Reads the data of a node, which may be running, without changing it.
 *
 * @param entries logged: also apply entries not known to be committed, as it would as the next
 *   leader
 * @throws StorageError; DataError
 */
export function loadBellwether(
  source: BellwetherSource,
  progress: Progress,
  watcher?: CommandWatcher,
  entries: 'committed' | 'logged' = 'committed',
): BellwetherState {
  const { log, ...owner } = openWithRetries(() => openLog(source));
  try {
    const hasFirst = log.firstIndex() === 1 && log.lastIndex() > 0;
    if (hasFirst) checkIsNotJournal(source.name, log.entries(1, 1, READ_BYTES)[0]);
    return { ...owner, ...replay(log, progress, watcher, entries) };
  } finally {
    log.close();
  }
}

/**
 * Reads a node's replica of a named group, as `loadBellwether` does for the default group.
 *
 * @throws StorageError; DataError
 */
export function loadBellwetherGroup(
  source: BellwetherSource,
  name: string,
  progress: Progress,
  watcher?: CommandWatcher,
): BellwetherState {
  const { catalogue, clusterId, nodeId } = loadBellwether(source, progress);
  const group = catalogue.groups.get(name);
  if (group === undefined) throw missingGroup(source.name, name, [...catalogue.groups.keys()]);
  if (group.kind !== undefined) throw new ProgramData();
  const { log, journal } = openWithRetries(() => openGroup(source, { clusterId, nodeId }, group));
  try {
    return { clusterId, nodeId, ...replay(log, progress, watcher, 'committed'), catalogue };
  } finally {
    log.close();
    journal.close(() => undefined);
  }
}

function replay(
  log: Log,
  progress: Progress,
  watcher: CommandWatcher | undefined,
  entries: 'committed' | 'logged',
): Omit<BellwetherState, keyof Owner> {
  const coordinator = new Coordinator();
  const snapshot = log.snapshot();
  const catalogue = new Catalogue();
  restore({ coordinator, catalogue }, log, progress);
  const commit = entries === 'logged' ? log.lastIndex() : log.hardState().commit;
  const applied = { lastTerm: snapshot.term, lastTimeMs: 0 };
  let { membership } = snapshot;
  progress.begin('applying the log', log.logBytes);
  for (let next = snapshot.index + 1; next <= commit;) {
    for (const entry of log.entries(next, commit, READ_BYTES)) {
      checkIsOfTree(entry);
      applyEntry(coordinator, entry, applied, watcher);
      applyToCatalogue(catalogue, entry);
      const decoding = entry.kind === 'membership' ? decodeMembership(entry.data) : undefined;
      if (decoding?.outcome === 'decoded') ({ membership } = decoding);
      progress.add(entry.data.length);
      next = entry.index + 1;
    }
  }
  const undecided = log.lastIndex() - Math.max(commit, snapshot.index);
  const places = { snapshotIndex: snapshot.index, firstIndex: log.firstIndex() };
  return { coordinator, catalogue, membership, ...applied, undecided, ...places };
}

type Owner = Pick<BellwetherState, 'clusterId' | 'nodeId'>;

/** The last entry of a node's log, and the log's owner. @throws StorageError; DataError */
export function logEndOf(source: BellwetherSource): EntryId & Owner {
  const { log, ...owner } = openLog(source);
  try {
    const index = log.lastIndex();
    return { index, term: log.term(index), ...owner };
  } finally {
    log.close();
  }
}

function openLog({ name }: BellwetherSource): Owner & { readonly log: LogStore } {
  checkIsNotInnerFolder(name);
  const fileSystem = new ReadOnlyFiles();
  const owner = findDirectoryOwner(fileSystem, name);
  if (owner === undefined) throw new DataError(`${name}: no Bellwether log found`);
  return { ...owner, log: LogStore.open({ fileSystem, directory: name, ...owner }) };
}

function openGroup(
  source: BellwetherSource,
  owner: Owner,
  { id, name, nodes }: GroupRecord,
): { readonly journal: SharedLog; readonly log: Log } {
  const place = { fileSystem: new ReadOnlyFiles(), directory: join(source.name, GROUPS_FOLDER) };
  const logDirectory = logDirectoryOf(place);
  const journal = new SharedLog({ ...place, ...owner, logDirectory, onNotCompacted: () => {} });
  try {
    if (journal.groups.includes(id)) return { journal, log: journal.open(id) };
    const where = nodes === undefined ? 'another node' : `node ${nodes.map(serverIdOf).join(', ')}`;
    throw new DataError(`${source.name} has no data of group ${name}: inspect that of ${where}`);
  } catch (error) {
    journal.close(() => undefined);
    throw error;
  }
}

function restore(state: DefaultGroup, log: Log, progress: Progress): void {
  const reader = log.openSnapshot();
  if (reader === undefined) return;
  const { index }: SnapshotMetadata = reader.metadata;
  progress.begin('reading the snapshot', reader.bytes);
  // The first chunk belongs to the cluster runtime.
  reader.readChunk();
  function* chunks(from: SnapshotReader): Generator<Uint8Array> {
    for (let chunk = from.readChunk(); chunk !== undefined; chunk = from.readChunk()) {
      yield chunk;
      progress.add(chunk.length);
    }
  }
  restoreChunks(state, chunks(reader), index);
  reader.close();
}

type DefaultGroup = Pick<BellwetherState, 'coordinator' | 'catalogue'>;

/** Restores the chunks of a snapshot that follow its preamble. */
export function restoreChunks(
  { coordinator, catalogue }: DefaultGroup,
  chunks: Iterable<Uint8Array>,
  index: number,
): void {
  const pieces: Uint8Array[] = [];
  coordinator.restoreBegin();
  let isFirst = true;
  for (const chunk of chunks) {
    if (isFirst && isEmbeddedSnapshot(chunk)) throw new ProgramData();
    isFirst = false;
    if (isOfCatalogue(chunk)) pieces.push(unmarked(chunk));
    else coordinator.restoreChunk(chunk);
  }
  coordinator.restoreEnd(index);
  restoreCatalogue(catalogue, pieces);
}

/** The files are those of a state machine, and not of a tree. */
export class ProgramData extends DataError {
  constructor() {
    super(
      'this is the data of a program that embeds the library, and only its state machine can read it: ' +
        'call recoverCluster(), recoverDatabase() or backupStoppedNodes() in that program (docs/reference/backups.md)',
    );
  }
}

/** @throws ProgramData */
export function checkIsOfTree({ kind, data, term }: Entry): void {
  const payload = data.subarray(COMMAND_HEADER_BYTES);
  if (kind === 'command' && isEmbeddedCommand(payload, term)) throw new ProgramData();
}

/** Ignores entries that are not about the catalogue. */
export function applyToCatalogue(catalogue: Catalogue, { kind, data }: Entry): void {
  const payload = data.subarray(COMMAND_HEADER_BYTES);
  if (kind === 'command' && isOfCatalogue(payload)) applyMarked(catalogue, payload);
}

const ATTEMPTS_MAX = 20;

/**
 * Opens files that a running node may be changing. Concurrent changes to segments can look like
 * damage, so this retries; real damage gives the same error twice.
 *
 * @throws the error that `open` threw twice in a row, or at the last attempt
 */
export function openWithRetries<Opened>(open: () => Opened): Opened {
  let before: string | undefined;
  for (let attempt = 1; ; attempt += 1) {
    try {
      return open();
    } catch (error) {
      if (String(error) === before || attempt === ATTEMPTS_MAX) throw error;
      before = String(error);
    }
  }
}
