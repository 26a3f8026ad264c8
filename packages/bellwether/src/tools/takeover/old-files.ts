import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { epochOf, logRangeAfter, LogReader, type Transaction } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import { kindOfFile } from '../../zookeeper/backup-format/file-content.ts';
import { findSources, type ZookeeperSource } from '../migrate/sources.ts';

/** A log position. An election prefers the highest epoch, then the highest zxid. */
export interface LogPosition {
  readonly epoch: number;
  readonly zxid: number;
}

export const byPosition = (a: LogPosition, b: LogPosition): number =>
  a.epoch - b.epoch || a.zxid - b.zxid;

/** The files of one old server on this machine. */
export interface OldFiles {
  readonly serverId: number;
  readonly source: ZookeeperSource;
}

const CHUNK_BYTES = 256 * 1024;

/**
 * Lists the current files.
 *
 * @param paths in the form that `import` accepts
 * @throws DataError; the system's error
 */
export function findOldFiles(paths: readonly string[]): readonly OldFiles[] {
  return findSources(paths).map((source) => {
    const { name } = source;
    const file = [name, dirname(name)].map((each) => join(each, 'myid')).find(existsSync);
    const id = file === undefined ? '' : readSettingsFile(file).trim();
    if (source.kind === 'zookeeper' && /^\d+$/.test(id)) return { serverId: Number(id), source };
    throw new DataError(
      `${name} has no myid: give the dataDir or the zoo.cfg of a server of the ensemble`,
    );
  });
}

/**
 * The server's position if it has reached `zxid`; otherwise some lower position.
 *
 * @throws ZookeeperFileError; the system's error
 */
export function positionFrom({ source }: OldFiles, zxid: number): LogPosition {
  let last = source.snapshots.at(-1)?.zxid ?? 0;
  readAfter(source, zxid - 1, (transaction) => void (last = Math.max(last, transaction.zxid)));
  return { zxid: last, epoch: Math.max(source.currentEpoch ?? 0, epochOf(last)) };
}

/**
 * Reads the transactions after `zxid`, seeking past the earlier ones.
 *
 * @throws ZookeeperFileError; the system's error
 */
export function readAfter(
  { logs }: ZookeeperSource,
  zxid: number,
  onTransaction: (transaction: Transaction) => void,
): void {
  const first = logs.findLastIndex((log) => (log.zxid ?? 0) <= zxid);
  const chunk = new Uint8Array(CHUNK_BYTES);
  for (const { path } of logs.slice(Math.max(0, first))) {
    if (kindOfFile(path) === 'empty') continue;
    const file = openSync(path, 'r');
    try {
      const bytesAt = (offset: number, length = CHUNK_BYTES): Uint8Array =>
        chunk.subarray(0, readSync(file, chunk, 0, length, offset));
      const { headerBytes, from, to } = logRangeAfter(zxid, bytesAt);
      const reader = new LogReader({
        file: `${path} from byte ${from}`,
        damage: 'refuse',
        onTransaction,
      });
      reader.feed(bytesAt(0, headerBytes));
      // Read a little past the range, so that damage is not mistaken for the end.
      for (let at = from; at < to + CHUNK_BYTES; at += CHUNK_BYTES) reader.feed(bytesAt(at));
      reader.end();
    } finally {
      closeSync(file);
    }
  }
}
