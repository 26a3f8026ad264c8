import type { JuteReader } from '../jute-reader.ts';
import type { JuteWriter } from '../jute-writer.ts';

/**
 * The first frame of a connection, without a request header.
 *
 *   class ConnectRequest { int protocolVersion; long lastZxidSeen; int timeOut; long sessionId;
 *     buffer passwd; boolean readOnly; }
 *
 * Clients before 3.4 end after the password: 44 bytes with a password of 16, 45 with the flag.
 */
export interface ConnectRequest {
  readonly protocolVersion: number;
  readonly lastZxidSeen: number;
  readonly timeoutMs: number;
  /** 0 requests a new session. Ids beyond 2^53, from other servers, are rounded. */
  readonly sessionId: number;
  /** The unsigned 64-bit id, if `sessionId` is not exact. */
  readonly wideSessionId?: bigint | undefined;
  readonly passwd: Uint8Array | null;
  /** Undefined for the short form, which the response must then use too. */
  readonly readOnly: boolean | undefined;
}

export function readConnectRequest(reader: JuteReader): ConnectRequest {
  return {
    protocolVersion: reader.readInt(),
    lastZxidSeen: reader.readLong(),
    timeoutMs: reader.readInt(),
    ...readSessionId(reader),
    passwd: reader.readBuffer(),
    readOnly: reader.remaining > 0 ? reader.readBool() : undefined,
  };
}

type SessionId = Pick<ConnectRequest, 'sessionId' | 'wideSessionId'>;

function readSessionId(reader: JuteReader): SessionId {
  const high = reader.readInt();
  const low = reader.readInt() >>> 0;
  const sessionId = high * 0x1_0000_0000 + low;
  if (Number.isSafeInteger(sessionId)) return { sessionId };
  return { sessionId, wideSessionId: (BigInt(high >>> 0) << 32n) | BigInt(low) };
}

function writeSessionId(writer: JuteWriter, { sessionId, wideSessionId }: SessionId): void {
  if (wideSessionId === undefined) return writer.writeLong(sessionId);
  writer.writeInt(Number(wideSessionId >> 32n));
  writer.writeInt(Number(wideSessionId & 0xffff_ffffn));
}

export function writeConnectRequest(writer: JuteWriter, request: ConnectRequest): void {
  writer.writeInt(request.protocolVersion);
  writer.writeLong(request.lastZxidSeen);
  writer.writeInt(request.timeoutMs);
  writeSessionId(writer, request);
  writer.writeBuffer(request.passwd);
  if (request.readOnly !== undefined) writer.writeBool(request.readOnly);
}

/**
 * The server's first frame, without a reply header. For an expired session, timeoutMs and sessionId
 * are 0.
 *
 * class ConnectResponse { int protocolVersion; int timeOut; long sessionId; buffer passwd;
 *     boolean readOnly; }
 */
export interface ConnectResponse {
  readonly protocolVersion: number;
  readonly timeoutMs: number;
  readonly sessionId: number;
  /** The unsigned 64-bit id, if `sessionId` is not exact. */
  readonly wideSessionId?: bigint | undefined;
  readonly passwd: Uint8Array | null;
  /** Undefined for the short form. */
  readonly readOnly: boolean | undefined;
}

export function readConnectResponse(reader: JuteReader): ConnectResponse {
  return {
    protocolVersion: reader.readInt(),
    timeoutMs: reader.readInt(),
    ...readSessionId(reader),
    passwd: reader.readBuffer(),
    readOnly: reader.remaining > 0 ? reader.readBool() : undefined,
  };
}

export function writeConnectResponse(writer: JuteWriter, response: ConnectResponse): void {
  writer.writeInt(response.protocolVersion);
  writer.writeInt(response.timeoutMs);
  writeSessionId(writer, response);
  writer.writeBuffer(response.passwd);
  if (response.readOnly !== undefined) writer.writeBool(response.readOnly);
}
