import { TLS_FIRST_BYTE, TLS_PROBE_PROTOCOL } from '@bellwether/basics';
import type { Consensus } from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { assert } from '../common/assert.ts';
import type { Logger } from '../common/log/logger.ts';
import { NODE_LIMITS } from '../node/limits.ts';
import type { Replica } from '../node/replica.ts';
import type { ClaimSlot } from '../node/resources/client-slots.ts';
import { PEER_GROUPS_WORD } from '../remote/reports/node-view.ts';
import type { ClientConnections } from './connections/client-connections.ts';
import type { ClientSocket } from './connections/client-socket.ts';
import type { ConnectionEvents } from './connections/connection-events.ts';
import { Connection } from './connections/connection.ts';
import { LongReplies } from './connections/long-replies.ts';
import { OutputBuffers } from './connections/output-buffers.ts';
import type { ServerStats } from './connections/server-stats.ts';
import { SERVER_LIMITS } from './limits.ts';
import {
  answerWord,
  isEnabled,
  peerGroupsLine,
  refusalOf,
  SET_TRACE_MASK,
  TRACE_MASK_BYTES,
  wordOf,
} from './reports/four-letter-words.ts';
import type { Inspection } from './reports/inspection.ts';
import { operationName } from './requests/operation-names.ts';
import type { ReplyOrder } from './requests/reply-order.ts';
import type { RequestIntake } from './requests/request-intake.ts';
import type { ReadGuarantee, ServerConfig } from './server-config.ts';
import type { LeaderContact } from './sessions/leader-contact.ts';
import type { LocalSessions } from './sessions/local-sessions.ts';
import type { ReadOnlyMode } from './sessions/read-only-mode.ts';
import type { SessionHandshake } from './sessions/session-handshake.ts';
import type { SessionManager } from './sessions/session-tracker.ts';
import { LeaderlessNotice } from './spread/leaderless-notice.ts';

export interface ClientSideParts {
  /** See ZookeeperServerOptions. */
  readonly isOnlyServer?: boolean | undefined;
  readonly settings: ServerConfig;
  readonly log: Logger;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Wall clock, ms since 1970; only for reports. */
  readonly wallMs: () => number;
  /** Runs an action after the events that are already pending. */
  readonly soon: (action: () => void) => void;
  readonly consensus: Consensus;
  readonly coordinator: Coordinator;
  readonly connections: ClientConnections;
  readonly sessions: LocalSessions;
  readonly stats: ServerStats;
  readonly order: ReplyOrder;
  readonly intake: RequestIntake;
  readonly handshake: SessionHandshake;
  readonly sessionManager: SessionManager;
  readonly contact: LeaderContact;
  readonly readOnly: ReadOnlyMode;
  readonly inspection: Inspection;
  readonly replica: Replica;
}

/** Dispatches connection events, and disconnects the clients that this node should not keep. */
export class ClientSide implements ConnectionEvents {
  readonly #parts: ClientSideParts;
  readonly #buffers = new OutputBuffers();
  readonly #longReplies: LongReplies;
  readonly #stats: ServerStats;
  readonly #intake: RequestIntake;
  readonly #leaderless: LeaderlessNotice;
  /**
   * Disconnected sessions with the time of their last activity, which may not have reached the
   * leader yet.
   */
  readonly #left = new Map<number, number>();
  /** The time since which this node has not been a member. */
  #removedSinceMs: number | undefined;

  constructor(parts: ClientSideParts) {
    this.#parts = parts;
    this.#leaderless = new LeaderlessNotice(parts.replica, parts.sessions);
    this.#longReplies = new LongReplies(parts.soon);
    this.#stats = parts.stats;
    this.#intake = parts.intake;
  }

  /**
   * The number of connections and disconnected sessions that depend on reports reaching the leader.
   */
  get dependants(): number {
    return this.#parts.connections.size + this.#left.size;
  }

