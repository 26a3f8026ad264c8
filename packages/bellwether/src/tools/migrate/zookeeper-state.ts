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
  /** skip: goes on behind transactions that can't be read. */
  readonly damage: 'refuse' | 'skip';
  /** Asked at the end, with how many there are and when the last transaction was; absent: yes. */
  readonly keepsSessions?: (count: number, lastTimeMs: number) => boolean;
}

/** What the files of a server come to. */
export interface ZookeeperState extends ReplayEnd {
  /** Not finished yet. */
  readonly state: ImportedState;
  /** Time-outs in ms by id. */
  readonly sessions: ReadonlyMap<bigint, number>;
  /** undefined: it began with an empty tree. */
  readonly snapshot: string | undefined;
  readonly logs: readonly string[];
  /** What was left out, as sentences: a snapshot that is not whole, a last transaction that is not. */
  readonly notes: readonly string[];
}

/**
 * Brings the files of one server to the state in which it would start.
 *
 * @throws ZookeeperFileError; DataError; the system's error
 */
export async function loadZookeeper(
  source: ZookeeperSource,
  options: LoadOptions,
): Promise<ZookeeperState> {
  const notes: string[] = [];
  const { state, replay, snapshot } = await newestWhole(source, options, notes);
  const logs = logsBehind(source.logs, snapshot?.zxid ?? 0);
  const total = logs.reduce((sum, { bytes }) => sum + bytes, 0);
  options.progress.begin('reading the logs', total);
  const onTransaction = (transaction: Transaction): void => replay.apply(transaction);
  for (const log of logs) notes.push(...(await readLog(log, options, onTransaction)));
  const { sessions } = replay;
  const keepsSessions = options.keepsSessions?.(sessions.size, replay.lastTimeMs) ?? true;
  // Their ephemerals go with them.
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

/** The newest snapshot that is whole, else an older one: the logs have the rest. */
async function newestWhole(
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

/** From the one on in which the snapshot's own zxid lies. */
function logsBehind(logs: readonly StoredFile[], zxid: number): readonly StoredFile[] {
  const from = logs.findLastIndex((log) => (log.zxid ?? 0) <= zxid);
  return logs.slice(Math.max(0, from));
}

/** @returns what was left out, as sentences */
export async function readLog(
  file: StoredFile,
  { progress, damage }: LoadOptions,
  onTransaction: (transaction: Transaction) => void,
): Promise<readonly string[]> {
  const { path, bytes } = file;
  const name = basename(path);
  const reader = new LogReader({ file: path, damage, onTransaction });
  try {
    // What was made in advance is read in no time.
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
    // Begun, and never written to: the transactions of the other files tell whether any are missing.
    const isNew = error instanceof ZookeeperFileError && error.damage === 'cutOff';
    if (!isNew) throw error;
    return bytes === 0 ? [] : [`left out: ${error.message}`];
  }
}

const rangeText = ({ offset, bytes }: DamagedRange): string =>
  `${bytes.toLocaleString('en-US')} bytes at offset ${offset}`;
