import type { ConnectionOptions } from 'node:tls';
import { explainTls } from './explain.ts';
import { certificateRefused, certificateRequired, noTlsThere, tlsIsWanted } from './error.ts';
import { askByTls, askPlainly, type Place } from './probes.ts';

/** How a connection has ended to which the server has said nothing but what belongs to TLS. */
export interface SilentEnd extends Place {
  /** What it was opened with; undefined: plain TCP. */
  readonly tls: ConnectionOptions | undefined;
  /** Whether the client has one to show. */
  readonly certificate: 'present' | 'absent';
}

/** How connections end when the other side says nothing. */
const SILENT_ENDS: readonly unknown[] = ['ECONNRESET', 'EPIPE', undefined];

/**
 * Finds out why a server has ended a connection without an answer, and calls back once: with a
 * TlsError where TLS is the reason, else with `reason`. Where the server has hung up without a
 * word, which `node:tls` does too, it is asked in another way. Returns what ends that.
 */
export function diagnoseTls(
  reason: Error,
  end: SilentEnd,
  onDone: (why: Error) => void,
): () => void {
  const { tls, certificate } = end;
  const explained = tls === undefined ? undefined : explainTls(reason, certificate);
  const isSilent = SILENT_ENDS.includes((reason as NodeJS.ErrnoException).code);
  if (explained !== undefined || !isSilent) {
    onDone(explained ?? reason);
    return () => undefined;
  }
  if (tls === undefined) return diagnosePlain(reason, end, onDone);
  let endQuestion = askByTls(end, tls, (spoken) => {
    if (spoken === 'answer' || spoken === 'unknown') return onDone(reason);
    if (spoken === 'handshake') {
      return onDone(
        certificate === 'present' ? certificateRefused(reason) : certificateRequired(reason),
      );
    }
    endQuestion = askPlainly(end, (plain) =>
      onDone(plain === 'answer' ? noTlsThere(reason) : reason),
    );
  });
  return () => endQuestion();
}

/**
 * A port may accept both, and a server without a leader closes every connection. So TLS is the
 * reason only if the server also refuses a four-letter word, which needs no leader.
 */
function diagnosePlain(reason: Error, place: Place, onDone: (why: Error) => void): () => void {
  let endQuestion = askPlainly(place, (plain) => {
    if (plain !== 'refusal') return onDone(reason);
    endQuestion = askByTls(place, { rejectUnauthorized: false }, (spoken) =>
      onDone(spoken === 'handshake' || spoken === 'answer' ? tlsIsWanted(reason) : reason),
    );
  });
  return () => endQuestion();
}
