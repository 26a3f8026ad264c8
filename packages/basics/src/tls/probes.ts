import { connect, type LookupFunction, type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { explainTls } from './explain.ts';
import { clearTimer, setTimer } from '../timers.ts';

/** Every server of ZooKeeper's protocol says something to it, be it that it may not answer. */
const QUESTION = 'ruok';
const ANSWER_MS_MAX = 1_000;

/** What a question by TLS says for its protocol, so that a server that knows it warns nobody of a stranger. */
export const TLS_QUESTION = 'zookeeper-question';

/** An address and a port. */
export interface Place {
  readonly host: string;
  readonly port: number;
  /** For a host that is a name; the system's resolver when absent. */
  readonly lookup?: LookupFunction;
}

/**
 * What comes of a question without TLS. refusal: the server accepts the connection, and closes it
 * without an answer in text. unknown: it is unreachable or too slow.
 */
export type PlainSpoken = 'answer' | 'refusal' | 'unknown';

/**
 * nothing: the server speaks no TLS. handshake: it does, and closes the connection after that.
 * answer: it has answered the question. unknown: it is unreachable or too slow.
 */
export type TlsSpoken = 'nothing' | 'handshake' | 'answer' | 'unknown';

/** Finds out whether a server answers without TLS. Returns what ends the question. */
export function askPlainly(
  { host, port, lookup }: Place,
  onDone: (spoken: PlainSpoken) => void,
): () => void {
  let spoken: PlainSpoken = 'unknown';
  const socket = connect({ host, port, lookup }, () => {
    spoken = 'refusal';
    // With fewer than the five bytes of a record's header, a TLS server would wait for more.
    socket.write(`${QUESTION}\n`);
  });
  socket.once('data', (bytes: Buffer) => {
    if (/^[\x20-\x7e\r\n]+$/.test(bytes.toString('latin1'))) spoken = 'answer';
    socket.destroy();
  });
  return untilClosed(socket, (end) => onDone(end === 'timeout' ? 'unknown' : spoken));
}

/** Finds out how far a server comes with TLS. Returns what ends the question. */
export function askByTls(
  { host, port, lookup }: Place,
  options: ConnectionOptions,
  onDone: (spoken: TlsSpoken) => void,
): () => void {
  // Loaded only here: everything imports this package, and hardly anything needs this.
  const { connect: connectTls } = process.getBuiltinModule('node:tls');
  const below = connect({ host, port, lookup });
  let spoken: TlsSpoken = 'unknown';
  below.once('connect', () => (spoken = 'nothing'));
  const socket = connectTls(
    { ...options, ALPNProtocols: [TLS_QUESTION], host, socket: below },
    () => socket.write(QUESTION),
  );
  socket.once('data', () => {
    spoken = 'answer';
    socket.destroy();
  });
  socket.on('error', (error) => {
    const speaksOther = explainTls(error, 'absent')?.failure === 'plainServer';
    if (spoken === 'nothing' && below.bytesRead > 0 && !speaksOther) spoken = 'handshake';
  });
  socket.once('secureConnect', () => (spoken = 'handshake'));
  below.on('error', () => socket.destroy());
  return untilClosed(socket, (end) => onDone(end === 'timeout' ? 'unknown' : spoken));
}

function untilClosed(socket: Socket, onClosed: (end: 'closed' | 'timeout') => void): () => void {
  let end: 'closed' | 'timeout' = 'closed';
  const timer = setTimer(() => {
    end = 'timeout';
    socket.destroy();
  }, ANSWER_MS_MAX);
  let isWanted = true;
  socket.on('error', () => undefined);
  socket.once('end', () => socket.destroy());
  socket.once('close', () => {
    clearTimer(timer);
    if (isWanted) onClosed(end);
  });
  return () => {
    isWanted = false;
    socket.destroy();
  };
}