  /** @param proved the identities from the client's certificate, if it has presented one */
  onSocket(
    socket: ClientSocket,
    proved: readonly Identity[],
    reads: ReadGuarantee,
    claimSlot?: ClaimSlot,
  ): void {
    const { settings, connections, nowMs, wallMs } = this.#parts;
    const connection = new Connection(socket, {
      node: this.#parts.replica,
      events: this,
      buffers: this.#buffers,
      budget: this.#parts.replica.resources.buffers,
      claimSlot,
      longReplies: this.#longReplies,
      stats: this.#stats,
      frameBytesMax: settings.limits.frameBytesMax,
      watchesMax: settings.limits.watchesPerSessionMax,
      nowMs: nowMs(),
      wallMs: wallMs(),
    });
    connection.isLinearizable = reads === 'linearizable';
    for (const identity of proved) connection.credentials.add(identity);
    connections.add(connection);
  }

  onTurnBegin(connection: Connection): void {
    this.#stats.beginTurn(this.#parts.nowMs());
    connection.heardMs = this.#stats.turnMs;
    this.#parts.sessionManager.touch(connection.sessionId);
  }

  onFrame(connection: Connection, bytes: Buffer, start: number, end: number): void {
    if (connection.isOpen) return this.#intake.onRequest(connection, bytes, start, end);
    assert(connection.state === 'greeting', 'frames after the first one wait for the handshake');
    this.#stats.connectionRequests++;
    if (connection.claimSlot?.() === false) {
      this.#stats.connectionsRejected++;
      return connection.destroy();
    }
    const { handshake, connections, consensus } = this.#parts;
    handshake.onConnect(connection, consensus.nodeId, bytes, start, end);
    if (connection.isReadOnly && connection.isOpen) connections.onOpen(connection);
  }

  /** The request is answered with an error, and the connection stays open. */
  onRequestTooLong(connection: Connection, bytes: Buffer, start: number, length: number): void {
    this.#stats.requestsTooLong++;
    const { log, settings, intake } = this.#parts;
    const { remote: client, sessionId } = connection;
    const lengthMax = settings.limits.frameBytesMax;
    log.event('requestTooLong', 'request too long', { client, sessionId, length, lengthMax });
    intake.onTooLong(connection, bytes, start);
  }

  /** In place of the first frame, it may be a four-letter word. */
  onBadLength(connection: Connection, length: number, rest: Buffer): void {
    const word = connection.state === 'greeting' ? wordOf(length) : undefined;
    if (word !== undefined) return this.#onWord(connection, word, rest);
    const speaksTls = connection.state === 'greeting' && length >>> 24 === TLS_FIRST_BYTE;
    // Our client sends this probe after a closed connection, to find out whether the port needs
    // TLS.
    if (speaksTls && rest.includes(TLS_PROBE_PROTOCOL)) return connection.destroy();
    const reason = speaksTls ? 'the client uses TLS, but this port is plaintext' : undefined;
    const { remote: client } = connection;
    this.#parts.log.event('badFrame', 'bad frame length', { client, length, reason });
    connection.destroy();
  }

  onTurnEnd(): void {
    this.endTurn();
    this.#parts.connections.checkProposals(this.#parts.consensus.pendingBytes);
  }

  onHeld(connection: Connection): void {
    this.#parts.connections.onHeld(connection);
  }

  onReplyTooLong(connection: Connection, bytes: number): void {
    this.#stats.repliesTooLong++;
    const { remote: client, traffic, sessionId } = connection;
    const operation = operationName(traffic.lastOpCode);
    const fields = { client, sessionId, operation, bytes };
    this.#parts.log.event('replyTooLong', 'reply too long', fields);
  }

  onDrained(connection: Connection): void {
    this.#parts.order.drain(connection);
  }

