import { type Coordinator, lastZxid, type Outcome } from '@bellwether/coordination';
import { OpCode } from '@bellwether/protocol';
import type { LogIndex, RequestId } from '@bellwether/raft';
import { assert } from '../../common/assert.ts';
import type { Connection } from '../connections/connection.ts';
import { Hold } from '../connections/hold.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import {
  type WaitingRequest,
  WaitingRequestPool,
  WaitKind,
} from '../connections/waiting-request.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { type Answers, lateReplyOf } from './answers.ts';
import { PendingSyncs } from './pending-syncs.ts';
import { ReadRounds } from './read-rounds.ts';

/** The pauses that an answer ends. */
const READ_ON = Hold.handshake | Hold.outstanding | Hold.reconfig;

/** It waits for a read index, which may still arrive after the connection has closed. */
function isSync({ kind }: WaitingRequest): boolean {
  return kind === WaitKind.sync || kind === WaitKind.reconfig;
}

function mayPileUp({ unsentBytes }: Connection, { opCode }: WaitingRequest): boolean {
  return unsentBytes > 0 || opCode === OpCode.multiRead;
}

/**
 * Keeps a connection's replies in the order of its requests. A read that arrives while a write of
 * the same connection is in flight waits for that write. It is answered after the write is applied,
 * and before the connection's next write is.
 */
export class ReplyOrder {
  readonly requests = new WaitingRequestPool();
  readonly #coordinator: Coordinator;
  readonly #answers: Answers;
  readonly #stats: ServerStats;
  readonly #syncs = new PendingSyncs();
  readonly #rounds: ReadRounds;
  /** Above this many outstanding requests in total, connections that have any are paused. */
  readonly #outstandingMax: number;
  #outstanding = 0;
  #waitingConnections = 0;
  #unmeasuredReads = 0;
  /** The connections that are paused by `#outstandingMax`. */
  #heldByGlobalLimit: Connection[] = [];
  /**
   * Called when a reconfig is next in its connection. `onReconfigDecided` follows, at once or
   * later.
   */
  beginReconfig: (request: WaitingRequest) => void = () => undefined;
  /** The connections that resume reading at the end of the turn. */
  #relieved: Connection[] = [];
  #relievedBefore: Connection[] = [];

  constructor(
    coordinator: Coordinator,
    answers: Answers,
    stats: ServerStats,
    options: Pick<ZookeeperServerOptions, 'consensus' | 'settings' | 'soon'>,
  ) {
    this.#coordinator = coordinator;
    this.#answers = answers;
    this.#stats = stats;
    this.#rounds = new ReadRounds(options);
    this.#outstandingMax = options.settings.limits.outstandingMax;
  }

