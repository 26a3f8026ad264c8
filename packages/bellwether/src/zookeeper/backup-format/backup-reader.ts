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

/** What a backup holds. */
export interface BackupSummary {
  readonly zxid: number;
  /** All of them, ephemerals too. */
  readonly znodes: number;
  readonly ephemerals: number;
  readonly sessions: number;
  /** When a znode was last created or given data, ms since 1970; 0: never. */
  readonly newestMs: number;
  /** differs: a ZooKeeper wrote it while its tree changed. */
  readonly digest: Proof['digest'];
}

/** Checks a backup as it comes, and passes on the znodes that a restore brings back. */
export class BackupReader implements SnapshotSink {
  readonly #name: string;
  readonly #reader: SnapshotReader;
  readonly #onLasting: (znode: ZnodeRecord) => void;
  readonly #sessions = new Set<bigint>();
  readonly #digest = new TreeDigest();
  readonly #counts = { znodes: 0, ephemerals: 0, newestMs: 0 };
  #withoutAcl: string | undefined;

  /** @param onLasting takes all but ephemerals and the list of members; nothing counts before `end` has returned */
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
 * Where a restored cluster goes on: above what clients have seen, of this cluster or of the one that the backup is
 * from. So none of them is turned away, and fencing tokens keep rising.
 *
 * @param seenZxid the highest that is known besides the backup's own
 * @throws DataError when it is too high to count on from
 */
export function zxidAfterRestore(backupZxid: number, seenZxid: number): number {
  const aboveBackup = epochOf(backupZxid) + BACKUP_LIMITS.epochsAboveBackup;
  const epoch = Math.max(aboveBackup, epochOf(seenZxid) + 1);
  if (firstZxidOf(epoch) <= REPLACEMENT_ZXID_MAX) return firstZxidOf(epoch);
  const epochMax = epochOf(REPLACEMENT_ZXID_MAX);
  throw new DataError(`zxids would go on in epoch ${epoch}, and the highest is ${epochMax}`);
}
