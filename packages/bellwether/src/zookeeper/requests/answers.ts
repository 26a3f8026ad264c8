import type { Members } from '@bellwether/cluster';
import {
  type Coordinator,
  lastZxid,
  type Outcome,
  writeOutcomeReply,
} from '@bellwether/coordination';
import {
  ErrorCode,
  JuteReader,
  JuteWriter,
  ProtocolError,
  readSyncRequest,
  SpecialXid,
  writeGetDataResponse,
  writeReplyHeader,
  writeSaslToken,
  writeSyncResponse,
} from '@bellwether/protocol';
import type { LogIndex } from '@bellwether/raft';
import type { Connection } from '../connections/connection.ts';
import { asClientsSee, configurationAfter } from '../members/configuration-view.ts';
import type { Admission } from './admission.ts';
import { writeHeaderReply } from './header-reply.ts';
import type { ReadOperation } from './read-operation.ts';
import { readOperation, serveRead } from './reads.ts';

/** Writes replies to connections. A malformed request gets an error reply, and never throws. */
export class Answers {
  readonly #coordinator: Coordinator;
  readonly #admission: Admission;
  readonly #reader = new JuteReader();

  constructor(coordinator: Coordinator, admission: Admission) {
    this.#admission = admission;
    this.#coordinator = coordinator;
  }

  /** The reply to a write that is applied or refused. */
  toWrite(
    connection: Connection,
    xid: number,
    opCode: number,
    index: LogIndex,
    outcome: Outcome,
  ): void {
    const { output } = connection;
    const frame = output.beginFrame();
    writeOutcomeReply(output, xid, index, opCode, outcome);
    output.endFrame(frame);
    connection.onReplyWritten();
  }

  /** The reply to a read, or to an unknown op code. The request's body is bytes[start..end). */
  toRead(
    connection: Connection,
    xid: number,
    opCode: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const operation = readOperation(opCode);
    if (operation === undefined) return this.#toUnknown(connection, xid);
    if (
      asksForWatch(operation, bytes, end) &&
      !this.#admission.admitsWatch(connection, end - start)
    ) {
      return this.refusal(connection, xid, ErrorCode.quotaExceeded);
    }
    try {
      const reader = this.#reader.reset(bytes, start, end);
      serveRead(operation, this.#coordinator, connection, xid, reader);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      connection.onReplyGivenUp();
      const zxid = lastZxid(this.#coordinator);
      writeHeaderReply(connection.output, xid, zxid, ErrorCode.marshallingError);
    }
    connection.onReplyWritten();
  }

  /** Echoes the path without validating it, as ZooKeeper does. */
  toSync(connection: Connection, xid: number, bytes: Uint8Array, start: number, end: number): void {
    const zxid = lastZxid(this.#coordinator);
    const path = this.#syncPath(bytes, start, end);
    if (path === undefined) {
      return this.header(connection, xid, zxid, ErrorCode.marshallingError);
    }
    if (!this.#admission.admitsSync(connection, path)) {
      return this.header(connection, xid, zxid, ErrorCode.quotaExceeded);
    }
    const { output } = connection;
    const frame = output.beginFrame();
    writeReplyHeader(output, xid, zxid, ErrorCode.ok);
    writeSyncResponse(output, path);
    output.endFrame(frame);
    connection.onReplyWritten();
  }

  /**
   * Replies with the current configuration, in the format of getData.
   *
   * @param last the new membership if it excludes this node, which then does not see it in the log
   */
  toReconfig(
    connection: Connection,
    xid: number,
    verdict: ErrorCode,
    last: Members | undefined,
  ): void {
    const zxid = lastZxid(this.#coordinator);
    if (verdict !== ErrorCode.ok) return this.header(connection, xid, zxid, verdict);
    const { output } = connection;
    const before = this.#coordinator.configuration();
    const configuration = last === undefined ? before : configurationAfter(before, last);
    const znode = asClientsSee(before.path, configuration, connection.node);
    const frame = output.beginFrame();
    writeReplyHeader(output, xid, Math.max(zxid, znode.mzxid), ErrorCode.ok);
    writeGetDataResponse(output, znode.data, znode);
    output.endFrame(frame);
    connection.onReplyWritten();
  }

  /**
   * Sends a SASL token with zxid 0, as ZooKeeper does. A failure must carry a null token: Apache's
   * Java client checks the token rather than the error, and would retry forever without it.
   */
  toSasl(connection: Connection, xid: number, error: ErrorCode, token: Uint8Array | null): void {
    const { output } = connection;
    const frame = output.beginFrame();
    writeReplyHeader(output, xid, 0, error);
    writeSaslToken(output, { token });
    output.endFrame(frame);
    connection.onReplyWritten();
  }

  /** Always uses the ping xid, whichever xid the request had, as ZooKeeper does. */
  toPing(connection: Connection): void {
    this.header(connection, SpecialXid.ping, lastZxid(this.#coordinator), ErrorCode.ok);
  }

  /** A header-only reply with the last applied zxid. */
  refusal(connection: Connection, xid: number, error: number): void {
    this.header(connection, xid, lastZxid(this.#coordinator), error);
  }

  /** A header-only reply. */
  header(connection: Connection, xid: number, zxid: number, error: number): void {
    const { output } = connection;
    writeHeaderReply(output, xid, zxid, error);
    connection.onReplyWritten();
  }

  /** ZooKeeper answers with zxid -1, then closes. */
  #toUnknown(connection: Connection, xid: number): void {
    this.header(connection, xid, -1, ErrorCode.unimplemented);
    connection.end();
  }

  #syncPath(bytes: Uint8Array, start: number, end: number): string | undefined {
    try {
      return readSyncRequest(this.#reader.reset(bytes, start, end)).path;
    } catch (error) {
      if (error instanceof ProtocolError) return undefined;
      throw error;
    }
  }
}

/** @param end of the request's body, whose last byte may be the flag that asks for a watch */
function asksForWatch({ mayWatch }: ReadOperation, bytes: Uint8Array, end: number): boolean {
  return mayWatch === 'ifAsked' ? (bytes[end - 1] ?? 0) !== 0 : mayWatch === 'always';
}

/** The reply to a write, without its length. */
export function lateReplyOf(xid: number, opCode: number, zxid: number, outcome: Outcome): Buffer {
  const writer = new JuteWriter();
  writeOutcomeReply(writer, xid, zxid, opCode, outcome);
  return Buffer.from(writer.view());
}
