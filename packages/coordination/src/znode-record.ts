/*
 * Copies znode records (snapshot-records.ts) directly from and to rows. Nearly all the time of a
 * snapshot or a restart is spent here.
 */
import type { JuteReader } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import type { SnapshotChunks } from './snapshot-chunks.ts';
import { SnapshotError } from './snapshot-error.ts';
import { RecordType, writeZnodeRecord } from './snapshot-records.ts';
import { NO_DATA } from './store/data-store.ts';
import { ROW_BYTES } from './store/layout.ts';
import { copyBytes, offsetOf } from './store/slab.ts';
import { Stamp, stampsOf } from './store/stamps.ts';
import type { Tree } from './tree.ts';
import { kindOfOwner, ownerWordsOf, PERSISTENT } from './znode-kind.ts';
import type { Znode } from './znode.ts';

const TWO_TO_32 = 0x1_0000_0000;
const LENGTH_BYTES = 4;
/** Up to this length, copying in a loop is faster than creating a subarray. */
const COPIED_BYTES_MAX = 256;

/** Byte offsets of the fields after the path. */
const At = {
  czxid: 0,
  mzxid: 8,
  pzxid: 16,
  ctime: 24,
  mtime: 32,
  version: 40,
  aversion: 44,
  childrenCreated: 48,
  ownerHigh: 56,
  ownerLow: 60,
  aclId: 64,
  dataLength: 68,
  data: 72,
} as const;

export function writeZnode(chunks: SnapshotChunks, znode: Znode): void {
  const { bytesOfPath, dataCode, page, offset } = znode;
  const bytes = 1 + LENGTH_BYTES + bytesOfPath + At.data + Math.max(dataCode, 0);
  const isInPages = bytesOfPath > 0 && dataCode >= NO_DATA;
  const start = isInPages ? chunks.reserve(bytes) : undefined;
  if (start === undefined) {
    writeZnodeRecord(chunks.record, znode, znode.acl.id);
    return chunks.commit();
  }
  const { view } = chunks;
  view.setUint8(start, RecordType.znode);
  view.setInt32(start + 1, bytesOfPath);
  const at = copyBytes(page.view, offset + ROW_BYTES, bytesOfPath, view, start + 1 + LENGTH_BYTES);
  writeStamps(view, at, stampsOf(znode));
  view.setInt32(at + At.aclId, znode.acl.id);
  view.setInt32(at + At.dataLength, dataCode);
  if (dataCode <= 0) return;
  const { dataSlot } = znode;
  copyBytes(
    znode.store.data.slab.pageOf(dataSlot).view,
    offsetOf(dataSlot),
    dataCode,
    view,
    at + At.data,
  );
}

function writeStamps(view: DataView, at: number, stamps: Float64Array): void {
  setLong(view, at + At.czxid, stamps[Stamp.czxid]!);
  setLong(view, at + At.mzxid, stamps[Stamp.mzxid]!);
  setLong(view, at + At.ctime, stamps[Stamp.ctime]!);
  setLong(view, at + At.mtime, stamps[Stamp.mtime]!);
  setLong(view, at + At.pzxid, stamps[Stamp.pzxid]!);
  setLong(view, at + At.childrenCreated, stamps[Stamp.childrenCreated]!);
  view.setInt32(at + At.version, stamps[Stamp.version]!);
  view.setInt32(at + At.aversion, stamps[Stamp.aversion]!);
  const owner = ownerWordsOf(stamps[Stamp.kind]!);
  view.setInt32(at + At.ownerHigh, owner.ephemeralOwnerHigh);
  view.setInt32(at + At.ownerLow, owner.ephemeralOwnerLow);
}

/** Three views of one chunk. */
export interface RecordSource {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly reader: JuteReader;
}

/**
 * Reads a znode record, after its type byte, and adds the znode to the tree without linking or
 * indexing it. Leaves the store's `key` set to its path.
 *
 * @param acquireAcl acquires an ACL list by its id in the snapshot
 * @throws SnapshotError malformed, ProtocolError
 */
export function readZnode(
  { bytes, view, reader }: RecordSource,
  tree: Tree,
  acquireAcl: (id: number) => AclList,
): Znode {
  const start = reader.offset;
  const pathBytes = reader.readInt();
  if (pathBytes <= 0 || pathBytes + At.data > reader.remaining) {
    throw new SnapshotError(
      'malformed',
      `a znode with a path of ${pathBytes} bytes in ${reader.remaining}`,
    );
  }
  const { znodes } = tree;
  const key =
    znodes.key.ofBytes(view, start + LENGTH_BYTES, pathBytes) ??
    znodes.key.of(reader.reset(bytes, start).readPresentString());
  const at = start + LENGTH_BYTES + pathBytes;
  const znode = znodes.make(
    key,
    acquireAcl(view.getInt32(at + At.aclId)),
    getLong(view, at + At.czxid),
    getLong(view, at + At.ctime),
  );
  readChanges(view, at, znode);
  const length = view.getInt32(at + At.dataLength);
  const end = at + At.data + length;
  if (length > 0 && length <= COPIED_BYTES_MAX && end <= bytes.length) {
    znodes.data.putFrom(znode, view, at + At.data, length);
    reader.reset(bytes, end);
  } else {
    znodes.data.put(znode, reader.reset(bytes, at + At.dataLength).readBuffer());
  }
  tree.restore(znode, readKind(view, at));
  return znode;
}

function readChanges(view: DataView, at: number, znode: Znode): void {
  const created =
    view.getInt32(at + At.childrenCreated) | view.getInt32(at + At.childrenCreated + 4);
  const aversion = view.getInt32(at + At.aversion);
  if ((created | aversion) !== 0 || differ(view, at + At.pzxid, at + At.czxid)) {
    readAnnex(view, at, znode);
  }
  const version = view.getInt32(at + At.version);
  if (
    version !== 0 ||
    differ(view, at + At.mzxid, at + At.czxid) ||
    differ(view, at + At.mtime, at + At.ctime)
  ) {
    znode.setModified(version, getLong(view, at + At.mzxid), getLong(view, at + At.mtime));
  }
}

/** Compares two longs. */
function differ(view: DataView, one: number, other: number): boolean {
  return (
    view.getInt32(one + 4) !== view.getInt32(other + 4) ||
    view.getInt32(one) !== view.getInt32(other)
  );
}

function readAnnex(view: DataView, at: number, znode: Znode): void {
  znode.pzxid = getLong(view, at + At.pzxid);
  znode.aversion = view.getInt32(at + At.aversion);
  znode.childrenCreated = getLong(view, at + At.childrenCreated);
}

function readKind(view: DataView, at: number): number {
  const ephemeralOwnerHigh = view.getInt32(at + At.ownerHigh);
  const ephemeralOwnerLow = view.getUint32(at + At.ownerLow);
  if (ephemeralOwnerHigh === 0 && ephemeralOwnerLow === 0) return PERSISTENT;
  return kindOfOwner({ ephemeralOwnerHigh, ephemeralOwnerLow });
}

function getLong(view: DataView, at: number): number {
  return view.getInt32(at) * TWO_TO_32 + view.getUint32(at + 4);
}

function setLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / TWO_TO_32));
  view.setInt32(at + 4, value);
}
