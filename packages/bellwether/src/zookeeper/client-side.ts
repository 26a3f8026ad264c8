import { TLS_FIRST_BYTE, TLS_QUESTION } from '@bellwether/basics';
import type { Consensus } from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { assert } from '../common/assert.ts';
import type { Logger } from '../common/log/logger.ts';
import { NODE_LIMITS } from '../node/limits.ts';
import { Replica } from '../node/replica.ts';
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
import type { SessionUpkeep } from './sessions/session-tracker.ts';

/** What the client side of a node works with. */
export interface ClientSideParts {
  readonly settings: ServerConfig;
  readonly log: Logger;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Wall clock, ms since 1970; only for reports. */
  readonly wallMs: () => number;
  /** Runs an action once all that waits now has had its turn. */
  readonly soon: (action: () => void) => void;
  readonly consensus: Consensus;
  readonly coordinator: Coordinator;
  readonly connections: ClientConnections;
  readonly sessions: LocalSessions;
  readonly stats: ServerStats;
  readonly order: ReplyOrder;
  readonly intake: RequestIntake;
  readonly handshake: SessionHandshake;
  readonly upkeep: SessionUpkeep;
  readonly contact: LeaderContact;
  readonly readOnly: ReadOnlyMode;
  readonly inspection: Inspection;
  readonly replica: Replica;
}

/** Takes what connections tell, and brings it to those who deal with it. */
export class ClientSide implements ConnectionEvents {
  readonly #parts: ClientSideParts;
  readonly #buffers = new OutputBuffers();
  readonly #longReplies: LongReplies;
  readonly #stats: ServerStats;
  readonly #intake: RequestIntake;
  /** Sessions whose connection has ended, and when they were heard: that may not have arrived. */
  readonly #left = new Map<number, number>();
  /** Since when this node has been no member. */
  #strangerSinceMs: number | undefined;

  constructor(parts: ClientSideParts) {
    this.#parts = parts;
    this.#longReplies = new LongReplies(parts.soon);
    this.#stats = parts.stats;
    this.#intake = parts.intake;
  }

  /** How many sessions depend on what the leader is told, and connections that may come to one. */
  get dependants(): number {
    return this.#parts.connections.size + this.#left.size;
  }

