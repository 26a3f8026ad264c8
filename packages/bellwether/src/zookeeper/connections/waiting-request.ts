import type { Members } from '@bellwether/cluster';
import type { Outcome } from '@bellwether/coordination';
import type { ErrorCode } from '@bellwether/protocol';
import type { LogIndex, RequestId } from '@bellwether/raft';
import { assert } from '../../common/assert.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { Connection } from './connection.ts';

/** The event that an outstanding request waits for. */
export const WaitKind = {
  /** Its log entry. */
  write: 0,
  /** The requests before it; a linearizable read also waits for its round. */
  read: 1,
  /** A read index, and its application. */
  sync: 2,
  /** The entry that creates its connection's session. */
  createSession: 3,
  /** The entry that attaches its connection to a session. */
  attachSession: 4,
  /** The same as a sync, then the verdict, and the application of the new membership. */
  reconfig: 5,
} as const;
export type WaitKind = (typeof WaitKind)[keyof typeof WaitKind];

const NO_BYTES: Uint8Array = new Uint8Array(0);
/** The memory of one result of a multi. */
const RESULT_BYTES = 48;

/** An outstanding request. Records are pooled: the code that answers one releases it. */
export class WaitingRequest {
  kind: WaitKind = WaitKind.read;
  xid = 0;
  opCode = 0;
  /** The result of `propose`, which identifies its entry. */
  sequence = 0;
  /** The growth that a write was admitted with, and the part of it from the reserve. */
  bookedBytes = 0;
  reserveBytes = 0;
  /** The answer to a write that was not admitted. */
  refusal: Outcome | undefined = undefined;
  /** The id of its `readIndex` request, and the answer; 0 until then. */
  readRequestId: RequestId = 0;
  readIndex: LogIndex = 0;
  /** The round of a linearizable read (see ReadRounds); 0 for any other. */
  readRound = 0;
  /** The outcome of a reconfig, once it has begun. */
  verdict: ErrorCode | 'underway' | undefined = undefined;
  /**
   * The new membership after a reconfig that removed this node, which will not see it in the log.
   */
  lastMembers: Members | undefined = undefined;
  /** The request's body is frame[start..end). Empty for a write, whose body is in the log. */
  frame: Uint8Array = NO_BYTES;
  start = 0;
  end = 0;
  /** When it arrived, monotonic. */
  arrivedMs = 0;
  connection: Connection | undefined;
  /** Where the reply to a write goes once its connection has closed. */
  lateReplies: Map<number, Uint8Array> | undefined;
  /** The next one of the same connection. */
  next: WaitingRequest | undefined;

  /** Keeps the request's body, which must not change while it waits. */
  keepFrame(bytes: Uint8Array, start: number, end: number): void {
    this.frame = bytes;
    this.start = start;
    this.end = end;
  }
}

/** Reuses records, so that a request in flight allocates nothing. */
export class WaitingRequestPool {
  readonly #free: WaitingRequest[] = [];

  take(connection: Connection, kind: WaitKind, xid: number, opCode: number): WaitingRequest {
    const request = this.#free.pop() ?? new WaitingRequest();
    assert(request.connection === undefined, 'a reused record has no connection');
    request.connection = connection;
    request.kind = kind;
    request.xid = xid;
    request.opCode = opCode;
    return request;
  }

  release(request: WaitingRequest): void {
    request.connection = undefined;
    request.lateReplies = undefined;
    request.next = undefined;
    request.frame = NO_BYTES;
    request.sequence = 0;
    request.bookedBytes = 0;
    request.reserveBytes = 0;
    request.refusal = undefined;
    request.readRequestId = 0;
    request.readIndex = 0;
    request.readRound = 0;
    if (this.#free.length < SERVER_LIMITS.requestsKept) this.#free.push(request);
  }
}

/** The outstanding requests of one connection, in the order in which they must be answered. */
export class WaitingQueue {
  #first: WaitingRequest | undefined;
  #last: WaitingRequest | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The memory that the requests keep alive. Neighbours may share a chunk of input. */
  get bytes(): number {
    let bytes = 0;
    let counted = NO_BYTES;
    for (let request = this.#first; request !== undefined; request = request.next) {
      const { frame, refusal } = request;
      if (refusal?.kind === 'multi') bytes += refusal.results.length * RESULT_BYTES;
      if (frame === NO_BYTES || frame === counted) continue;
      bytes += frame.length;
      counted = frame;
    }
    return bytes;
  }

  first(): WaitingRequest | undefined {
    return this.#first;
  }

  push(request: WaitingRequest): void {
    if (this.#last === undefined) this.#first = request;
    else this.#last.next = request;
    this.#last = request;
    this.#size++;
  }

  shift(): WaitingRequest | undefined {
    const request = this.#first;
    if (request === undefined) return undefined;
    this.#first = request.next;
    if (this.#first === undefined) this.#last = undefined;
    request.next = undefined;
    this.#size--;
    return request;
  }
}
