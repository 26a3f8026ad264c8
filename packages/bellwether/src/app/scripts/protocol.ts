/*
 * The protocol between a script and a replica's discovery port. After the TLS handshake, each side
 * sends one line, whose field `script` is a `Greeting` or a `Welcome`. A 'session' then carries
 * ZooKeeper's protocol, a 'stream' any bytes, and every other service these frames, with big-endian
 * numbers:
 *
 *     length of the body u32 | type u8 | call u32 | body
 */
import type { Writable } from 'node:stream';
import { realTime } from '@bellwether/basics';
import { type ClusterErrorCode, valueCodec } from '@bellwether/cluster';
import type { ViewQuestion } from '../../node/peer-views.ts';

export const SCRIPT_VERSION = 1;

export type Service =
  /** `sessionId` is that of the session to resume, or 0. */
  | { readonly service: 'session'; readonly sessionId: number }
  | { readonly service: 'database'; readonly database: string }
  /** `listener` identifies a call of `app.listen`. What follows is the program's own. */
  | { readonly service: 'stream'; readonly listener: string }
  /** Both take an `AdminRequest`. A replica that is not ready accepts only 'diagnosis'. */
  | { readonly service: 'admin' | 'diagnosis' };

export type Greeting = Service & { readonly version: number };

export interface Refusal {
  /** UNREACHABLE if waiting may help. */
  readonly code: ClusterErrorCode;
  readonly message: string;
}

export interface Welcome {
  readonly version: number;
  /** That of a script's first session. */
  readonly sessionTimeoutMs: number;
  readonly isDurable: boolean;
  /** True if the replica has no disk, and has not chosen memory. */
  readonly lacksDisk?: boolean;
  readonly refusal?: Refusal | undefined;
}

export type AdminRequest =
  | { readonly type: 'health'; readonly timeoutMs: number }
  | { readonly type: 'replicas'; readonly question: ViewQuestion; readonly timeoutMs: number }
  | { readonly type: 'locks' | 'queues'; readonly query: string }
  | { readonly type: 'databases' | 'backup' }
  | { readonly type: 'keepReplica'; readonly name: string; readonly node: number }
  | { readonly type: 'removeGroup'; readonly name: string };

export const FRAME = {
  read: 1,
  write: 2,
  reply: 3,
  /** The body is a `Failure`. */
  failure: 4,
  /** The body is a part of a download, as it is. */
  chunk: 5,
  heartbeat: 6,
  /** The last frame. It lists the writes that still run; no other unanswered call had an effect. */
  goodbye: 7,
} as const;

export interface Failure extends Refusal {
  readonly indeterminate: boolean;
}

export interface FrameHeader {
  readonly length: number;
  readonly type: number;
  readonly id: number;
}

export const HEADER_BYTES = 9;
export const bodyCodec = valueCodec<unknown>();

/** The frames of one turn of the event loop leave together. */
export function writeFrame(stream: Writable, type: number, id: number, body: Uint8Array): void {
  if (!stream.writable) return;
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  header.writeUInt32BE(body.length);
  header.writeUInt8(type, 4);
  header.writeUInt32BE(id, 5);
  stream.cork();
  stream.write(header);
  if (body.length > 0) stream.write(body);
  realTime.nextTick(() => stream.uncork());
}
