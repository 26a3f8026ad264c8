/*
 * Connections with the security of the peer port, for other protocols between nodes.
 *
 * Once a connection is secured, the caller sends OPENING, and the acceptor answers with ACCEPTED or
 * a refusal frame. Without that answer a caller could not know that its certificate was rejected.
 */
import type { LookupFunction, Socket } from 'node:net';
import { realTime, type Given, type KeyMaterial } from '@bellwether/basics';
import { ClusterError } from '../errors.ts';
import { LIMITS } from '../limits.ts';
import { FrameSplitter } from '../wire/frame.ts';
import { readRefusal } from '../wire/handshake.ts';
import {
  FALLS_BACK,
  PeerSecurity,
  rejectConnection,
  type SecurityOptions,
} from './peer-security.ts';
import { readBytes } from './read-bytes.ts';
import { callerAddress, remotePeerOf } from './remote-peer.ts';

/** The first byte of a plaintext peer: see PeerSecurity.accept. */
const OPENING = 0x00;
const ACCEPTED = 0x06;

/**
 * - 'refused': nothing listens on the port.
 * - 'denied': the secrets or certificates do not match, or only one side has any.
 * - 'failed': anything else, such as a timeout or a reset.
 */
export type SecureSocketFailure = 'refused' | 'denied' | 'failed';

/** A connection could not be opened or accepted. */
export class SecureSocketError extends Error {
  readonly failure: SecureSocketFailure;

  constructor(failure: SecureSocketFailure, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'SecureSocketError';
    this.failure = failure;
  }
}

export interface HandshakeOptions {
  /** Default: `LIMITS.handshakeMsMax`. */
  readonly timeoutMs?: number | undefined;
  /** Abandons the handshake. It has no effect afterwards. */
  readonly signal?: AbortSignal | undefined;
}

interface Outcome {
  readonly onReady: (socket: Socket) => void;
  readonly onFailed: (error: Error) => void;
}

/**
 * Opens and accepts connections, in plaintext if there are neither secrets nor certificates. The
 * sockets are paused, so call `resume()` after adding a 'data' listener. Their errors are not
 * thrown. Both methods reject only with SecureSocketError.
 */
export class SecureSockets {
  readonly #security: PeerSecurity;

  /** @throws ClusterError BAD_OPTIONS if the secrets or certificates are unusable */
  constructor(options: SecurityOptions) {
    this.#security = new PeerSecurity(options);
    this.#security.load();
  }

  /** @param material must have passed `checkRenewal` */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#security.use(material);
  }

  /** @param options.lookup default: the system resolver, without a cache */
  connect(
    host: string,
    port: number,
    { lookup, ...options }: HandshakeOptions & { readonly lookup?: LookupFunction } = {},
  ): Promise<Socket> {
    const attempt = (): Promise<Socket> =>
      handshake(options, (then) =>
        this.#security.connect(
          { host, port, noDelay: true, ...(lookup && { lookup }) },
          { onReady: (socket) => askForAnswer(socket, then), onFailed: then.onFailed },
        ),
      );
    return attempt().catch((error: Error) =>
      error.message === FALLS_BACK ? attempt() : Promise.reject(error),
    );
  }

  /** @param socket just accepted, and not yet read from */
  accept(socket: Socket, options: HandshakeOptions = {}): Promise<Socket> {
    return handshake(options, (then) => {
      this.#security.accept(socket, {
        onReady: (secured) => this.#answer(secured, then),
        onRefused: (reason) => then.onFailed(denied(reason)),
      });
      return socket;
    });
  }

  #answer(socket: Socket, then: Outcome): void {
    socket.on('error', then.onFailed);
    const hosts = { claimed: [], members: [callerAddress(socket)] };
    const refusal = this.#security.refusalOfCaller(remotePeerOf(socket, {}), hosts);
    if (refusal !== undefined) {
      rejectConnection(socket, refusal);
      return then.onFailed(denied(refusal));
    }
    readBytes(socket, 1, () => {
      // A caller waits for the answer, unless it sends a refusal instead of OPENING.
      if (socket.readableLength > 0) return readDenial(socket, then);
      socket.write(Uint8Array.of(ACCEPTED));
      then.onReady(socket);
    });
  }
}

function askForAnswer(socket: Socket, then: Outcome): void {
  socket.on('error', then.onFailed);
  socket.write(Uint8Array.of(OPENING));
  readBytes(socket, 1, ([first]) => {
    if (first === ACCEPTED) then.onReady(socket);
    else if (first === OPENING) readDenial(socket, then);
    else then.onFailed(new Error('this is not a Bellwether node'));
  });
}

/** Reads a refusal frame, whose first byte has been read already. */
function readDenial(socket: Socket, { onFailed }: Outcome): void {
  const foreign = new Error('this is not a Bellwether node');
  const splitter = new FrameSplitter((body) => {
    const reason = readRefusal(body);
    onFailed(reason === undefined ? foreign : denied(`refused: ${reason}`));
  });
  splitter.bytesMax = LIMITS.handshakeFrameBytesMax;
  splitter.push(Uint8Array.of(OPENING));
  const onData = (chunk: Buffer): void => {
    try {
      splitter.push(chunk);
    } catch {
      onFailed(foreign);
    }
  };
  socket.on('data', onData).resume();
}

/** @param begin returns the underlying socket, and calls back later */
function handshake(options: HandshakeOptions, begin: (then: Outcome) => Socket): Promise<Socket> {
  const { timeoutMs = LIMITS.handshakeMsMax, signal } = options;
  return new Promise((resolve, reject) => {
    let isSettled = false;
    const settle = (): boolean => {
      realTime.clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      return !isSettled && (isSettled = true);
    };
    const onFailed = (error: Error): void => {
      if (!settle()) return;
      // A refusal that was just written still has to leave.
      realTime.setTimeout(() => socket.destroy(), isDenial(error) ? timeoutMs : 0).unref();
      socket.unref();
      reject(classified(error));
    };
    const onAbort = (): void => onFailed(new Error('aborted'));
    const socket = begin({ onReady: (ready) => settle() && resolve(ready), onFailed });
    const onTimeout = (): void =>
      onFailed(new Error(`no handshake within ${Math.round(timeoutMs)} ms`));
    const timer = realTime.setTimeout(onTimeout, timeoutMs);
    socket.on('error', onFailed).once('close', () => onFailed(new Error('connection closed')));
    signal?.addEventListener('abort', onAbort);
    if (signal?.aborted === true) onAbort();
  });
}

const denied = (reason: string): ClusterError => new ClusterError('PEER_PROTOCOL', reason);

/** A reset during a TLS handshake is explained like a denial, but a crash causes it too. */
function isDenial(error: Error): boolean {
  const { code } = (error.cause ?? {}) as NodeJS.ErrnoException;
  return error instanceof ClusterError && code !== 'ECONNRESET';
}

function classified(error: NodeJS.ErrnoException): SecureSocketError {
  if (isDenial(error)) return new SecureSocketError('denied', error.message, error);
  const failure = error.code === 'ECONNREFUSED' ? 'refused' : 'failed';
  return new SecureSocketError(failure, error.message || String(error.code), error);
}
