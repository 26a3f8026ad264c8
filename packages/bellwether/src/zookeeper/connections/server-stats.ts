import { Summary } from '@bellwether/basics';
import { Namespaces } from '../metrics/namespaces.ts';
import { Rounds } from '../metrics/rounds.ts';
import { SizeStats } from './size-stats.ts';

/** The size of a reply without a body, such as that for a missing znode. */
const HEADER_BYTES = 16;

/**
 * The counters of `srvr`, `stat` and `mntr`. Latencies are in ms, from a request's arrival to its
 * reply. The clock is read twice per turn (a chunk of requests, or a batch of committed entries),
 * not per request.
 */
export class ServerStats {
  packetsReceived = 0;
  packetsSent = 0;
  bytesReceived = 0;
  bytesSent = 0;
  connectionRequests = 0;
  connectionsRejected = 0;
  connectionsDropped = 0;
  /** Clients moved to other servers by rebalancing, and by an operator. */
  clientsSpread = 0;
  connectionsShed = 0;
  /** Clients rejected for a failed or missing TLS handshake. */
  handshakesFailed = 0;
  /** Clients whose TLS handshake is under way. */
  handshakesPending = 0;
  /** Sessions that reconnected to this node, and to any node. */
  sessionsRevalidated = 0;
  sessionsReturned = 0;
  /** The cluster's closed sessions, and the expired ones among them. */
  sessionsClosed = 0;
  sessionsExpired = 0;
  /** Connections closed because they never opened a session. */
  sessionlessExpired = 0;
  /**
   * Requests whose client disconnected before the reply, and the reads among them, which were never
   * run.
   */
  requestsStale = 0;
  requestsDropped = 0;
  authFailures = 0;
  requestsTooLong = 0;
  repliesTooLong = 0;
  /** The number of times that a client was paused because too many requests were outstanding. */
  throttled = 0;
  /** The number of times that this node's state differed from another's. */
  digestMismatches = 0;
  /** Entries of the log applied here. */
  commits = 0;
  /** Latency of all requests. */
  readonly latencyMs = new Summary();
  /** Latency of requests that waited for a log entry, and of the others. */
  readonly updateLatencyMs = new Summary();
  readonly readLatencyMs = new Summary();
  /** A read's share of its turn's duration. */
  readonly readMs = new Summary();
  readonly rounds = new Rounds();
  /** The sizes of replies to reads. The last read of a turn stands for all of them. */
  readonly bytesRead = new Namespaces();
  readonly replyBytes = new SizeStats();
  readonly proposalBytes = new SizeStats();
  /** Monotonic time at the beginning of the turn. */
  turnMs = 0;
  /** When the last turn ended. */
  turnEndMs = 0;
  #answeredAtOnce = 0;
  /** The last read of this turn. Its body starts at `#readStart`. */
  #read: Uint8Array | undefined;
  #readStart = 0;

  beginTurn(nowMs: number): void {
    this.turnMs = nowMs;
  }

  /** A request was answered in the turn in which it arrived. */
  onAnsweredAtOnce(): void {
    this.#answeredAtOnce++;
  }

  /** Remembers the body of such a read. */
  onReadAtOnce(bytes: Uint8Array, start: number): void {
    this.#read = bytes;
    this.#readStart = start;
  }

  /** A read of an earlier turn was answered. */
  onAnswered(arrivedMs: number): void {
    const ms = Math.max(0, this.turnMs - arrivedMs);
    this.latencyMs.add(ms);
    this.readLatencyMs.add(ms);
  }

  onWriteAnswered(arrivedMs: number): void {
    const ms = Math.max(0, this.turnMs - arrivedMs);
    this.latencyMs.add(ms);
    this.updateLatencyMs.add(ms);
  }

  endTurn(nowMs: number): void {
    this.turnEndMs = nowMs;
    if (this.#answeredAtOnce === 0) return;
    const ms = Math.max(0, nowMs - this.turnMs);
    this.readMs.add(ms / this.#answeredAtOnce, this.#answeredAtOnce);
    if (this.#read !== undefined) {
      this.onReadAnswered(this.#read, this.#readStart, this.#answeredAtOnce);
      this.#read = undefined;
    }
    this.latencyMs.add(ms, this.#answeredAtOnce);
    this.readLatencyMs.add(ms, this.#answeredAtOnce);
    this.#answeredAtOnce = 0;
  }

  /**
   * Counts `count` reads with the size of the last reply. The body of one of them starts at
   * bytes[start].
   */
  onReadAnswered(bytes: Uint8Array, start: number, count: number): void {
    const { last } = this.replyBytes;
    if (last > HEADER_BYTES) this.bytesRead.add(bytes, start, last, count);
  }

  /** Implements `srst`. The connection counters are not reset. */
  reset(): void {
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.bytesReceived = 0;
    this.bytesSent = 0;
    this.commits = 0;
    this.latencyMs.reset();
    this.updateLatencyMs.reset();
    this.readLatencyMs.reset();
    this.replyBytes.reset();
    this.proposalBytes.reset();
  }
}
