import type { Consensus } from '@bellwether/cluster/internal';
import { encodeCloseSession, encodeRequestCommand, type QuotaRule } from '@bellwether/coordination';
import {
  ErrorCode,
  JuteReader,
  JuteWriter,
  MOVE_XID,
  OpCode,
  ProtocolError,
  readAuthRequest,
  readSaslToken,
} from '@bellwether/protocol';
import type { Logger } from '../../common/log/logger.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { Connection } from '../connections/connection.ts';
import { DigestScheme } from '../connections/digest-scheme.ts';
import { Hold } from '../connections/hold.ts';
import { SaslAuthentication, type SaslStep } from '../connections/sasl-authentication.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import { type WaitingRequest, WaitKind } from '../connections/waiting-request.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import type { Admission } from './admission.ts';
import type { Answers } from './answers.ts';
import type { OwnEntries } from './own-entries.ts';
import { isRefusedWhenReadOnly } from './read-only-rules.ts';
import type { ReplyOrder } from './reply-order.ts';

const REQUEST_HEADER_BYTES = 8;
const NO_BODY = new Uint8Array(0);

/**
 * Handles the requests of open connections. A write is proposed at once, however many are in
 * flight. A sequential read is answered at once if its connection has no outstanding request.
 * Everything else is queued.
 */
export class RequestIntake {
  readonly #admission: Admission;
  readonly #answers: Answers;
  readonly #order: ReplyOrder;
  readonly #own: OwnEntries;
  readonly #stats: ServerStats;
  readonly #quotaRule: QuotaRule;
  readonly #digest: DigestScheme;
  readonly #sasl: SaslAuthentication;
  readonly #requiredSchemes: readonly string[];
  readonly #allowsSaslFailures: boolean;
  readonly #log: Logger;
  readonly #audit: AuditLog | undefined;
  readonly #reader = new JuteReader();
  #command = new JuteWriter();
  readonly #consensus: Consensus;

  constructor(parts: {
    readonly admission: Admission;
    readonly answers: Answers;
    readonly order: ReplyOrder;
    readonly own: OwnEntries;
    readonly stats: ServerStats;
    readonly options: Pick<ZookeeperServerOptions, 'consensus' | 'settings' | 'log' | 'audit'>;
  }) {
    this.#admission = parts.admission;
    this.#answers = parts.answers;
    this.#order = parts.order;
    this.#own = parts.own;
    this.#stats = parts.stats;
    const { consensus, settings, log, audit } = parts.options;
    this.#consensus = consensus;
    this.#quotaRule = settings.limits.quotas;
    this.#digest = new DigestScheme(settings.digest);
    this.#sasl = new SaslAuthentication(settings.saslUsers, settings.saslSuperUsers);
    this.#requiredSchemes = settings.requiredSchemes ?? [];
    this.#allowsSaslFailures = settings.saslFailures === 'goOn';
    this.#log = log;
    this.#audit = audit;
  }