  /** Somebody connected, and has proved who it is if it has shown a certificate. */
  onSocket(socket: ClientSocket, proved: readonly Identity[], reads: ReadGuarantee): void {
    const { settings, connections, nowMs, wallMs } = this.#parts;
    const connection = new Connection(socket, {
      events: this,
      buffers: this.#buffers,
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
    this.#parts.upkeep.touch(connection.sessionId);
  }

  onFrame(connection: Connection, bytes: Buffer, start: number, end: number): void {
    if (connection.isOpen) return this.#intake.onRequest(connection, bytes, start, end);
    assert(connection.state === 'greeting', 'frames behind the first one wait for the handshake');
    this.#stats.connectionRequests++;
    const { handshake, connections, consensus } = this.#parts;
    handshake.onConnect(connection, consensus.nodeId, bytes, start, end);
    if (connection.isReadOnly && connection.isOpen) connections.onOpen(connection);
  }

  /** It is answered, and nothing else of its client is lost. */
  onRequestTooLong(connection: Connection, bytes: Buffer, start: number, length: number): void {
    this.#stats.requestsTooLong++;
    const { log, settings, intake } = this.#parts;
    const { remote: client, sessionId } = connection;
    const lengthMax = settings.limits.frameBytesMax;
    log.event('requestTooLong', 'request too long', { client, sessionId, length, lengthMax });
    intake.onTooLong(connection, bytes, start);
  }

  /** Before the first frame it may be a four-letter word. */
  onBadLength(connection: Connection, length: number, rest: Buffer): void {
    const word = connection.state === 'greeting' ? wordOf(length) : undefined;
    if (word !== undefined) return this.#onWord(connection, word, rest);
    const speaksTls = connection.state === 'greeting' && length >>> 24 === TLS_FIRST_BYTE;
    // A client whose connection was closed wants to know whether it should have spoken TLS.
    if (speaksTls && rest.includes(TLS_QUESTION)) return connection.destroy();
    const reason = speaksTls ? 'it speaks TLS, and this port takes clients in clear' : undefined;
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
    const { remote: client, unsentBytes } = connection;
    const text = 'client does not take its replies';
    this.#parts.log.event('slowClient', text, { client, unsentBytes });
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

  /** What was answered in this turn goes out. */
  endTurn(): void {
    this.#buffers.flushAll();
    this.#stats.endTurn(this.#parts.nowMs());
    this.#parts.order.endTurn();
  }

  /**
   * There is another leader, none, or one that could not be reached: a connection that ends is the end of
   * the leader, too, until it is heard again. What was told last may have been lost on the way, or with it.
   */
  onLeader(): void {
    const { connections, contact, upkeep } = this.#parts;
    this.#forgetTold();
    for (const sessionId of this.#left.keys()) upkeep.touch(sessionId);
    for (const { sessionId, heardMs } of connections.all()) {
      if (heardMs >= contact.contactMs) upkeep.touch(sessionId);
    }
  }

  #forgetTold(): void {
    const { contact, coordinator } = this.#parts;
    for (const [sessionId, heardMs] of this.#left) {
      const isTold = heardMs < contact.contactMs;
      if (isTold || !coordinator.sessions.has(sessionId)) this.#left.delete(sessionId);
    }
  }

  /** One round of what nobody else brings up. */
  tick(): void {
    const { connections, upkeep, order, nowMs } = this.#parts;
    this.#forgetTold();
    connections.touchHeld((sessionId) => upkeep.touch(sessionId));
    this.#stats.sessionlessExpired += connections.sweep(nowMs());
    this.#cutSlowest();
    this.#letGo();
    this.#tickAlone();
    this.#sendAwayFromStranger();
    this.#sendAwayOutOfTouch();
    // In case that somebody left who was part of a crowd.
    order.endTurn();
  }

  #cutSlowest(): void {
    const { connections } = this.#parts;
    for (const connection of connections.slowest(SERVER_LIMITS.outputBytesOfAllMax)) {
      this.onOverflow(connection);
      connection.destroy();
    }
  }

  /** Nothing can be read here for a while. */
  onRestore(): void {
    const { connections, log } = this.#parts;
    const { size: sentAway } = connections;
    if (sentAway > 0) log.event('restoring', 'restoring from a snapshot', { sentAway });
    connections.destroyAll();
  }

  /**
   * What a node that was removed would tell its clients only gets older. A client that has asked for other members, perhaps for
   * that very removal, hears first what came of it.
   */
  #sendAwayFromStranger(): void {
    const { connections, replica, log, nowMs } = this.#parts;
    if (replica.status?.isMember ?? true) this.#strangerSinceMs = undefined;
    else this.#strangerSinceMs ??= nowMs();
    if (this.#strangerSinceMs === undefined || connections.size === 0) return;
    const isPatient = nowMs() - this.#strangerSinceMs < SERVER_LIMITS.farewellMsMax;
    const leaving = connections
      .all()
      .filter(({ isReconfiguring }) => !(isPatient && isReconfiguring));
    if (leaving.length === 0) return;
    const text = 'this node is no member of the cluster';
    log.event('notAMember', text, { sentAway: leaving.length });
    for (const connection of leaving) connection.end();
  }

  /**
   * The leader may be ending the sessions of those of whom it can be told nothing. Before it does, they go
   * elsewhere, or at least know that they are not connected: the holder of a lock must not believe in it
   * any longer. Half of the timeout is left for that: a client that is well was heard in the last third.
   * A client without a session waits for as long as a failover may take.
   */
  #sendAwayOutOfTouch(): void {
    const { connections, contact, log } = this.#parts;
    const lostMs = contact.lostForMs(0);
    if (lostMs < SERVER_LIMITS.contactLostMsMin) return;
    const outOfTouch = connections.all().filter((connection) => {
      const { state, isReadOnly, sessionTimeoutMs } = connection;
      if (state === 'handshake') return lostMs >= NODE_LIMITS.isolatedAfterMs;
      if (state !== 'open' || isReadOnly) return false;
      const allowedMs = Math.max(SERVER_LIMITS.contactLostMsMin, sessionTimeoutMs / 2);
      return contact.lostForMs(connection.openedMs) >= allowedMs;
    });
    for (const connection of outOfTouch) connection.end();
    if (outOfTouch.length === 0) return;
    const fields = { sentAway: outOfTouch.length, lostMs: Math.round(lostMs) };
    log.event('leaderOutOfReach', 'the leader is out of reach', fields);
  }

  /**
   * A client that closes its session waits for the answer, as a rule without end: a program could not
   * be stopped while there is no quorum. Its connection ends instead. Whether the session does, the
   * next leader decides; at the latest it expires.
   */
  #letGo(): void {
    if (!this.#parts.replica.isIsolated) return;
    for (const connection of this.#parts.connections.all()) {
      if (connection.isLeaving) connection.end();
    }
  }

  /** Those who have waited for a leader all along are shown what is here, or sent elsewhere. */
  #tickAlone(): void {
    const { readOnly, connections, order, handshake, nowMs } = this.#parts;
    readOnly.closeTimedOut();
    if (!this.#parts.replica.isIsolated) return;
    this.#stats.beginTurn(nowMs());
    for (const connection of connections.all()) {
      const { state, greeting } = connection;
      if (state !== 'handshake' || greeting === undefined) continue;
      order.abandon(connection);
      handshake.serveAlone(connection, greeting);
      if (connection.isOpen) connections.onOpen(connection);
    }
    this.endTurn();
  }

  #onWord(connection: Connection, word: string, rest: Buffer): void {
    this.#stats.packetsReceived++;
    connection.traffic.received++;
    const { inspection, settings, log } = this.#parts;
    if (!settings.fourLetterWords.includes(word)) return connection.end(refusalOf(word));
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