  onOverflow(connection: Connection): void {
    this.#stats.connectionsDropped++;
    const { remote: client, unsentBytes, bufferedBytes } = connection;
    const text =
      2 * unsentBytes >= bufferedBytes
        ? 'client does not read its replies'
        : 'client holds too much memory in requests';
    this.#parts.log.event('slowClient', text, { client, unsentBytes, bufferedBytes });
  }

  onEnding(connection: Connection): void {
    const { order, sessions, readOnly, coordinator, connections, nowMs } = this.#parts;
    const { sessionId, heardMs, isReadOnly } = connection;
    if (sessionId !== 0 && !isReadOnly) this.#left.set(sessionId, heardMs);
    order.abandon(connection);
    sessions.leave(connection);
    readOnly.remove(connection);
    coordinator.watches.removeWatcher(connection);
    connections.onEnding(connection, nowMs());
  }

  onClosed(connection: Connection): void {
    this.#parts.connections.remove(connection);
  }

  /** Sends the replies of this turn. */
  endTurn(): void {
    this.#buffers.flushAll();
    this.#stats.endTurn(this.#parts.nowMs());
    this.#parts.order.endTurn();
  }

  /**
   * The leader has changed or become unreachable; a lost peer connection also counts until the
   * leader is heard again. The last session reports may have been lost, so they are repeated.
   */
  onLeader(): void {
    const { connections, contact, sessionManager } = this.#parts;
    this.#forgetReported();
    for (const sessionId of this.#left.keys()) sessionManager.touch(sessionId);
    for (const { sessionId, heardMs } of connections.all()) {
      if (heardMs >= contact.contactMs) sessionManager.touch(sessionId);
    }
  }

  #forgetReported(): void {
    const { contact, coordinator } = this.#parts;
    for (const [sessionId, heardMs] of this.#left) {
      const isReported = heardMs < contact.contactMs;
      if (isReported || !coordinator.sessions.has(sessionId)) this.#left.delete(sessionId);
    }
  }

  /** Periodic housekeeping. */
  tick(): void {
    const { connections, sessionManager, order, nowMs } = this.#parts;
    this.#forgetReported();
    connections.touchHeld((sessionId) => sessionManager.touch(sessionId));
    this.#stats.sessionlessExpired += connections.sweep(nowMs());
    this.#disconnectSlowest();
    this.#disconnectLeaving();
    this.#serveWhileIsolated();
    this.#disconnectIfRemoved();
    this.#disconnectOutOfTouch();
    this.#leaderless.tick();
    // A disconnect may have brought the outstanding requests back under their limit.
    order.endTurn();
  }

