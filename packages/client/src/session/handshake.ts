import { JuteWriter, type JuteReader } from '@bellwether/protocol';

const NO_PASSWORD = new Uint8Array(16);

/** A session's id and password. The 64-bit id is kept as two 32-bit halves. */
export interface SessionKey {
  readonly idHigh: number;
  /** Unsigned. */
  readonly idLow: number;
  readonly password: Uint8Array;
}

/** The key that requests a new session. */
export const NO_SESSION: SessionKey = { idHigh: 0, idLow: 0, password: NO_PASSWORD };

/** The first frame of a connection: the protocol's ConnectRequest. */
export interface HandshakeRequest {
  readonly lastZxidSeen: number;
  readonly timeoutMs: number;
  readonly key: SessionKey;
  readonly readOnly: boolean;
}

/** The protocol's ConnectResponse. */
export interface HandshakeResponse {
  /** 0 if the session has expired. */
  readonly timeoutMs: number;
  readonly key: SessionKey;
  /** True if the server has no quorum and serves only reads. */
  readonly readOnly: boolean;
}

/** Returns the frame, including its length prefix. */
export function encodeHandshake(request: HandshakeRequest): Uint8Array {
  const writer = new JuteWriter(64);
  const start = writer.beginFrame();
  writer.writeInt(0);
  writer.writeLong(request.lastZxidSeen);
  writer.writeInt(request.timeoutMs);
  writer.writeInt(request.key.idHigh);
  writer.writeInt(request.key.idLow);
  writer.writeBuffer(request.key.password);
  writer.writeBool(request.readOnly);
  writer.endFrame(start);
  return writer.copy();
}

/** Servers before 3.4 omit the last field. */
export function readHandshake(reader: JuteReader): HandshakeResponse {
  reader.readInt();
  const timeoutMs = reader.readInt();
  const idHigh = reader.readInt();
  const idLow = reader.readInt() >>> 0;
  const password = reader.readBuffer()?.slice() ?? NO_PASSWORD;
  const readOnly = reader.remaining > 0 && reader.readBool();
  return { timeoutMs, key: { idHigh, idLow, password }, readOnly };
}

const SERVER_ID_SHIFT = 24;
const EPOCH_ZXID = 2 ** 32;

/**
 * Detects a ZooKeeper ensemble, whose followers report client activity to the leader only every
 * half tick. Such servers put their id in the first byte of session ids, and the leader's epoch in
 * the upper half of zxids (a standalone server leaves that half zero). Bellwether's leader also
 * counts a write as activity.
 */
export function reportsInTicks({ idHigh }: SessionKey, zxid: number): boolean {
  return idHigh >>> SERVER_ID_SHIFT !== 0 && zxid >= EPOCH_ZXID;
}

/** Formats a session id as ZooKeeper logs it: `0x100006d6d5e0000`. */
export function formatSessionId({
  idHigh,
  idLow,
}: SessionKey | Omit<SessionKey, 'password'>): string {
  const id = (BigInt(idHigh >>> 0) << 32n) | BigInt(idLow);
  return `0x${id.toString(16)}`;
}
