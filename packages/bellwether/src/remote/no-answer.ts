import { TlsError } from '@bellwether/basics';

/** A server that could not be asked: why, and what to look at. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  /** The cause in a few words, for a table. */
  readonly reason: string;
  /** What to look at. */
  readonly advice: string;

  constructor(reason: string, advice: string, cause?: unknown) {
    super(`${reason}: ${advice}`, { cause });
    this.reason = reason;
    this.advice = advice;
  }
}

/** The port that was meant. */
type Door = 'its port for clients' | 'the port of its admin server';

export const REFUSED = 'connection refused';
export const CLOSED = 'it closes the connection without an answer';
const NO_WAY = 'there is no way to this host';
const CHECK = 'check the address and the network';

/** The meaning of the system's error codes. */
const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: REFUSED,
  ENOTFOUND: 'there is no host of this name',
  EAI_AGAIN: 'no name server knows this host',
  ECONNRESET: CLOSED,
  EPIPE: CLOSED,
  EHOSTUNREACH: NO_WAY,
  ENETUNREACH: NO_WAY,
  EADDRNOTAVAIL: NO_WAY,
};

/** Why a connection failed. */
export function noAnswerBecause(error: Error, door: Door = 'its port for clients'): NoAnswer {
  if (error instanceof TlsError) return new NoAnswer(...partsOf(error), error);
  const reason = REASONS[(error as NodeJS.ErrnoException).code ?? ''] ?? error.message;
  return new NoAnswer(reason, adviceOn(reason, door), error);
}

function adviceOn(reason: string, door: Door): string {
  if (reason === REFUSED) return `is the server running, and is this ${door}?`;
  return reason === CLOSED ? `is this ${door}?` : CHECK;
}

export function noAnswerWithin(timeoutMs: number, door: Door = 'its port for clients'): NoAnswer {
  const seconds = (timeoutMs / 1_000).toFixed(1).replace('.0', '');
  const time = timeoutMs < 1_000 ? `${Math.round(timeoutMs)} ms` : `${seconds} s`;
  const advice = `does its machine run, does the network let it through, is this ${door}?`;
  return new NoAnswer(`no answer in ${time}`, advice);
}

/** Why there is no answer from a server that hung up. */
export function closedWithoutAnswer(): NoAnswer {
  return new NoAnswer(CLOSED, adviceOn(CLOSED, 'its port for clients'));
}

/** What is wrong, and what to do about it, are one sentence there. */
function partsOf({ failure, message }: TlsError): [reason: string, advice: string] {
  const [reason = '', ...advice] = message.split(': ');
  return [reason, ADVICE_ON_TLS[failure] ?? advice.join(': ')];
}

/** By the flags of the command line, where the options of a program are called otherwise. */
const ADVICE_ON_TLS: Readonly<Partial<Record<TlsError['failure'], string>>> = {
  tlsServer: 'say --tls, or --ca FILE with the authority that has signed its certificate',
  plainServer: 'name its port for TLS, or leave out --tls, --ca and --cert',
  unknownAuthority: 'give its certificate with --ca FILE',
  certificateRequired: 'give yours with --cert FILE and --key FILE',
  wrongName: 'name the server in --server by a name that its certificate has',
};
