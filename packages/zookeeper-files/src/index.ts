/**
 * ZooKeeper's snapshots and logs. For Bellwether's own packages.
 *
 * @packageDocumentation
 * @internal
 */

export { dataFileOf, type DataFile } from './file-names.ts';
export { ZookeeperFileError, type FileDamage } from './file-error.ts';
export { ZXID_MAX } from './limits.ts';
export { LogReader, type DamagedRange, type LogEnd } from './log-reader.ts';
export { ephemeralOwnerOf, modernTtlOwner } from './owner-kind.ts';
export { Replay, type Gap, type Proof, type ReplayEnd, type ReplayTree } from './replay.ts';
export { zookeeperPassword } from './session-password.ts';
export { SnappyReader } from './snappy.ts';
export type { SnapshotEnd } from './snapshot-end.ts';
export { UNSAFE_ACL_ID, ZNODE_BYTES } from './snapshot-format.ts';
export { SnapshotReader, type SnapshotSink } from './snapshot-reader.ts';
export { SnapshotWriter } from './snapshot-writer.ts';
export type { Change, Transaction } from './transaction.ts';
export { isSameDigest, TreeDigest } from './znode-digest.ts';
export { UNKNOWN_ACL, wideId, ZnodeRecord } from './znode-record.ts';
export { epochOf, firstZxidOf, zxidOfText, zxidText } from './zxid.ts';
export { LiveReplay } from './observer/live-replay.ts';
export { Observer, ObserverError, type ObserverHost } from './observer/observer.ts';
export { logRangeAfter, type LogRange } from './log-range.ts';
