import type { ConnectionOptions } from 'node:tls';
import { realTime } from '../real-time.ts';
import { dayOf } from './certificate-check.ts';
import { certificatesIn, endMsOf, startMsOf } from './chain.ts';
import { explainTls } from './explain.ts';
import { certificateRefused, certificateRequired, serverHasNoTls, tlsRequired } from './error.ts';
import { probeTls, probePlaintext, type Place } from './probes.ts';

/** A connection that the server closed without sending any application data. */
export interface SilentEnd extends Place {
  /** The connection's TLS options; undefined for plain TCP. */
  readonly tls: ConnectionOptions | undefined;
  /** Whether the client has a certificate. */
  readonly certificate: 'present' | 'absent';
}

/** Error codes of a connection that the other side closed without explanation. */
const SILENT_ENDS: readonly unknown[] = ['ECONNRESET', 'EPIPE', undefined];

/**
 * Diagnoses why a server closed a connection without answering, and calls back once: with a
 * TlsError if TLS is the cause, else with `reason`. If the server closed silently, as `node:tls`
 * does, it is probed with further connections. Returns a function that cancels the diagnosis.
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
  // A server at a connection limit closes some probes and answers others, so a finding must repeat.
  let cancel = probe(reason, end, (why) => {
    if (why === reason) onDone(reason);
    else cancel = probe(reason, end, onDone);
  });
  return () => cancel();
}

function probe(reason: Error, end: SilentEnd, onDone: (why: Error) => void): () => void {
  const { tls, certificate } = end;
  if (tls === undefined) return diagnosePlain(reason, end, onDone);
  let cancelProbe = probeTls(end, tls, (result) => {
    if (result === 'answer' || result === 'unknown') return onDone(reason);
    if (result === 'handshake') {
      return onDone(
        certificate === 'present'
          ? certificateRefused(reason, faultInDates(tls))
          : certificateRequired(reason),
      );
    }
    cancelProbe = probePlaintext(end, (plain) =>
      onDone(plain === 'answer' ? serverHasNoTls(reason) : reason),
    );
  });
  return () => cancelProbe();
}

/** The only reasons for a silent refusal that the client can see for itself. */
function faultInDates({ cert = '' }: ConnectionOptions): string | undefined {
  try {
    const [own] = certificatesIn(String(cert));
    if (own === undefined) return undefined;
    if (endMsOf(own) < realTime.wallMs())
      return `it expired on ${dayOf(endMsOf(own))}, so renew it`;
    return startMsOf(own) > realTime.wallMs() ? 'it is not valid yet' : undefined;
  } catch {
    return undefined;
  }
}

/**
 * A port may accept both, and a server without a leader closes every connection. So TLS is the
 * reason only if the server also refuses a four-letter word, which needs no leader.
 */
function diagnosePlain(reason: Error, place: Place, onDone: (why: Error) => void): () => void {
  let cancelProbe = probePlaintext(place, (plain) => {
    if (plain !== 'refusal') return onDone(reason);
    cancelProbe = probeTls(place, { rejectUnauthorized: false }, (result) =>
      onDone(result === 'handshake' || result === 'answer' ? tlsRequired(reason) : reason),
    );
  });
  return () => cancelProbe();
}
