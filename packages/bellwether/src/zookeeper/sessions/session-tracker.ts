import type { Leadership } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { lacksWorkingDisks } from '@bellwether/cluster/internal';
import {
  type Coordinator,
  decodeTouchedSessions,
  encodeCloseSession,
  type Session,
  sessionOfRequest,
  SessionTracker,
  TouchedSessions,
} from '@bellwether/coordination';
import { JuteWriter } from '@bellwether/protocol';
import { NO_NODE, type Term } from '@bellwether/raft';
import type { Logger } from '../../common/log/logger.ts';
import { encodeExpiry } from './expiry-command.ts';

/**
 * Keeps sessions alive, and expires them. Every node reports its active sessions to the leader.
 * Only the leader expires a session, through an ordinary log entry. A new leader gives every
 * session its full timeout again.
 */
export class SessionManager {
  readonly #coordinator: Coordinator;
  readonly #nowMs: () => number;
  readonly #log: Logger;
  readonly #touched = new TouchedSessions();
  readonly #tracker = new SessionTracker();
  readonly #command = new JuteWriter();
  #hasLeader = false;
  readonly #consensus: Consensus;
  /** The term in which this node is the serving leader; 0 otherwise. */
  #leadingTerm: Term = 0;
  #tickedMs: number;

  /** @param nowMs monotonic clock */
  constructor(coordinator: Coordinator, consensus: Consensus, nowMs: () => number, log: Logger) {
    this.#log = log;
    this.#coordinator = coordinator;
    this.#consensus = consensus;
    this.#nowMs = nowMs;
    this.#tickedMs = nowMs();
  }

  /** Records activity of the session's client. */
  touch(sessionId: number): void {
    if (sessionId !== 0) this.#touched.touch(sessionId);
  }

  /** Whether this node is the leader, and so expires sessions. */
  get isLeader(): boolean {
    return this.#leadingTerm !== 0;
  }

  /** True while this node may have to expire a session. */
  get needsTicks(): boolean {
    return this.isLeader && this.#coordinator.sessions.size > 0;
  }

  onLeadership(leadership: Leadership): void {
    this.#hasLeader = leadership.leaderId !== NO_NODE;
    const isLeading = leadership.role === 'leader' && leadership.isServing;
    if (!isLeading) {
      this.#leadingTerm = 0;
    } else if (this.#leadingTerm !== leadership.term) {
      this.#leadingTerm = leadership.term;
      this.#tickedMs = this.#nowMs();
      this.#tracker.reset(this.#coordinator.sessions.values());
    }
  }

  /** Handles a node's report of its active sessions. */
  onMessage(bytes: Uint8Array): void {
    if (this.#leadingTerm === 0) return;
    const sinceTickMs = this.#sinceTickMs();
    for (const sessionId of decodeTouchedSessions(bytes)) {
      this.#tracker.touch(sessionId, sinceTickMs);
    }
  }

  /**
   * An applied request also counts as activity. It reaches the leader no later than its node's
   * report, so a client that has a reply knows that its session was alive when it sent the request.
   */
  onApplied(command: Uint8Array): void {
    if (this.#leadingTerm === 0) return;
    const sessionId = sessionOfRequest(command);
    if (sessionId !== 0) this.#tracker.touch(sessionId, this.#sinceTickMs());
  }

  /** A session that is created or attached starts a new timeout. */
  onSessionOpened(session: Session): void {
    if (this.#leadingTerm !== 0) this.#tracker.add(session, this.#sinceTickMs());
  }

  onSessionClosed(session: Session): void {
    this.#tracker.remove(session.id);
  }

  /** The time until each session expires; undefined unless this node is the leader. */
  remainingMs(): ReadonlyMap<number, number> | undefined {
    return this.#leadingTerm === 0 ? undefined : this.#tracker.remainingMs();
  }

  /** Reports the active sessions and, on the leader, expires the inactive ones. */
  tick(): void {
    if (this.#hasLeader) this.#report();
    const elapsedMs = this.#sinceTickMs();
    this.#tickedMs += elapsedMs;
    if (this.#leadingTerm === 0) return;
    // A node with a full disk disconnects its clients, and they cannot resume without a commit.
    if (lacksWorkingDisks(this.#consensus.status)) return;
    for (const sessionId of this.#tracker.advance(elapsedMs)) this.#expire(sessionId);
  }

  #sinceTickMs(): number {
    return Math.max(0, this.#nowMs() - this.#tickedMs);
  }

  #report(): void {
    for (let bytes = this.#touched.drain(); bytes !== undefined; bytes = this.#touched.drain()) {
      this.#consensus.sendToLeader(new Uint8Array(bytes));
    }
  }

  /** Closes a session at an operator's request. Its client sees an expiry. */
  close(sessionId: number): void {
    this.#command.reset();
    encodeCloseSession(this.#command, sessionId, 'client');
    this.#consensus.propose(this.#command.view());
  }

  #expire(sessionId: number): void {
    const { timeoutMs } = this.#coordinator.sessions.get(sessionId) ?? {};
    const text = `Expiring session 0x${sessionId.toString(16)}, timeout of ${timeoutMs}ms exceeded`;
    this.#log.event('sessionExpired', text);
    this.#command.reset();
    encodeExpiry(this.#command, sessionId, this.#leadingTerm);
    this.#consensus.propose(this.#command.view());
  }
}