  #disconnectSlowest(): void {
    const { connections } = this.#parts;
    for (const connection of connections.slowest(SERVER_LIMITS.outputBytesOfAllMax)) {
      connection.onOverflow();
    }
  }

  /** Disconnects all clients, because nothing can be read during a restore. */
  onRestore(): void {
    const { connections, log } = this.#parts;
    const { size: sentAway } = connections;
    if (sentAway > 0) log.event('restoring', 'restoring from a snapshot', { sentAway });
    connections.destroyAll();
  }

  /**
   * Disconnects the clients of a removed node, whose state no longer advances. A client with a
   * pending reconfig, which may be this removal, first gets its outcome.
   */
  #disconnectIfRemoved(): void {
    const { connections, replica, log, nowMs } = this.#parts;
    if (replica.status?.isMember ?? true) this.#removedSinceMs = undefined;
    else this.#removedSinceMs ??= nowMs();
    if (this.#removedSinceMs === undefined || connections.size === 0) return;
    const isInGracePeriod = nowMs() - this.#removedSinceMs < SERVER_LIMITS.removedGraceMsMax;
    const leaving = connections
      .all()
      // A caller that has sent nothing yet may be a health check.
      .filter(({ state }) => state !== 'greeting')
      .filter(({ isReconfiguring }) => !(isInGracePeriod && isReconfiguring));
    if (leaving.length === 0) return;
    const text = 'this node is not a member of the cluster';
    // A node that waits to be added has logged the exact command.
    if (replica.status?.excludedBy === undefined) {
      log.event('notAMember', text, { sentAway: leaving.length });
    }
    for (const connection of leaving) connection.end();
  }

  /**
   * Disconnects clients whose activity cannot reach the leader, before the leader expires their
   * sessions. They then move to another node, or at least know that they are disconnected: a lock
   * holder must stop relying on its lock. Half the timeout is allowed for this, since a healthy
   * client was heard within the last third. A client without a session waits for as long as a
   * failover may take.
   */
  #disconnectOutOfTouch(): void {
    const { connections, contact, log, isOnlyServer = false } = this.#parts;
    const lostMs = contact.lostForMs(0);
    if (lostMs < SERVER_LIMITS.contactLostMsMin) return;
    // A leader has not heard from itself only because the program blocked its event loop.
    if (isOnlyServer && this.#parts.sessionManager.isLeader) return;
    const outOfTouch = connections.all().filter((connection) => {
      const { state, isReadOnly, sessionTimeoutMs } = connection;
      if (state === 'handshake') return lostMs >= NODE_LIMITS.isolatedAfterMs;
      if (state !== 'open' || isReadOnly) return false;
      const shareMs = isOnlyServer ? sessionTimeoutMs : sessionTimeoutMs / 2;
      const allowedMs = Math.max(SERVER_LIMITS.contactLostMsMin, shareMs);
      return contact.lostForMs(connection.openedMs) >= allowedMs;
    });
    for (const connection of outOfTouch) connection.end();
    if (outOfTouch.length === 0) return;
    const fields = { sentAway: outOfTouch.length, lostMs: Math.round(lostMs) };
    log.event('leaderOutOfReach', 'the leader is unreachable', fields);
  }

  /**
   * A client that closes its session usually waits for the answer without a timeout, so its program
   * could not exit while there is no quorum. Its connection is closed instead. The next leader
   * closes the session or lets it expire.
   */
  #disconnectLeaving(): void {
    if (!this.#parts.replica.isIsolated) return;
    for (const connection of this.#parts.connections.all()) {
      if (connection.isLeaving) connection.end();
    }
  }

  /**
   * On an isolated node, clients that still wait for a session are served read-only or
   * disconnected.
   */
  #serveWhileIsolated(): void {
    const { readOnly, connections, order, handshake, nowMs } = this.#parts;
    readOnly.closeTimedOut();
    if (!this.#parts.replica.isIsolated) return;
    this.#stats.beginTurn(nowMs());
    for (const connection of connections.all()) {
      const { state, greeting } = connection;
      if (state !== 'handshake' || greeting === undefined) continue;
      order.abandon(connection);
      handshake.serveIsolated(connection, greeting);
      if (connection.isOpen) connections.onOpen(connection);
    }
    this.endTurn();
  }

  #onWord(connection: Connection, word: string, rest: Buffer): void {
    this.#stats.packetsReceived++;
    connection.traffic.received++;
    const { inspection, settings, log } = this.#parts;
    if (!isEnabled(word, settings.fourLetterWords)) return connection.end(refusalOf(word));
    if (word === PEER_GROUPS_WORD) {
      // No further input is parsed while the peers are asked.
      return connection.takeRaw(0, rest, () => {
        void peerGroupsLine(inspection).then((line) => connection.end(line));
      });
    }
    const { credentials } = connection;
    const { requiredSchemes = [] } = settings;
    const isAdmitted = requiredSchemes.length === 0 || credentials.hasAnyOf(requiredSchemes);
    const reader = isAdmitted ? credentials.identities : undefined;
    const answer = (): void => connection.end(answerWord(word, inspection, reader, log));
    if (word !== SET_TRACE_MASK) return answer();
    connection.takeRaw(TRACE_MASK_BYTES, rest, (bytes) => {
      inspection.traceMask = bytes.readBigInt64BE();
      answer();
    });
  }
}
