import { writeAcls, type JuteWriter } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import type { Session } from './session.ts';
import { ownerWordsOf } from './znode-kind.ts';
import type { Znode } from './znode.ts';

/**
 * A snapshot is a sequence of chunks. Each begins with a byte that gives its kind:
 *
 *   0  whole records
 *   1  a piece of a record that is longer than a chunk; more follows in the next chunk
 *   2  its last piece
 *
 * A record is one byte for its type, then jute:
 *
 *   1 header   int version, long index
 *   2 acl      int id, vector<ACL>
 *   3 session  long id, int timeoutMs, int owner, buffer passwd
 *   4 znode    ustring path, long czxid, mzxid, pzxid, ctime, mtime, int version, int aversion,
 *              long childrenCreated, long ephemeralOwner, int aclId, buffer data
 *   5 end      long znodes, long sessions
 *   6 adopted  as session, then long clientId: a session imported from Apache ZooKeeper
 * 7 lead     long offset of zxids from log indexes
 *   8 step     buffer a command of the replacement in progress; in order, after the znodes
 *
 * The header is first, all ACLs and sessions follow, then the znodes in no order (a child may come
 * before its parent), then the end. Child lists are not written, because the paths imply them.
 *
 * ephemeralOwner has ZooKeeper's 64-bit encoding. Version 1 is version 2 without containers and TTL
 * znodes, and can still be read. Version 3 adds records of type 6, and version 4 types 7 and 8. The
 * lowest version that can hold the state is written.
 */
export const RecordType = {
  header: 1,
  acl: 2,
  session: 3,
  znode: 4,
  end: 5,
  adopted: 6,
  lead: 7,
  step: 8,
} as const;

export const ChunkKind = { records: 0, piece: 1, lastPiece: 2 } as const;

export const SnapshotVersion = { plain: 2, adopted: 3, replaced: 4 } as const;
export const SNAPSHOT_VERSION = SnapshotVersion.replaced;
export const SNAPSHOT_VERSION_MIN = 1;

export function writeHeaderRecord(writer: JuteWriter, index: number, version: number): void {
  writer.writeByte(RecordType.header);
  writer.writeInt(version);
  writer.writeLong(index);
}

export function writeAclRecord(writer: JuteWriter, list: Pick<AclList, 'id' | 'acls'>): void {
  writer.writeByte(RecordType.acl);
  writer.writeInt(list.id);
  writeAcls(writer, list.acls);
}

export function writeSessionRecord(writer: JuteWriter, session: Session): void {
  const { clientId } = session;
  writer.writeByte(clientId === undefined ? RecordType.session : RecordType.adopted);
  writer.writeLong(session.id);
  writer.writeInt(session.timeoutMs);
  writer.writeInt(session.owner);
  writer.writeBuffer(session.passwd);
  if (clientId === undefined) return;
  writer.writeInt(Number(clientId >> 32n));
  writer.writeInt(Number(clientId & 0xffff_ffffn));
}

type Stamps = 'czxid' | 'mzxid' | 'pzxid' | 'ctime' | 'mtime' | 'version' | 'aversion';
type RecordedZnode = Pick<Znode, 'path' | 'data' | 'kind' | 'childrenCreated' | Stamps>;

export function writeZnodeRecord(writer: JuteWriter, znode: RecordedZnode, aclId: number): void {
  writer.writeByte(RecordType.znode);
  writer.writeString(znode.path);
  writer.writeLong(znode.czxid);
  writer.writeLong(znode.mzxid);
  writer.writeLong(znode.pzxid);
  writer.writeLong(znode.ctime);
  writer.writeLong(znode.mtime);
  writer.writeInt(znode.version);
  writer.writeInt(znode.aversion);
  writer.writeLong(znode.childrenCreated);
  const owner = ownerWordsOf(znode.kind);
  writer.writeInt(owner.ephemeralOwnerHigh);
  writer.writeInt(owner.ephemeralOwnerLow);
  writer.writeInt(aclId);
  writer.writeBuffer(znode.data);
}

export function writeLeadRecord(writer: JuteWriter, zxidLead: number): void {
  writer.writeByte(RecordType.lead);
  writer.writeLong(zxidLead);
}

export function writeStepRecord(writer: JuteWriter, command: Uint8Array): void {
  writer.writeByte(RecordType.step);
  writer.writeBuffer(command);
}

export function writeEndRecord(writer: JuteWriter, znodes: number, sessions: number): void {
  writer.writeByte(RecordType.end);
  writer.writeLong(znodes);
  writer.writeLong(sessions);
}