  /** Handles the frame bytes[start..end), which stays valid after the call. */
  onRequest(connection: Connection, bytes: Uint8Array, start: number, end: number): void {
    // ZooKeeper also closes the connection if a frame is too short to be answered.
    if (end - start < REQUEST_HEADER_BYTES) return connection.destroy();
    const reader = this.#reader.reset(bytes, start, end);
    const xid = reader.readInt();
    const opCode = reader.readInt();
    const bodyStart = reader.offset;
    if (this.#requiredSchemes.length > 0 && this.#rejectUnauthenticated(connection, xid, opCode))
      return;
    if (connection.isReadOnly && this.#isAnsweredReadOnly(connection, xid, opCode)) return;
    switch (opCode) {
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
      case OpCode.delete:
      case OpCode.setData:
      case OpCode.setACL:
      case OpCode.check:
      case OpCode.multi:
        return this.#onWrite(connection, xid, opCode, bytes.subarray(bodyStart, end));
      case OpCode.sync:
        return this.#onSync(connection, xid, bytes, bodyStart, end);
      case OpCode.reconfig:
        return this.#onReconfig(connection, xid, bytes, bodyStart, end);
      case OpCode.ping:
        return this.#onPing(connection, xid);
      case OpCode.auth:
        return this.#onAuth(connection, xid, reader);
      case OpCode.sasl:
        return this.#onSasl(connection, xid, reader);
      case OpCode.closeSession:
        return this.#onCloseSession(connection, xid);
      case OpCode.addWatch:
      case OpCode.setWatches:
      case OpCode.setWatches2:
        connection.traits.onWatchRequest(opCode);
        return this.#onRead(connection, xid, opCode, bytes, bodyStart, end);
      default:
        return this.#onRead(connection, xid, opCode, bytes, bodyStart, end);
    }
  }

  /**
   * Handles an oversized request, of which only the header is available. It is answered in order,
   * as a malformed request. If it has a special xid, the connection is closed instead.
   */
  onTooLong(connection: Connection, bytes: Uint8Array, start: number): void {
    const xid = this.#reader.reset(bytes, start, start + REQUEST_HEADER_BYTES).readInt();
    if (xid < 0) return connection.destroy();
    this.#onRead(connection, xid, OpCode.getData, NO_BODY, 0, 0);
  }

  /** Proposes `command`, and queues `request` until its entry is applied. */
  propose(connection: Connection, request: WaitingRequest, command: JuteWriter): void {
    request.sequence = this.#consensus.propose(command.view());
    this.#own.push(request);
    this.#order.push(connection, request);
  }

  /** Returns the shared writer, emptied. Propose its command before the next call. */
  command(): JuteWriter {
    // Releases a buffer that a large command has grown.
    if (this.#command.capacity > SERVER_LIMITS.commandKeptBytesMax)
      this.#command = new JuteWriter();
    this.#command.reset();
    return this.#command;
  }

  /** Closes a session that no client waits for. */
  closeSession(sessionId: number): void {
    const command = this.command();
    encodeCloseSession(command, sessionId, 'client');
    this.#consensus.propose(command.view());
  }

  #onWrite(connection: Connection, xid: number, opCode: number, body: Uint8Array): void {
    const request = this.#order.requests.take(connection, WaitKind.write, xid, opCode);
    const command = this.command();
    const { sessionId, credentials } = connection;
    const { nodeId } = this.#consensus;
    const { encoded } = credentials;
    encodeRequestCommand(command, sessionId, nodeId, opCode, encoded, body, this.#quotaRule);
    const refusal = this.#admission.admitWrite(connection, request, command);
    if (refusal === undefined) return this.propose(connection, request, command);
    this.#audit?.onRequest(connection, command.view(), opCode, refusal);
    this.#order.refuse(connection, request, refusal);
  }

  #onCloseSession(connection: Connection, xid: number): void {
    const { closeSession } = OpCode;
    const request = this.#order.requests.take(connection, WaitKind.write, xid, closeSession);
    const command = this.command();
    encodeCloseSession(command, connection.sessionId, 'client');
    connection.isLeaving = true;
    this.propose(connection, request, command);
  }

  /** Rejects a client that sends a request before it has authenticated with a required scheme. */
  #rejectUnauthenticated(connection: Connection, xid: number, opCode: number): boolean {
    if (opCode === OpCode.auth || opCode === OpCode.sasl) return false;
    if (connection.credentials.hasAnyOf(this.#requiredSchemes)) return false;
    this.#onAnsweredAtOnce(connection, xid, opCode);
    this.#onAuthFailed(connection);
    const fields = { client: connection.remote, schemes: this.#requiredSchemes.join(', ') };
    this.#log.event('loginMissing', 'a client has not authenticated', fields);
    this.#answers.header(connection, xid, 0, ErrorCode.sessionClosedRequireSaslAuth);
    connection.end();
    return true;
  }

  /** Without a quorum, writes are refused, and a session that the cluster knows is not closed. */
  #isAnsweredReadOnly(connection: Connection, xid: number, opCode: number): boolean {
    const isClose = opCode === OpCode.closeSession;
    if (!isClose && !isRefusedWhenReadOnly(opCode)) return false;
    const isLocal = isClose && this.#order.isLocal(connection.sessionId);
    this.#onAnsweredAtOnce(connection, xid, opCode);
    this.#answers.refusal(connection, xid, isLocal ? ErrorCode.ok : ErrorCode.notReadOnly);
    if (isLocal) connection.end();
    return true;
  }

  #onAnsweredAtOnce({ traffic }: Connection, xid: number, opCode: number): void {
    const { turnMs } = this.#stats;
    this.#stats.onAnsweredAtOnce();
    traffic.onAnswered(xid, opCode, this.#order.zxid, turnMs, turnMs);
  }

  #onSync(
    connection: Connection,
    xid: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const request = this.#order.requests.take(connection, WaitKind.sync, xid, OpCode.sync);
    request.keepFrame(bytes, start, end);
    request.readRequestId = this.#consensus.readIndex();
    this.#order.push(connection, request);
  }

  /** Pauses the connection until the reconfig is answered, which may take a while. */
  #onReconfig(
    connection: Connection,
    xid: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const { reconfig } = OpCode;
    const request = this.#order.requests.take(connection, WaitKind.reconfig, xid, reconfig);
    request.keepFrame(bytes, start, end);
    request.readRequestId = this.#consensus.readIndex();
    connection.hold(Hold.reconfig);
    this.#order.push(connection, request);
  }

  /**
   * Answered out of order, so that a client does not consider its server dead during a failover.
   */
  #onPing(connection: Connection, xid: number): void {
    this.#onAnsweredAtOnce(connection, xid, OpCode.ping);
    if (xid === MOVE_XID) connection.traits.offersToMove = true;
    this.#answers.toPing(connection);
  }

