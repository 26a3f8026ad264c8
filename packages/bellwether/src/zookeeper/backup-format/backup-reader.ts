import { CONFIG_PATH, REPLACEMENT_ZXID_MAX } from '@bellwether/coordination';
import {
  ephemeralOwnerOf,
  epochOf,
  firstZxidOf,
  isSameDigest,
  modernTtlOwner,
  type Proof,
  SnapshotReader,
  type SnapshotSink,
  TreeDigest,
  UNKNOWN_ACL,
  type ZnodeRecord,
} from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { BACKUP_LIMITS } from './limits.ts';

export interface BackupSummary {
  readonly zxid: number;
  /** Including ephemerals. */
  readonly znodes: number;
  readonly ephemerals: number;
  readonly sessions: number;
  /** The last time that a znode was created or set, in ms since 1970; 0: never. */
  readonly newestMs: number;
  /** differs: ZooKeeper wrote it while its tree was changing. */
  readonly digest: Proof['digest'];
}

/** Verifies a backup stream, and passes on the znodes that a restore brings back. */
export class BackupReader implements SnapshotSink {
  readonly #name: string;
  readonly #reader: SnapshotReader;
  readonly #onLasting: (znode: ZnodeRecord) => void;
  readonly #sessions = new Set<bigint>();
  readonly #digest = new TreeDigest();
  readonly #counts = { znodes: 0, ephemerals: 0, newestMs: 0 };
  #withoutAcl: string | undefined;

  /**
   * @param onLasting receives every znode except ephemerals and /zookeeper/config. They are
   *   unverified until `end` returns
   */
  constructor(name: string, onLasting: (znode: ZnodeRecord) => void = () => undefined) {
    this.#name = name;
    this.#reader = new SnapshotReader(name, undefined, this);
    this.#onLasting = onLasting;
  }

  /** @throws ZookeeperFileError */
  feed(chunk: Uint8Array): void {
    this.#reader.feed(chunk);
  }

  onSession(id: bigint): void {
    this.#sessions.add(id);
  }

  onZnode(znode: ZnodeRecord): void {
    const counts = this.#counts;
    counts.znodes++;
    this.#digest.add(znode);
    if (znode.path === CONFIG_PATH) return;
    counts.newestMs = Math.max(counts.newestMs, znode.mtime);
    const owner = ephemeralOwnerOf(znode);
    if (owner !== undefined) {
      const ttlOwner = this.#sessions.has(owner) ? undefined : modernTtlOwner(znode);
      if (ttlOwner === undefined) return void counts.ephemerals++;
      Object.assign(znode, ttlOwner);
    }
    if (znode.acls === UNKNOWN_ACL) this.#withoutAcl ??= znode.path;
    this.#onLasting(znode);
  }

  /** @throws ZookeeperFileError; DataError */
  end(): BackupSummary {
    const { lastZxid = 0, digest: told } = this.#reader.end();
    if (this.#withoutAcl !== undefined) {
      throw new DataError(
        `${this.#name}: it lacks the ACL of ${this.#withoutAcl}, which was set while ZooKeeper wrote it: ` +
          'take another backup, or use "bellwether import" on the directory with its logs',
      );
    }
    const zxid = Math.max(lastZxid, told?.zxid ?? 0, this.#reader.newestZxid);
    const digest = told && (isSameDigest(told.digest, this.#digest) ? 'matches' : 'differs');
    return { zxid, ...this.#counts, sessions: this.#sessions.size, digest: digest ?? 'unknown' };
  }
}

/**
 * The first zxid of a restored cluster. It exceeds what clients have seen of this cluster and of
 * the backup's, so no client is rejected and fencing tokens keep rising.
 *
 * @param seenZxid the highest known zxid other than the backup's
 * @throws DataError when it would be too high
 */
export function zxidAfterRestore(backupZxid: number, seenZxid: number): number {
  const aboveBackup = epochOf(backupZxid) + BACKUP_LIMITS.epochsAboveBackup;
  const epoch = Math.max(aboveBackup, epochOf(seenZxid) + 1);
  if (firstZxidOf(epoch) <= REPLACEMENT_ZXID_MAX) return firstZxidOf(epoch);
  const epochMax = epochOf(REPLACEMENT_ZXID_MAX);
  throw new DataError(`zxids would continue in epoch ${epoch}, and the highest is ${epochMax}`);
}
