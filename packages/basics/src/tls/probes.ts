import { connect, type LookupFunction, type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { explainTls } from './explain.ts';
import { clearTimer, setTimer } from '../timers.ts';

/** Every ZooKeeper-compatible server answers this, if only to say that it is not whitelisted. */
const PROBE = 'ruok';
const ANSWER_MS_MAX = 1_000;

/** The ALPN protocol of a TLS probe, so that a server that knows it logs no warning. */
export const TLS_PROBE_PROTOCOL = 'zookeeper-question';

export interface Place {
  readonly host: string;
  readonly port: number;
  /** Resolves a host name. Default: the system resolver. */
  readonly lookup?: LookupFunction;
  /** The time limit of each probe. The default suits a caller that has other servers to try. */
  readonly probeMs?: number;
}

/**
 * - answer: the server answered in text.
 * - refusal: it accepted the connection, and closed it without such an answer.
 * - unknown: it is unreachable or too slow.
 */
export type PlaintextProbeResult = 'answer' | 'refusal' | 'unknown';

/**
 * - nothing: the server does not use TLS.
 * - handshake: it does, but closed the connection without an answer.
 * - answer: it answered the probe.
 * - unknown: it is unreachable or too slow.
 */
export type TlsProbeResult = 'nothing' | 'handshake' | 'answer' | 'unknown';

/** Checks whether a server answers in plaintext. Returns a function that cancels the probe. */
export function probePlaintext(
  { host, port, lookup, probeMs = ANSWER_MS_MAX }: Place,
  onDone: (result: PlaintextProbeResult) => void,
): () => void {
  let result: PlaintextProbeResult = 'unknown';
  const socket = connect({ host, port, lookup }, () => {
    result = 'refusal';
    // With fewer than the five bytes of a record's header, a TLS server would wait for more.
    socket.write(`${PROBE}\n`);
  });
  socket.once('data', (bytes: Buffer) => {
    if (/^[\x20-\x7e\r\n]+$/.test(bytes.toString('latin1'))) result = 'answer';
    socket.destroy();
  });
  return untilClosed(socket, probeMs, (isLate) => onDone(isLate ? 'unknown' : result));
}

/** Checks how far a TLS connection gets. Returns a function that cancels the probe. */
export function probeTls(
  { host, port, lookup, probeMs = ANSWER_MS_MAX }: Place,
  options: ConnectionOptions,
  onDone: (result: TlsProbeResult) => void,
): () => void {
  // Loaded lazily: everything imports this package, and few callers need TLS.
  const { connect: connectTls } = process.getBuiltinModule('node:tls');
  const below = connect({ host, port, lookup });
  let result: TlsProbeResult = 'unknown';
  below.once('connect', () => (result = 'nothing'));
  const socket = connectTls(
    { ...options, ALPNProtocols: [TLS_PROBE_PROTOCOL], host, socket: below },
    () => socket.write(PROBE),
  );
  socket.once('data', () => {
    result = 'answer';
    socket.destroy();
  });
  socket.on('error', (error) => {
    const isPlaintext = explainTls(error, 'absent')?.failure === 'plainServer';
    if (result === 'nothing' && below.bytesRead > 0 && !isPlaintext) result = 'handshake';
  });
  socket.once('secureConnect', () => (result = 'handshake'));
  below.on('error', () => socket.destroy());
  return untilClosed(socket, probeMs, (isLate) => onDone(isLate ? 'unknown' : result));
}

function untilClosed(
  socket: Socket,
  timeoutMs: number,
  onClosed: (isLate: boolean) => void,
): () => void {
  let isLate = false;
  const timer = setTimer(() => {
    isLate = true;
    socket.destroy();
  }, timeoutMs);
  let isWanted = true;
  socket.on('error', () => undefined);
  socket.once('end', () => socket.destroy());
  socket.once('close', () => {
    clearTimer(timer);
    if (isWanted) onClosed(isLate);
  });
  return () => {
    isWanted = false;
    socket.destroy();
  };
}
