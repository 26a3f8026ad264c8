import { basename } from 'node:path';
import { ImportedState } from '@bellwether/coordination';
import {
  type DamagedRange,
  LogReader,
  Replay,
  type ReplayEnd,
  SnapshotReader,
  type Transaction,
  ZookeeperFileError,
} from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { feedFile } from '../../zookeeper/backup-format/file-content.ts';
import type { StoredFile, ZookeeperSource } from './sources.ts';

export interface LoadOptions {
  readonly progress: Progress;
  /** skip: continue after unreadable transactions. */
  readonly damage: 'refuse' | 'skip';
  /**
   * Called after loading, with the session count and the time of the last transaction. Defaults to
   * true.
   */
  readonly keepsSessions?: (count: number, lastTimeMs: number) => boolean;
}

/** The state rebuilt from a server's files. */
export interface ZookeeperState extends ReplayEnd {
  /** The caller must still call `finish` on it. */
  readonly state: ImportedState;
  /** Timeouts in ms by session id. */
  readonly sessions: ReadonlyMap<bigint, number>;
  /** undefined if the replay started from an empty tree. */
  readonly snapshot: string | undefined;
  readonly logs: readonly string[];
  /** Notes on what was skipped, such as an incomplete snapshot or last transaction. */
  readonly notes: readonly string[];
}

/**
 * Replays one server's files to the state with which it would start.
 *
 * @throws ZookeeperFileError; DataError; the system's error
 */
export async function loadZookeeper(
  source: ZookeeperSource,
  options: LoadOptions,
): Promise<ZookeeperState> {
  const notes: string[] = [];
  const { state, replay, snapshot } = await newestIntact(source, options, notes);
  const logs = logsFrom(source.logs, snapshot?.zxid ?? 0);
  const total = logs.reduce((sum, { bytes }) => sum + bytes, 0);
  options.progress.begin('reading the logs', total);
  const onTransaction = (transaction: Transaction): void => replay.apply(transaction);
  for (const log of logs) notes.push(...(await readLog(log, options, onTransaction)));
  const { sessions } = replay;
  const keepsSessions = options.keepsSessions?.(sessions.size, replay.lastTimeMs) ?? true;
  // This also deletes their ephemerals.
  if (!keepsSessions) sessions.clear();
  const names = logs.map(({ path }) => basename(path));
  return {
    ...replay.finish(),
    state,
    sessions,
    snapshot: snapshot && basename(snapshot.path),
    logs: names,
    notes,
  };
}

interface Begun {
  readonly state: ImportedState;
  readonly replay: Replay;
  readonly snapshot: { readonly path: string; readonly zxid: number } | undefined;
}

/** Loads the newest intact snapshot. If that is an older one, the logs have the rest. */
async function newestIntact(
  { name, snapshots, logs }: ZookeeperSource,
  { progress }: LoadOptions,
  notes: string[],
): Promise<Begun> {
  let failure: ZookeeperFileError | undefined;
  for (const file of [...snapshots].reverse()) {
    const state = new ImportedState();
    const replay = new Replay(state);
    progress.begin(`reading ${basename(file.path)}`, file.bytes);
    try {
      const zxid = await readSnapshot(file, replay, (bytes) => progress.add(bytes));
      return { state, replay, snapshot: { path: file.path, zxid } };
    } catch (error) {
      if (!(error instanceof ZookeeperFileError)) throw error;
      failure ??= error;
      notes.push(`left out: ${error.message}`);
    }
  }
  if (logs.length === 0) throw failure ?? new DataError(`${name}: there is no snapshot and no log`);
  const state = new ImportedState();
  const replay = new Replay(state);
  replay.beginEmpty();
  return { state, replay, snapshot: undefined };
}

async function readSnapshot(
  file: StoredFile,
  replay: Replay,
  onRead: (bytes: number) => void,
): Promise<number> {
  const { path, zxid: named } = file;
  const reader = new SnapshotReader(path, named, replay);
  await feedFile(file, (chunk) => reader.feed(chunk), onRead);
  const end = reader.end();
  const zxid = named ?? end.lastZxid ?? end.digest?.zxid ?? reader.newestZxid;
  replay.onSnapshotEnd(zxid, end);
  return zxid;
}

/** The logs from the one that contains the snapshot's zxid onwards. */
function logsFrom(logs: readonly StoredFile[], zxid: number): readonly StoredFile[] {
  const from = logs.findLastIndex((log) => (log.zxid ?? 0) <= zxid);
  return logs.slice(Math.max(0, from));
}

/** @returns notes on what was skipped */
export async function readLog(
  file: StoredFile,
  { progress, damage }: LoadOptions,
  onTransaction: (transaction: Transaction) => void,
): Promise<readonly string[]> {
  const { path, bytes } = file;
  const name = basename(path);
  const reader = new LogReader({ file: path, damage, onTransaction });
  try {
    // Preallocated space is read very quickly.
    await feedFile(
      file,
      (chunk) => reader.feed(chunk),
      (read) => progress.add(read),
    );
    const { torn, skipped } = reader.end();
    return [
      ...skipped.map((range) => `left out: ${name}: ${rangeText(range)} that hold no transaction`),
      ...(torn === undefined
        ? []
        : [`left out: ${name}: a last transaction that was never finished, ${rangeText(torn)}`]),
    ];
  } catch (error) {
    // The file was created but never written. The other files show whether transactions are
    // missing.
    const isNew = error instanceof ZookeeperFileError && error.damage === 'cutOff';
    if (!isNew) throw error;
    return bytes === 0 ? [] : [`left out: ${error.message}`];
  }
}

const rangeText = ({ offset, bytes }: DamagedRange): string =>
  `${bytes.toLocaleString('en-US')} bytes at offset ${offset}`;
