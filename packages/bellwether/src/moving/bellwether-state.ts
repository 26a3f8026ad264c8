import { Catalogue, commandTimeMs, COMMAND_HEADER_BYTES } from '@bellwether/cluster/internal';
import { membersInEntry } from '@bellwether/cluster/internal';
import { Coordinator, type Outcome } from '@bellwether/coordination';
import type { Entry, EntryId, SnapshotMetadata } from '@bellwether/raft';
import { findDirectoryOwner, LogStore, type SnapshotReader } from '@bellwether/storage';
import { applyMarked, isOfCatalogue, unmarked } from '../groups/catalogue-format.ts';
import { configurationOf } from '../server/members/known-members.ts';
import { withoutStaleExpiry } from '../server/sessions/expiry-command.ts';
import { MovingError } from './moving-error.ts';
import { openSteadily } from './open-steadily.ts';
import type { Progress } from './progress.ts';
import { ReadOnlyFiles } from './read-only-files.ts';
import type { BellwetherSource } from './sources.ts';

/** An entry of the log as it is applied. */
export interface AppliedCommand {
  readonly timeMs: number;
  readonly payload: Uint8Array;
}

/** Looks at the commands of the log. */
export interface CommandWatcher {
  before(command: AppliedCommand, state: Coordinator): void;
  after(command: AppliedCommand, outcome: Outcome, state: Coordinator): void;
}

/** What the data directory of a node comes to. */
export interface BellwetherState {
  readonly coordinator: Coordinator;
  /** The named groups of the cluster. */
  readonly catalogue: Catalogue;
  readonly clusterId: string;
  readonly nodeId: number;
  /** The term of the last entry that is known to be committed. */
  readonly lastTerm: number;
  /** When the newest command was ordered; 0 when the log has none. */
  readonly lastTimeMs: number;
  /** Entries behind it that a leader may yet have committed. */
  readonly undecided: number;
  /** 0: there is none. */
  readonly snapshotIndex: number;
  readonly firstIndex: number;
}

const READ_BYTES = 4 * 2 ** 20;

/**
 * Reads the data of a node, which may be running, and changes nothing.
 *
 * @param entries logged: also those that it does not know to be committed, as it would as the next leader
 * @throws StorageError; MovingError
 */
export function loadBellwether(
  source: BellwetherSource,
  progress: Progress,
  watcher?: CommandWatcher,
  entries: 'committed' | 'logged' = 'committed',
): BellwetherState {
  const { log, clusterId, nodeId } = openSteadily(() => openLog(source));
  try {
    const coordinator = new Coordinator();
    const snapshot = log.snapshot();
    const catalogue = new Catalogue();
    restore({ coordinator, catalogue }, log, progress);
    const commit = entries === 'logged' ? log.lastIndex() : log.hardState().commit;
    const applied = { lastTerm: snapshot.term, lastTimeMs: 0 };
    const from = snapshot.index + 1;
    progress.begin('applying the log', log.logBytes);
    for (let next = from; next <= commit;) {
      for (const entry of log.entries(next, commit, READ_BYTES)) {
        applyEntry(coordinator, entry, applied, watcher);
        applyToCatalogue(catalogue, entry);
        progress.add(entry.data.length);
        next = entry.index + 1;
      }
    }
    const undecided = log.lastIndex() - Math.max(commit, snapshot.index);
    const places = { snapshotIndex: snapshot.index, firstIndex: log.firstIndex() };
    return { coordinator, catalogue, clusterId, nodeId, ...applied, undecided, ...places };
  } finally {
    log.close();
  }
}

type Owner = Pick<BellwetherState, 'clusterId' | 'nodeId'>;

/** The last entry of a node's log, and whose it is. @throws StorageError; MovingError */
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
  const fileSystem = new ReadOnlyFiles();
  const owner = findDirectoryOwner(fileSystem, name);
  if (owner === undefined) throw new MovingError(`${name}: there is no log of Bellwether`);
  return { ...owner, log: LogStore.open({ fileSystem, directory: name, ...owner }) };
}

function restore(state: DefaultGroup, log: LogStore, progress: Progress): void {
  const reader = log.openSnapshot();
  if (reader === undefined) return;
  const { index }: SnapshotMetadata = reader.metadata;
  progress.begin('reading the snapshot', reader.bytes);
  // The first chunk is the runtime's own.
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
  for (const chunk of chunks) {
    if (isOfCatalogue(chunk)) pieces.push(unmarked(chunk));
    else coordinator.restoreChunk(chunk);
  }
  coordinator.restoreEnd(index);
  if (pieces.length === 0) return;
  const sink = catalogue.restore();
  sink.write(Buffer.concat(pieces));
  sink.end();
}

/** Ignores an entry that is about anything else. */
export function applyToCatalogue(catalogue: Catalogue, { kind, data }: Entry): void {
  const payload = data.subarray(COMMAND_HEADER_BYTES);
  if (kind === 'command' && isOfCatalogue(payload)) applyMarked(catalogue, payload);
}

/** Applies an entry as a node does, and notes its term and time in `applied`. */
export function applyEntry(
  coordinator: Coordinator,
  { kind, index, term, data }: Entry,
  applied: { lastTerm: number; lastTimeMs: number },
  watcher: CommandWatcher | undefined,
): void {
  applied.lastTerm = term;
  if (kind === 'membership') {
    const members = membersInEntry(data);
    const text = members && configurationOf(members);
    if (members === undefined || text === undefined) return coordinator.skip(index);
    const { version, timeMs } = members;
    return coordinator.configure(index, { version, timeMs, data: text });
  }
  const payload =
    kind === 'command' ? withoutStaleExpiry(data.subarray(COMMAND_HEADER_BYTES), term) : undefined;
  if (payload === undefined || isOfCatalogue(payload)) return coordinator.skip(index);
  const timeMs = commandTimeMs(data);
  applied.lastTimeMs = Math.max(applied.lastTimeMs, timeMs);
  if (watcher === undefined) return void coordinator.apply(index, timeMs, payload, 'none');
  const command = { timeMs, payload };
  watcher.before(command, coordinator);
  const outcome = coordinator.apply(index, timeMs, payload, 'outcome');
  if (outcome !== undefined) watcher.after(command, outcome, coordinator);
}
