import { JuteReader, JuteWriter, ProtocolError } from '@bellwether/protocol';
import { intAt, type ByteWindow } from '../byte-window.ts';
import { RECORD_BYTES_MAX } from '../limits.ts';

/*
 * The packets between a ZooKeeper leader and its learners (QuorumPacket), which are not framed:
 *
 *   int type, long zxid, buffer data, vector<Id> identities
 *
 * Only requests that a learner forwards have identities.
 */
export const PacketType = {
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  inform: 8,
  newLeader: 10,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
} as const;

export interface Packet {
  readonly type: number;
  readonly zxid: number;
  /** A view of the window. */
  readonly data: Uint8Array;
}

const HEAD_BYTES = 16;
const NO_BYTES = new Uint8Array(0);
const reader = new JuteReader();

/**
 * Consumes the next packet, or returns undefined if it is incomplete.
 *
 * @throws ProtocolError
 */
export function takePacket(window: ByteWindow): Packet | undefined {
  const { bytes, at, length } = window;
  if (length < HEAD_BYTES) return undefined;
  const type = intAt(bytes, at);
  const dataBytes = Math.max(0, intAt(bytes, at + 12));
  if (type < 1 || type > PacketType.informAndActivate || dataBytes > RECORD_BYTES_MAX) {
    throw new ProtocolError('badOperation', 'not a ZooKeeper quorum packet');
  }
  const size = HEAD_BYTES + dataBytes + 4;
  if (length < size) return undefined;
  window.at += size;
  reader.reset(bytes, at + 4, at + size);
  return { type, zxid: reader.readLong(), data: reader.readBuffer() ?? NO_BYTES };
}

/** The data is never null, because a leader disconnects on a ping without data. */
export function encodePacket(type: number, zxid: number, data: Uint8Array = NO_BYTES): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt(type);
  writer.writeLong(zxid);
  writer.writeBuffer(data);
  writer.writeInt(-1);
  return writer.copy();
}