  /** Answered out of order and with zxid 0, as in ZooKeeper. A failure closes the connection. */
  #onAuth(connection: Connection, xid: number, reader: JuteReader): void {
    this.#onAnsweredAtOnce(connection, xid, OpCode.auth);
    const { scheme, result } = authenticate(connection, reader, this.#digest);
    if (result === ErrorCode.marshallingError) return connection.destroy();
    this.#answers.header(connection, xid, 0, result);
    if (result === ErrorCode.ok) return;
    const text = `Authentication failed for scheme: ${scheme}`;
    this.#log.event('loginFailed', text, { client: connection.remote });
    this.#onAuthFailed(connection);
    connection.end();
  }

  #onAuthFailed(connection: Connection): void {
    this.#stats.authFailures++;
    this.#audit?.onLoginFailed(connection);
  }

  /** Answered like `auth`. Clients send nothing else until the exchange is complete. */
  #onSasl(connection: Connection, xid: number, reader: JuteReader): void {
    this.#onAnsweredAtOnce(connection, xid, OpCode.sasl);
    const step = this.#saslStep(connection, reader);
    const { ok, authFailed } = ErrorCode;
    if (step.outcome === 'continues') return this.#answers.toSasl(connection, xid, ok, step.token);
    this.#onAuthFailed(connection);
    const { reason, user } = step;
    this.#log.event('loginFailed', 'SASL failed', { client: connection.remote, user, reason });
    this.#answers.toSasl(connection, xid, authFailed, null);
    if (!this.#allowsSaslFailures) connection.end();
  }

  #saslStep(connection: Connection, reader: JuteReader): SaslStep {
    try {
      return this.#sasl.step(connection, readSaslToken(reader).token);
    } catch (error) {
      if (error instanceof ProtocolError)
        return { outcome: 'failed', reason: 'the SASL token is malformed' };
      throw error;
    }
  }

  #onRead(
    connection: Connection,
    xid: number,
    opCode: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (connection.waiting.first() === undefined && !connection.isLinearizable) {
      this.#onAnsweredAtOnce(connection, xid, opCode);
      this.#stats.onReadAtOnce(bytes, start);
      return this.#answers.toRead(connection, xid, opCode, bytes, start, end);
    }
    const request = this.#order.requests.take(connection, WaitKind.read, xid, opCode);
    request.keepFrame(bytes, start, end);
    this.#order.push(connection, request);
  }
}

/** marshallingError closes the connection without a reply, as in ZooKeeper. */
function authenticate(
  connection: Connection,
  reader: JuteReader,
  digest: DigestScheme,
): { readonly scheme: string; readonly result: ErrorCode } {
  try {
    const { scheme, auth } = readAuthRequest(reader);
    const isProved = connection.credentials.authenticate(scheme, auth, digest);
    return { scheme, result: isProved ? ErrorCode.ok : ErrorCode.authFailed };
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    const isNameless = error.code === 'missingString';
    return {
      scheme: 'none',
      result: isNameless ? ErrorCode.authFailed : ErrorCode.marshallingError,
    };
  }
}
