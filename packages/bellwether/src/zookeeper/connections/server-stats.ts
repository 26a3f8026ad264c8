import { Summary } from '@bellwether/basics';
import { Namespaces } from '../metrics/namespaces.ts';
import { Rounds } from '../metrics/rounds.ts';
import { SizeStats } from './size-stats.ts';

/** A reply that has no more found nothing. */
const HEADER_BYTES = 16;

/**
 * Counters behind `srvr`, `stat` and `mntr`; latencies in ms from the arrival of a request to its
 * reply. Time is read twice in a turn (a chunk of requests, or a batch of committed entries), not
 * twice per request.
 */
export class ServerStats {
  packetsReceived = 0;
  packetsSent = 0;
  bytesReceived = 0;
  bytesSent = 0;
  connectionRequests = 0;
  connectionsRejected = 0;
  connectionsDropped = 0;
  /** Clients that were sent to other servers: for being too many here, and by an operator. */
  clientsSpread = 0;
  connectionsShed = 0;
  /** Clients that were turned away before they could ask for anything: by TLS, or for want of it. */
  handshakesFailed = 0;
  /** Clients whose TLS handshake is under way. */
  handshakesPending = 0;
  /** Sessions that came back to a new connection here, and those that did so anywhere. */
  sessionsRevalidated = 0;
  sessionsReturned = 0;
  /** Sessions that ended, of the whole cluster; those that expired are among them. */
  sessionsClosed = 0;
  sessionsExpired = 0;
  /** Connections that were cut because they never opened a session. */
  sessionlessExpired = 0;
  /** Requests whose client was gone before they were answered; dropped: those that had no effect either. */
  requestsStale = 0;
  requestsDropped = 0;
  authFailures = 0;
  /** Requests that were longer than they may be. */
  requestsTooLong = 0;
  /** Replies that were longer than a frame may be. */
  repliesTooLong = 0;
  /** How often a client was left waiting because too much was in flight. */
  throttled = 0;
  /** How often this node's state was found to differ from another's. */
  digestMismatches = 0;
  /** Entries of the log applied here. */
  commits = 0;
  /** Latency of all requests. */
  readonly latencyMs = new Summary();
  /** Latency of requests that waited for a log entry, and of the others. */
  readonly updateLatencyMs = new Summary();
  readonly readLatencyMs = new Summary();
  /** The part of a read in the time of its turn. */
  readonly readMs = new Summary();
  readonly rounds = new Rounds();
  /** Bytes of replies to reads; the newest of a turn stands for all of it. */
  readonly bytesRead = new Namespaces();
  readonly replyBytes = new SizeStats();
  readonly proposalBytes = new SizeStats();
  /** Monotonic time at the beginning of the turn. */
  turnMs = 0;
  /** When the last turn ended. */
  turnEndMs = 0;
  #answeredAtOnce = 0;
  /** The newest read of this turn: the request behind its header begins at `#readStart`. */
  #read: Uint8Array | undefined;
  #readStart = 0;

  beginTurn(nowMs: number): void {
    this.turnMs = nowMs;
  }

  /** A request of this turn was answered in it. */
  onAnsweredAtOnce(): void {
    this.#answeredAtOnce++;
  }

  /** The same of a read, and what was asked. */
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

  /** `count` reads were answered like the last reply; what one of them asked begins at bytes[start]. */
  onReadAnswered(bytes: Uint8Array, start: number, count: number): void {
    const { last } = this.replyBytes;
    if (last > HEADER_BYTES) this.bytesRead.add(bytes, start, last, count);
  }

  /** What `srst` resets; the counts of connections go on. */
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
