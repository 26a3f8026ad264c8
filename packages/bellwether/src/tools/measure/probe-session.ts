import type { Socket } from 'node:net';
import { limitTime, lookupIn, names } from '@bellwether/basics';
import { answerChallenge } from '@bellwether/client/internal';
import {
  ErrorCode,
  errorCodeName,
  JuteReader,
  JuteWriter,
  OpCode,
  readConnectResponse,
  readReplyHeader,
  readSaslToken,
  SpecialXid,
  writeAuthRequest,
  writeConnectRequest,
  writeRequestHeader,
  writeSaslToken,
} from '@bellwether/protocol';
import type { Server } from '../../remote/ask-word.ts';
import { dialServer } from '../../remote/dial-server.ts';
import { type LoginOptions, saslLoginOf } from '../../remote/login.ts';

const LENGTH_BYTES = 4;
/** The largest accepted reply, which limits the memory that a misbehaving server can use up. */
const FRAME_BYTES_MAX = 4 * 1024 * 1024;
const SESSION_TIMEOUT_MS = 30_000;
const NEW_SESSION = {
  protocolVersion: 0,
  lastZxidSeen: 0,
  timeoutMs: SESSION_TIMEOUT_MS,
  sessionId: 0,
  passwd: new Uint8Array(16),
  readOnly: false,
} as const;

/** A failed request. indeterminate: the connection closed first, so it may have been applied. */
export class ProbeError extends Error {
  override readonly name = 'ProbeError';
  readonly outcome: 'refused' | 'indeterminate';

  constructor(message: string, outcome: ProbeError['outcome']) {
    super(message);
    this.outcome = outcome;
  }
}

interface Waiting {
  readonly resolve: (body: JuteReader) => void;
  readonly reject: (error: Error) => void;
}

/**
 * A bare session on one server. It never reconnects or retries, because a real client would hide
 * the outages that are being measured. Replies arrive in request order.
 */
export class ProbeSession {
  readonly #server: Server;
  readonly #socket: Socket;
  readonly #writer = new JuteWriter();
  readonly #waiting: Waiting[] = [];
  #received: Buffer = Buffer.alloc(0);
  #isOpen = false;
  #isClosed = false;
  #nextXid = 1;
  #onClosed: () => void = () => undefined;

  private constructor(server: Server) {
    this.#server = server;
    this.#socket = dialServer(server, lookupIn(names), () =>
      this.#write((writer) => writeConnectRequest(writer, NEW_SESSION)),
    );
    this.#socket.setNoDelay(true);
    this.#socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    // The error does not matter: `close` follows.
    this.#socket.on('error', () => undefined);
    this.#socket.on('close', () => this.#end());
  }

  /** @throws ProbeError if the server is unreachable, or grants no session within `timeoutMs` */
  static async open(server: Server, timeoutMs: number, login: LoginOptions): Promise<ProbeSession> {
    const session = new ProbeSession(server);
    const onLate = (): void => session.destroy();
    const endLimit = limitTime(session.#socket, server.host, timeoutMs, onLate);
    try {
      const { sessionId } = readConnectResponse(await session.#answer());
      if (sessionId === 0) throw new ProbeError('the session was refused', 'refused');
      session.#isOpen = true;
      await session.#logIn(login);
      return session;
    } catch (error) {
      session.destroy();
      throw error;
    } finally {
      endLimit();
    }
  }

  /** Calls `action` once when the connection closes, or immediately if it is closed. */
  onClosed(action: () => void): void {
    if (this.#isClosed) action();
    else this.#onClosed = action;
  }

  /** @throws ProbeError when it is refused or the connection ends before the answer */
  request(opCode: number, write: (writer: JuteWriter) => void): Promise<JuteReader> {
    const xid = this.#nextXid;
    this.#nextXid += 1;
    this.#write((writer) => {
      writeRequestHeader(writer, xid, opCode);
      write(writer);
    });
    return this.#answer();
  }

  destroy(): void {
    this.#socket.destroy();
    this.#end();
  }

  async #logIn(login: LoginOptions): Promise<void> {
    const sasl = saslLoginOf(login);
    if (sasl !== undefined) {
      const exchange = (token: Uint8Array): Promise<JuteReader> =>
        this.request(OpCode.sasl, (writer) => writeSaslToken(writer, { token }));
      const { token: challenge } = readSaslToken(await exchange(new Uint8Array(0)));
      await exchange(answerChallenge(challenge ?? new Uint8Array(0), sasl));
    }
    if (login.auth === undefined) return;
    const request = { type: 0, scheme: 'digest', auth: Buffer.from(login.auth) };
    this.#write((writer) => {
      writeRequestHeader(writer, SpecialXid.auth, OpCode.auth);
      writeAuthRequest(writer, request);
    });
    await this.#answer();
  }

  #write(write: (writer: JuteWriter) => void): void {
    if (this.#isClosed) return;
    this.#writer.reset();
    const start = this.#writer.beginFrame();
    write(this.#writer);
    this.#writer.endFrame(start);
    this.#socket.write(this.#writer.copy());
  }

  #answer(): Promise<JuteReader> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) reject(this.#lost());
      else this.#waiting.push({ resolve, reject });
    });
  }

  #onData(chunk: Buffer): void {
    this.#received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk]);
    while (this.#received.length >= LENGTH_BYTES) {
      const length = this.#received.readInt32BE(0);
      if (length < 0 || length > FRAME_BYTES_MAX) return this.destroy();
      const end = LENGTH_BYTES + length;
      if (this.#received.length < end) return;
      const frame = this.#received.subarray(LENGTH_BYTES, end);
      this.#received = this.#received.subarray(end);
      this.#onFrame(new JuteReader(frame));
    }
  }

  #onFrame(reader: JuteReader): void {
    if (!this.#isOpen) return this.#waiting.shift()?.resolve(reader);
    const { xid, error } = readReplyHeader(reader);
    if (xid === SpecialXid.event) return;
    const waiting = this.#waiting.shift();
    if (error === ErrorCode.ok) waiting?.resolve(reader);
    else waiting?.reject(new ProbeError(errorCodeName(error), 'refused'));
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#lost());
    this.#onClosed();
  }

  #lost(): ProbeError {
    const { host, port } = this.#server;
    return new ProbeError(`the connection to ${host}:${port} ended`, 'indeterminate');
  }
}
