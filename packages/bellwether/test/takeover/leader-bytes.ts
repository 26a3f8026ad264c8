import { JuteWriter, OPEN_ACL, OpCode, writeAcls } from '@bellwether/protocol';
import { SnapshotWriter, UNSAFE_ACL_ID, ZnodeRecord } from '@bellwether/zookeeper-files';
import { deflateSync } from 'node:zlib';

/** Duplicated on purpose, so that the tests do not share a mistake with the code. */
const TYPES = {
  proposal: 2,
  commit: 4,
  ping: 5,
  inform: 8,
  newLeader: 10,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  leaderInfo: 17,
} as const;
export const EPOCH_1 = 2 ** 32;

function bytesOf(write: (writer: JuteWriter) => void): Buffer {
  const writer = new JuteWriter();
  write(writer);
  return Buffer.from(writer.view());
}

export function packet(
  type: keyof typeof TYPES,
  zxid: number,
  data: Uint8Array | null = null,
): Buffer {
  return bytesOf((writer) => {
    writer.writeInt(TYPES[type]);
    writer.writeLong(zxid);
    writer.writeBuffer(data);
    writer.writeInt(-1);
  });
}

/** SNAP, followed by the part of a snapshot file between its header and its first seal. */
export function snap(zxid: number, file: Buffer = emptySnapshot()): Buffer {
  // The path that ends the znodes, and the first half of a checksum.
  const end = file.indexOf('\0\0\0\u0001/\0\0\0\0', -72) + 5;
  return Buffer.concat([
    packet('snap', zxid),
    file.subarray(16, end),
    Buffer.from('\0\0\0\nBenWasHere'),
  ]);
}

export function emptySnapshot(): Buffer {
  const writer = new SnapshotWriter({ sessions: new Map(), acls: new Map() });
  for (const path of ['/', '/zookeeper', '/zookeeper/quota']) {
    writer.add(Object.assign(new ZnodeRecord(), { path }), UNSAFE_ACL_ID);
  }
  writer.end(0);
  return Buffer.from(writer.take());
}

/** The record of a transaction that creates a znode. */
export function creation(zxid: number, path: string, digest?: number): Buffer {
  return bytesOf((writer) => {
    writer.writeLong(7);
    writer.writeInt(0);
    writer.writeLong(zxid);
    writer.writeLong(1_700_000_000_000);
    writer.writeInt(OpCode.create);
    writer.writeString(path);
    writer.writeString(`of ${path}`);
    writeAcls(writer, OPEN_ACL);
    writer.writeBool(false);
    writer.writeInt(-1);
    if (digest === undefined) return;
    writer.writeInt(2);
    writer.writeLong(digest);
  });
}

export const LOG_HEADER = Buffer.from('ZKLG\0\0\0\u0002\0\0\0\0\0\0\0\0');

/** The record as it appears in a log. */
export function logged(record: Buffer): Buffer {
  return bytesOf((writer) => {
    // A stream of zlib ends with the Adler-32 of its content.
    writer.writeLong(deflateSync(record).subarray(-4).readUInt32BE());
    writer.writeBuffer(record);
    writer.writeRaw(Buffer.from('B'));
  });
}

export function* recordsIn(log: Buffer): Iterable<Buffer> {
  for (let at = LOG_HEADER.length; at + 12 <= log.length;) {
    const size = log.readInt32BE(at + 8);
    if (size === 0) return;
    yield log.subarray(at + 12, at + 12 + size);
    at += size + 13;
  }
}
