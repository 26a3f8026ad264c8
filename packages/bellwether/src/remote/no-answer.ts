import { TlsError } from '@bellwether/basics';

/**
 * - expired: the server's certificate has expired.
 * - certificate: either side rejects the other's certificate for another reason.
 * - tls: the two sides disagree on TLS for another reason.
 * - wrongPort: something else listens there.
 * - notAllowed: the server's whitelist lacks the four-letter word.
 */
export type NoAnswerCode =
  | 'refused'
  | 'closed'
  | 'timeout'
  | 'unknownHost'
  | 'lookupFailed'
  | 'unreachable'
  | 'expired'
  | 'certificate'
  | 'tls'
  | 'wrongPort'
  | 'notAllowed'
  | 'failed';

/** A server could not be queried. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  readonly code: NoAnswerCode;
  /** The cause in a few words, for a table. */
  readonly reason: string;
  readonly advice: string;

  constructor(code: NoAnswerCode, reason: string, advice: string, cause?: unknown) {
    super(`${reason}: ${advice}`, { cause });
    this.code = code;
    this.reason = reason;
    this.advice = advice;
  }
}

/** The kind of port that was expected. */
type PortKind = 'its client port' | 'its admin port';

const REASONS = {
  refused: 'connection refused',
  closed: 'connection closed without a response',
  unknownHost: 'unknown host',
  lookupFailed: 'DNS lookup failed',
  unreachable: 'host unreachable',
} as const;

const SYSTEM_CODES: Readonly<Record<string, keyof typeof REASONS>> = {
  ECONNREFUSED: 'refused',
  ENOTFOUND: 'unknownHost',
  EAI_AGAIN: 'lookupFailed',
  ECONNRESET: 'closed',
  EPIPE: 'closed',
  EHOSTUNREACH: 'unreachable',
  ENETUNREACH: 'unreachable',
  EADDRNOTAVAIL: 'unreachable',
};

const NOT_OF_CERTIFICATES: readonly TlsError['failure'][] = [
  'plainServer',
  'tlsServer',
  'nothingInCommon',
  'badOptions',
];

/** Converts a connection error. */
export function noAnswerBecause(error: Error, port: PortKind = 'its client port'): NoAnswer {
  if (error instanceof TlsError) {
    const code = NOT_OF_CERTIFICATES.includes(error.failure) ? 'tls' : 'certificate';
    return new NoAnswer(error.failure === 'expired' ? 'expired' : code, ...partsOf(error), error);
  }
  const code = SYSTEM_CODES[(error as NodeJS.ErrnoException).code ?? ''];
  const reason = code === undefined ? error.message : REASONS[code];
  return new NoAnswer(code ?? 'failed', reason, adviceOn(code, port), error);
}

function adviceOn(code: NoAnswerCode | undefined, port: PortKind): string {
  if (code === 'refused') return `is the server running, and is this ${port}?`;
  if (code === 'unknownHost' || code === 'lookupFailed')
    return 'check the name and the DNS servers';
  return code === 'closed' ? `is this ${port}?` : 'check the address and the network';
}

export function noAnswerWithin(timeoutMs: number, port: PortKind = 'its client port'): NoAnswer {
  const seconds = (timeoutMs / 1_000).toFixed(1).replace('.0', '');
  const time = timeoutMs < 1_000 ? `${Math.round(timeoutMs)} ms` : `${seconds} s`;
  const advice = `is its machine up and reachable, and is this ${port}?`;
  return new NoAnswer('timeout', `no answer in ${time}`, advice);
}

/** The error for a server that closed the connection without a response. */
export function closedWithoutAnswer(): NoAnswer {
  return new NoAnswer('closed', REASONS.closed, adviceOn('closed', 'its client port'));
}

/** Splits a TlsError's message into reason and advice. */
function partsOf({ failure, message }: TlsError): [reason: string, advice: string] {
  const [reason = '', ...advice] = message.split(': ');
  return [reason, ADVICE_ON_TLS[failure] ?? advice.join(': ')];
}

/** Advice that names command-line flags instead of the client library's options. */
const ADVICE_ON_TLS: Readonly<Partial<Record<TlsError['failure'], string>>> = {
  tlsServer: 'add --tls, or --ca FILE with the CA that signed its certificate',
  plainServer: 'use its TLS port, or omit --tls, --ca and --cert',
  unknownAuthority: 'pass the CA certificate with --ca FILE',
  certificateRequired: 'pass a client certificate with --cert FILE and --key FILE',
  wrongName: 'use a name in --server that its certificate lists',
};
