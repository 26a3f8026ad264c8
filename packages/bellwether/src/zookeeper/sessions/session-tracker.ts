import type { Leadership } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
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
 * Keeps sessions alive, or ends them. Every node tells the leader which sessions it has heard of;
 * the leader alone judges who is dead, and its judgement is a log entry like any other. A new
 * leader gives every session its full timeout again.
 */
export class SessionUpkeep {
  readonly #coordinator: Coordinator;
  readonly #nowMs: () => number;
  readonly #log: Logger;
  readonly #touched = new TouchedSessions();
  readonly #tracker = new SessionTracker();
  readonly #command = new JuteWriter();
  #hasLeader = false;
  readonly #consensus: Consensus;
  /** The term in which this node leads and has applied all that came before; 0 otherwise. */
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

  /** Something came from the session's client. */
  touch(sessionId: number): void {
    if (sessionId !== 0) this.#touched.touch(sessionId);
  }

  /** Whether this node leads, and so judges who is dead. */
  get judges(): boolean {
    return this.#leadingTerm !== 0;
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

  /** Another node, or this one, tells which sessions it has heard of. */
  onMessage(bytes: Uint8Array): void {
    if (this.#leadingTerm === 0) return;
    const sinceTickMs = this.#sinceTickMs();
    for (const sessionId of decodeTouchedSessions(bytes)) {
      this.#tracker.touch(sessionId, sinceTickMs);
    }
  }

  /**
   * A command was applied. A session's request is a sign of life that reaches the leader by itself,
   * and no later than what the node of its client tells: whoever has an answer knows from when the
   * session lives.
   */
  onApplied(command: Uint8Array): void {
    if (this.#leadingTerm === 0) return;
    const sessionId = sessionOfRequest(command);
    if (sessionId !== 0) this.#tracker.touch(sessionId, this.#sinceTickMs());
  }

  /** Created, or attached to another connection: it begins its timeout anew. */
  onSessionOpened(session: Session): void {
    if (this.#leadingTerm !== 0) this.#tracker.add(session, this.#sinceTickMs());
  }

  onSessionClosed(session: Session): void {
    this.#tracker.remove(session.id);
  }

  /** How long each session has until it expires; undefined unless this node leads and judges. */
  remainingMs(): ReadonlyMap<number, number> | undefined {
    return this.#leadingTerm === 0 ? undefined : this.#tracker.remainingMs();
  }

  /** One round: report, and, on the leader, judge. */
  tick(): void {
    if (this.#hasLeader) this.#report();
    const elapsedMs = this.#sinceTickMs();
    this.#tickedMs += elapsedMs;
    if (this.#leadingTerm === 0) return;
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

  /** An operator ends a session; its client hears that it has expired. */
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
