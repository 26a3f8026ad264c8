/** Why a client and a server do not come together by TLS. Trying again does not help. */
export type TlsFailure =
  /** The server speaks no TLS at this port. */
  | 'plainServer'
  /** The server speaks TLS at this port, and the client has no option `tls`. */
  | 'tlsServer'
  /** The server's certificate is for other names; the message has them. */
  | 'wrongName'
  /** The server's certificate, or one above it, is over. */
  | 'expired'
  /** It is valid later only: by the clock of this machine. */
  | 'notYetValid'
  /** `ca` does not have the authority that has signed the server's certificate. */
  | 'unknownAuthority'
  /** The server's certificate is refused for another reason, which the message tells. */
  | 'untrusted'
  /** The server wants a certificate, and the client has none. */
  | 'certificateRequired'
  /** The server does not accept the client's certificate. */
  | 'certificateRefused'
  /** They have no version of TLS in common, or no cipher. */
  | 'nothingInCommon'
  /** The function that gives the options has thrown, or has given bad ones. */
  | 'badOptions';

/** What a transport ends with for such a reason. */
export class TlsError extends Error {
  override readonly name = 'TlsError';
  readonly failure: TlsFailure;

  constructor(failure: TlsFailure, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.failure = failure;
  }
}

const ALERT_RECORD = 0x15;
const VERSION_MAJOR = 0x03;

/**
 * Whether the first bytes of an answer are an alert of TLS: so a server says that it does not
 * understand a client that speaks none. As the length of a frame they would be 336 MiB.
 */
export function isTlsAlert(bytes: Uint8Array): boolean {
  return bytes[0] === ALERT_RECORD && bytes[1] === VERSION_MAJOR;
}

/** Why a client without TLS is not understood. */
export function tlsIsWanted(cause?: unknown): TlsError {
  const message = 'the server speaks TLS at this port: set tls, or use its plaintext port';
  return new TlsError('tlsServer', message, cause);
}

/** Why a client without a certificate is turned away. */
export function certificateRequired(cause: unknown): TlsError {
  const message = 'the server wants a certificate from its clients: give cert and key in tls';
  return new TlsError('certificateRequired', message, cause);
}

/** @param why what the server says of it, if anything */
export function certificateRefused(cause: unknown, why = 'no reason given'): TlsError {
  const message = `the server does not accept this client's certificate: ${why}`;
  return new TlsError('certificateRefused', message, cause);
}

/** Why a client with TLS is not understood. */
export function noTlsThere(cause?: unknown): TlsError {
  return new TlsError(
    'plainServer',
    'the server speaks no TLS at this port: use its TLS port, or omit tls',
    cause,
  );
}
