import { TlsError } from '@bellwether/basics';

/** A server could not be queried. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  /** The cause in a few words, for a table. */
  readonly reason: string;
  readonly advice: string;

  constructor(reason: string, advice: string, cause?: unknown) {
    super(`${reason}: ${advice}`, { cause });
    this.reason = reason;
    this.advice = advice;
  }
}

/** The kind of port that was expected. */
type PortKind = 'its client port' | 'its admin port';

export const REFUSED = 'connection refused';
export const CLOSED = 'connection closed without a response';
const UNREACHABLE = 'host unreachable';
const CHECK = 'check the address and the network';

/** Descriptions of system error codes. */
const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: REFUSED,
  ENOTFOUND: 'unknown host',
  EAI_AGAIN: 'DNS lookup failed',
  ECONNRESET: CLOSED,
  EPIPE: CLOSED,
  EHOSTUNREACH: UNREACHABLE,
  ENETUNREACH: UNREACHABLE,
  EADDRNOTAVAIL: UNREACHABLE,
};

/** Converts a connection error. */
export function noAnswerBecause(error: Error, port: PortKind = 'its client port'): NoAnswer {
  if (error instanceof TlsError) return new NoAnswer(...partsOf(error), error);
  const reason = REASONS[(error as NodeJS.ErrnoException).code ?? ''] ?? error.message;
  return new NoAnswer(reason, adviceOn(reason, port), error);
}

function adviceOn(reason: string, port: PortKind): string {
  if (reason === REFUSED) return `is the server running, and is this ${port}?`;
  return reason === CLOSED ? `is this ${port}?` : CHECK;
}

export function noAnswerWithin(timeoutMs: number, port: PortKind = 'its client port'): NoAnswer {
  const seconds = (timeoutMs / 1_000).toFixed(1).replace('.0', '');
  const time = timeoutMs < 1_000 ? `${Math.round(timeoutMs)} ms` : `${seconds} s`;
  const advice = `is its machine up and reachable, and is this ${port}?`;
  return new NoAnswer(`no answer in ${time}`, advice);
}

/** The error for a server that closed the connection without a response. */
export function closedWithoutAnswer(): NoAnswer {
  return new NoAnswer(CLOSED, adviceOn(CLOSED, 'its client port'));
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
