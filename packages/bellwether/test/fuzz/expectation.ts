import {
  JuteReader,
  OpCode,
  readConnectRequest,
  SpecialXid,
  type ConnectRequest,
} from '@bellwether/protocol';

const FRAME_BYTES_MAX = 0xf_ffff;
const GREETING_BYTES_MAX = 4 * 1024;
/**
 * Longer requests up to this size are answered and skipped; no stream here contains a whole one.
 */
const PASSED_OVER_BYTES_MAX = 256 * 1024 * 1024;
const HEADER_BYTES = 8;
/** The xid of watch events; a reply with it cannot be distinguished from them. */
const EVENT_XID = -1;

/** Requests after which a server may close the connection. */
const ENDING: ReadonlySet<number> = new Set([OpCode.closeSession, OpCode.auth, OpCode.sasl]);
/** Answered before their turn. */
const OUT_OF_TURN: ReadonlySet<number> = new Set([OpCode.ping, OpCode.auth, OpCode.sasl]);
const KNOWN: ReadonlySet<number> = new Set(
  Object.values(OpCode).filter(
    (code) =>
      code !== OpCode.notification &&
      code !== OpCode.error &&
      code !== OpCode.createSession &&
      code !== OpCode.deleteContainer,
  ),
);

/** The required behaviour of a server for one stream. */
export interface Expectation {
  /** Frames that come whole, the first one included. */
  readonly frames: number;
  /** The first frame; undefined if it is not a valid connect request. */
  readonly greeting: ConnectRequest | undefined;
  /** xids in the order in which they are to be answered. */
  readonly inTurn: readonly number[];
  /** xids that may be answered sooner. */
  readonly outOfTurn: readonly number[];
  /** Something in the stream allows the server to close the connection. */
  readonly mayEnd: boolean;
}

/** Reads the stream as a server would. */
export function expectationOf(stream: Buffer): Expectation {
  const { frames, isBroken, tooLong } = framesOf(stream);
  const greeting = greetingOf(frames[0]);
  let mayEnd = isBroken || greeting === undefined || isRefusable(greeting);
  const inTurn: number[] = [];
  const outOfTurn: number[] = [];
  for (const frame of greeting === undefined ? [] : frames.slice(1)) {
    if (frame.length < HEADER_BYTES) {
      return { frames: frames.length, greeting, inTurn, outOfTurn, mayEnd: true };
    }
    const xid = frame.readInt32BE(0);
    const opCode = frame.readInt32BE(4);
    if (ENDING.has(opCode) || !KNOWN.has(opCode)) mayEnd = true;
    // A ping is answered under the number of pings.
    if (opCode === OpCode.ping) outOfTurn.push(SpecialXid.ping);
    else if (xid !== EVENT_XID) (OUT_OF_TURN.has(opCode) ? outOfTurn : inTurn).push(xid);
  }
  if (greeting !== undefined && tooLong !== undefined && tooLong >= 0) inTurn.push(tooLong);
  if (tooLong !== undefined && tooLong < 0) mayEnd = true;
  return { frames: frames.length, greeting, inTurn, outOfTurn, mayEnd };
}

interface Frames {
  readonly frames: readonly Buffer[];
  readonly isBroken: boolean;
  /** The xid of a last one that is too long, when its header is there. */
  readonly tooLong?: number;
}

function framesOf(stream: Buffer): Frames {
  const frames: Buffer[] = [];
  for (let at = 0; at + 4 <= stream.length;) {
    const length = stream.readInt32BE(at);
    const bytesMax = frames.length === 0 ? GREETING_BYTES_MAX : FRAME_BYTES_MAX;
    if (frames.length > 0 && length > bytesMax && length <= PASSED_OVER_BYTES_MAX) {
      const hasHeader = at + 4 + HEADER_BYTES <= stream.length;
      return { frames, isBroken: false, ...(hasHeader && { tooLong: stream.readInt32BE(at + 4) }) };
    }
    if (length < 0 || length > bytesMax) return { frames, isBroken: true };
    if (at + 4 + length > stream.length) break;
    frames.push(stream.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return { frames, isBroken: false };
}

function greetingOf(frame: Buffer | undefined): ConnectRequest | undefined {
  if (frame === undefined) return undefined;
  try {
    return readConnectRequest(new JuteReader(frame));
  } catch {
    return undefined;
  }
}

/** A session that may be gone, or a client that has seen more than there is. */
function isRefusable({ sessionId, lastZxidSeen }: ConnectRequest): boolean {
  return sessionId !== 0 || lastZxidSeen > 0;
}