  /** The zxid for replies. */
  get zxid(): number {
    return lastZxid(this.#coordinator);
  }

  /** Whether the session is one that only this node knows. */
  isLocal(sessionId: number): boolean {
    return !this.#coordinator.sessions.has(sessionId);
  }

  /** The outstanding requests of all connections. */
  get outstanding(): number {
    return this.#outstanding;
  }

  /** The number of connections that have any. */
  get waitingConnections(): number {
    return this.#waitingConnections;
  }

  get pendingSyncs(): number {
    return this.#syncs.size;
  }

  /** Queues the request after the connection's earlier requests. */
  push(connection: Connection, request: WaitingRequest): void {
    assert(request.connection === connection, 'the request belongs to the connection');
    request.arrivedMs = this.#stats.turnMs;
    if (connection.waiting.size === 0) this.#waitingConnections++;
    connection.waiting.push(request);
    this.#outstanding++;
    if (isSync(request)) this.#syncs.push(request);
    else if (connection.isLinearizable && request.kind === WaitKind.read) {
      request.readRound = this.#rounds.join(connection);
    }
    if (connection.waiting.size >= SERVER_LIMITS.outstandingPerConnectionMax) {
      this.#stats.throttled++;
      connection.hold(Hold.outstanding);
    }
    if (this.#outstanding > this.#outstandingMax) this.#holdForGlobalLimit(connection);
  }

  /** Answers a write that is not proposed. Like a read, it waits for the requests before it. */
  refuse(connection: Connection, write: WaitingRequest, refusal: Outcome): void {
    write.kind = WaitKind.read;
    write.refusal = refusal;
    this.push(connection, write);
    this.drain(connection);
  }

  /**
   * Answers the connection's earlier requests before a write is applied. This ignores backpressure,
   * so the connection may be closed here.
   */
  beforeApply(write: WaitingRequest): void {
    for (;;) {
      const { connection } = write;
      if (connection === undefined) return;
      const first = connection.waiting.first();
      assert(first !== undefined, 'the write waits in its connection’s queue');
      if (first === write) return;
      if (connection.isShortOfMemory && mayPileUp(connection, first))
        return connection.onOverflow();
      // An earlier sync or read needs no read index, because the leader has ordered this write
      // after it.
      this.#answer(connection, first);
    }
  }

  /** The write was applied: answers it, and the reads that waited for it. */
  onApplied(write: WaitingRequest, zxid: number, outcome: Outcome): void {
    const { connection, xid, opCode, arrivedMs } = write;
    assert(connection !== undefined, 'the request has a connection');
    this.finish(write);
    this.#stats.onWriteAnswered(arrivedMs);
    connection.traffic.onAnswered(xid, opCode, zxid, arrivedMs, this.#stats.turnMs);
    this.#answers.toWrite(connection, xid, opCode, zxid, outcome);
    this.drain(connection);
  }

  /** The write was applied after its connection had closed. */
  onAppliedLate(write: WaitingRequest, outcome: Outcome | undefined): void {
    const { lateReplies, xid, opCode } = write;
    if (outcome !== undefined) lateReplies?.set(xid, lateReplyOf(xid, opCode, this.zxid, outcome));
    this.requests.release(write);
  }

  /** Removes the request, which must be the first, from its connection's queue. */
  finish(request: WaitingRequest): void {
    const { connection } = request;
    assert(connection !== undefined, 'the request has a connection');
    assert(connection.waiting.first() === request, 'answers keep the order');
    connection.waiting.shift();
    this.#outstanding--;
    if (connection.waiting.size === 0) this.#waitingConnections--;
    if (connection.waiting.size === SERVER_LIMITS.outstandingPerConnectionResume) {
      this.readOnAfterTurn(connection);
    }
    this.#release(request);
  }

  /** Answers the requests that are ready, as long as the client keeps reading. */
  drain(connection: Connection): void {
    while (connection.isOpen && !connection.isCongested) {
      const first = connection.waiting.first();
      if (first === undefined) return;
      if (this.#isReconfigDue(first)) this.beginReconfig(first);
      // A reconfig that was decided at once has been answered already.
      if (connection.waiting.first() !== first) continue;
      if (!this.#isReady(first)) return;
      this.#answer(connection, first);
    }
  }

  /** A reconfig has its verdict. */
  onReconfigDecided(request: WaitingRequest): void {
    if (this.#isReady(request)) this.#onSyncReady(request);
    else this.#syncs.waitForApply(request);
  }

  onReadIndex(requestId: RequestId, index: LogIndex): void {
    if (this.#rounds.onReadIndex(requestId, index)) return this.#endRound();
    const sync = this.#syncs.confirm(requestId, index);
    if (sync === undefined) return;
    if (this.#isReached(sync)) this.#onSyncReady(sync);
    else this.#syncs.waitForApply(sync);
  }

  /** A batch was applied: some syncs and reads may have waited for it. */
  afterBatch(): void {
    const index = this.#coordinator.lastAppliedIndex;
    this.#syncs.applied(index, (sync) => this.#onSyncReady(sync));
    this.#endRound();
  }

  #endRound(): void {
    const index = this.#coordinator.lastAppliedIndex;
    for (const connection of this.#rounds.endIfApplied(index)) this.drain(connection);
  }

  /** Resumes reading after the turn: the handshake is done, or the queue is short again. */
  readOnAfterTurn(connection: Connection): void {
    this.#relieved.push(connection);
  }

  /** Called after the output of the turn has been sent. */
  endTurn(): void {
    if (this.#heldByGlobalLimit.length > 0 && this.#outstanding <= this.#outstandingMax / 2) {
      this.#releaseGlobalLimit();
    }
    if (this.#relieved.length === 0) return;
    // Resuming starts a nested turn that also ends here, so the lists are swapped first.
    const relieved = this.#relieved;
    this.#relieved = this.#relievedBefore;
    this.#relievedBefore = [];
    for (const connection of relieved) connection.release(READ_ON);
    // Setting a length is a call into V8's runtime.
    if (relieved.length > 0) relieved.length = 0;
    this.#relievedBefore = relieved;
  }

  /**
   * Discards the outstanding requests of a closing connection. Its writes are in flight and still
   * apply.
   */
  abandon(connection: Connection): void {
    const { size } = connection.waiting;
    if (size > 0) this.#waitingConnections--;
    this.#stats.requestsStale += size;
    for (;;) {
      const request = connection.waiting.shift();
      if (request === undefined) return;
      this.#outstanding--;
      request.connection = undefined;
      if (request.kind === WaitKind.write) request.lateReplies = connection.socket.lateReplies;
      // Other kinds are released when their entry or read index arrives.
      if (request.kind !== WaitKind.read) continue;
      this.#stats.requestsDropped++;
      this.#release(request);
    }
  }

  /** As in ZooKeeper, only a connection with outstanding requests is paused. */
  #holdForGlobalLimit(connection: Connection): void {
    this.#stats.throttled++;
    this.#heldByGlobalLimit.push(connection);
    connection.hold(Hold.crowd);
  }

  #releaseGlobalLimit(): void {
    // Resuming may exceed the limit again, which fills a new list.
    const crowd = this.#heldByGlobalLimit;
    this.#heldByGlobalLimit = [];
    for (const connection of crowd) connection.release(Hold.crowd);
  }

  #isReady(request: WaitingRequest): boolean {
    if (request.kind === WaitKind.read) return request.readRound <= this.#rounds.ended;
    if (request.kind === WaitKind.reconfig && typeof request.verdict !== 'number') return false;
    return isSync(request) && this.#isReached(request);
  }

  #isReached({ readIndex }: WaitingRequest): boolean {
    return readIndex > 0 && readIndex <= this.#coordinator.lastAppliedIndex;
  }

  #isReconfigDue(request: WaitingRequest): boolean {
    const { kind, verdict } = request;
    return kind === WaitKind.reconfig && verdict === undefined && this.#isReached(request);
  }

  #onSyncReady(sync: WaitingRequest): void {
    if (sync.connection !== undefined) this.drain(sync.connection);
  }

  #answer(connection: Connection, request: WaitingRequest): void {
    const { kind, xid, opCode, frame, start, end, arrivedMs, refusal } = request;
    assert(kind === WaitKind.read || isSync(request), 'a write is answered by its entry');
    this.finish(request);
    this.#stats.onAnswered(arrivedMs);
    const { zxid } = this;
    connection.traffic.onAnswered(xid, opCode, zxid, arrivedMs, this.#stats.turnMs);
    if (kind === WaitKind.reconfig) {
      assert(typeof request.verdict === 'number', 'the reconfig has a verdict');
      this.#answers.toReconfig(connection, xid, request.verdict, request.lastMembers);
      this.readOnAfterTurn(connection);
    } else if (kind === WaitKind.sync) this.#answers.toSync(connection, xid, frame, start, end);
    else if (refusal !== undefined) this.#answers.toWrite(connection, xid, opCode, zxid, refusal);
    else {
      this.#answers.toRead(connection, xid, opCode, frame, start, end);
      this.#measureRead(connection, frame, start);
    }
  }

  /** The last read of a chunk stands for all of them, as for reads that are answered at once. */
  #measureRead({ waiting }: Connection, frame: Uint8Array, start: number): void {
    this.#unmeasuredReads++;
    const next = waiting.first();
    if (next?.kind === WaitKind.read && next.frame === frame) return;
    this.#stats.onReadAnswered(frame, start, this.#unmeasuredReads);
    this.#unmeasuredReads = 0;
  }

  /** A sync is not pooled, because its read index may still arrive. */
  #release(request: WaitingRequest): void {
    if (isSync(request)) request.connection = undefined;
    else this.requests.release(request);
  }
}
