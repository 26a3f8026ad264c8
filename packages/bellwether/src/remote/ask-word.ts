import {
  AddressBook,
  clearTimer,
  limitTime,
  lookupIn,
  names,
  setTimer,
  TlsError,
} from '@bellwether/basics';
import { dialServer, whyUnanswered } from './dial-server.ts';
import { closedWithoutAnswer, NoAnswer, noAnswerBecause, noAnswerWithin } from './no-answer.ts';
import type { ServerTls } from './server-tls.ts';

export interface Server {
  readonly host: string;
  readonly port: number;
  /** Dials only this address of the host. */
  readonly address?: string;
  /** undefined: plain TCP. */
  readonly tls?: ServerTls;
  /** Another way to the answers of `view` and `grps`, which the server's whitelist may lack. */
  readonly askPrivately?: (word: 'view' | 'grps', timeoutMs: number) => Promise<string>;
}

/** Limits the memory that a misbehaving server can use up. */
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;

/** Not a NoAnswer: the diagnosis takes an error with a `code` as already explained. */
const CLOSED = new Error('the server closed the connection');

/** Servers that have answered in plaintext, so that later failures need no TLS diagnosis. */
const plain = new Set<string>();

/**
 * Sends a four-letter word, and resolves with everything received until the server closes the
 * connection. Rejects with NoAnswer if it is unreachable, too slow, or not a ZooKeeper-protocol
 * server. The search for the cause of a closed connection may outlast the timeout.
 *
 * @param book for tests
 */
export function askWord(
  server: Server,
  word: string,
  timeoutMs: number,
  book: AddressBook = names,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const { address } = server;
    const lookup = lookupIn(address ? new AddressBook(() => Promise.resolve([address])) : book);
    const socket = dialServer(server, lookup, () => socket.write(word));
    let endDiagnosis = (): void => undefined;
    const diagnose = (reason: Error, onKnown: (why: Error) => void): void => {
      endDiagnosis();
      if (server.tls === undefined && plain.has(nameOf(server))) return onKnown(reason);
      endDiagnosis = whyUnanswered(server, reason, onKnown);
    };
    // A TLS server may not reject four bytes but wait for more, so check for TLS at half time.
    const tlsCheck = setTimer(() => {
      if (bytes > 0 || server.tls !== undefined) return;
      diagnose(new Error('no response'), (why) => {
        if (why instanceof TlsError) fail(noAnswerBecause(why));
      });
    }, timeoutMs / 2);
    const stopWaiting = (): void => {
      clearTimer(tlsCheck);
      endDiagnosis();
      endLimit();
    };
    const fail = (error: NoAnswer): void => {
      stopWaiting();
      socket.destroy();
      reject(error);
    };
    // The server has reacted in time, so the timeout must not replace the cause.
    const onUnanswered = (reason: Error): void => {
      stopWaiting();
      socket.destroy();
      diagnose(reason, (why) =>
        reject(why === CLOSED ? closedWithoutAnswer() : noAnswerBecause(why)),
      );
    };
    const onLate = (): void => fail(noAnswerWithin(timeoutMs));
    const endLimit = limitTime(socket, server.host, timeoutMs, onLate);
    socket.on('data', (chunk: Buffer) => {
      if (server.tls === undefined) plain.add(nameOf(server));
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > ANSWER_BYTES_MAX)
        fail(
          new NoAnswer('wrongPort', 'the answer is too long', 'check that this is a client port'),
        );
    });
    socket.on('error', onUnanswered);
    socket.on('end', () => {
      const text = Buffer.concat(chunks).toString('utf8');
      if (text === '') return onUnanswered(CLOSED);
      if (text.startsWith('HTTP/'))
        return fail(new NoAnswer('wrongPort', 'this is an HTTP port', WEB_ADVICE));
      stopWaiting();
      socket
        .off('error', onUnanswered)
        .on('error', () => undefined)
        .end();
      resolve(text);
    });
  });
}

const WEB_ADVICE = 'use the client port, not the admin port';

export function nameOf({ host, port }: Server): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
