import {
  type AddressBook,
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
  /** undefined: plain TCP. */
  readonly tls?: ServerTls;
}

/** More than any answer: a peer that is no such server must not fill the memory. */
const ANSWER_BYTES_MAX = 16 * 1024 * 1024;

/** Servers that have answered without TLS: what they do later is not for that reason. */
const plain = new Set<string>();

/**
 * Asks with a four-letter word and resolves with all that comes before the server hangs up.
 * Rejects with NoAnswer when it cannot be reached, takes longer than `timeoutMs`, or is none of
 * ours.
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
    const socket = dialServer(server, lookupIn(book), () => socket.write(word));
    // To a server that speaks TLS a word is too short to be refused: it waits for more.
    const doubt = setTimer(() => {
      if (bytes > 0 || server.tls !== undefined) return;
      explain(new Error('it says nothing'), (why) => {
        if (why instanceof TlsError) fail(noAnswerBecause(why));
      });
    }, timeoutMs / 2);
    let endExplanation = (): void => undefined;
    const explain = (reason: Error, onKnown: (why: Error) => void): void => {
      if (server.tls === undefined && plain.has(nameOf(server))) return onKnown(reason);
      endExplanation = whyUnanswered(server, reason, onKnown);
    };
    const fail = (error: NoAnswer): void => {
      clearTimer(doubt);
      endExplanation();
      endLimit();
      socket.destroy();
      reject(error);
    };
    const onLate = (): void => fail(noAnswerWithin(timeoutMs));
    const endLimit = limitTime(socket, server.host, timeoutMs, onLate);
    socket.on('data', (chunk: Buffer) => {
      if (server.tls === undefined) plain.add(nameOf(server));
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > ANSWER_BYTES_MAX) fail(new NoAnswer('the answer is too long', 'what is it?'));
    });
    socket.on('error', (error) => explain(error, (why) => fail(noAnswerBecause(why))));
    socket.on('end', () => {
      const text = Buffer.concat(chunks).toString('utf8');
      if (text === '') {
        const closed = closedWithoutAnswer();
        return explain(closed, (why) => fail(why === closed ? closed : noAnswerBecause(why)));
      }
      if (text.startsWith('HTTP/'))
        return fail(new NoAnswer('a web server has this port', WEB_ADVICE));
      clearTimer(doubt);
      endLimit();
      socket.end();
      resolve(text);
    });
  });
}

const WEB_ADVICE = 'name its port for clients, not that of the admin server';

export function nameOf({ host, port }: Server): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
