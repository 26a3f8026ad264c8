/** The reason why a TLS connection cannot be established. Retrying does not help. */
export type TlsFailure =
  /** The server does not use TLS on this port. */
  | 'plainServer'
  /** The server requires TLS on this port, but the client has no `tls` option. */
  | 'tlsServer'
  /** The server's certificate is for other names, which the message lists. */
  | 'wrongName'
  /** The server's certificate, or one in its chain, has expired. */
  | 'expired'
  /** The certificate is not valid yet, according to this machine's clock. */
  | 'notYetValid'
  /** `ca` lacks the authority that signed the server's certificate. */
  | 'unknownAuthority'
  /** The server's certificate is rejected for another reason, given in the message. */
  | 'untrusted'
  /** The server requires a client certificate, but the client has none. */
  | 'certificateRequired'
  /** The server rejects the client's certificate. */
  | 'certificateRefused'
  /** There is no common TLS version or cipher. */
  | 'nothingInCommon'
  /** The function that supplies the options threw, or returned invalid options. */
  | 'badOptions';

/** The error with which a connection fails for one of these reasons. */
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
 * True if a reply starts with a TLS alert, which is how a TLS server answers a plaintext client. As
 * a frame length, these bytes would mean 336 MiB.
 */
export function isTlsAlert(bytes: Uint8Array): boolean {
  return bytes[0] === ALERT_RECORD && bytes[1] === VERSION_MAJOR;
}

/** The error for a plaintext client on a TLS port. */
export function tlsRequired(cause?: unknown): TlsError {
  const message = 'the server requires TLS on this port: set tls, or use its plaintext port';
  return new TlsError('tlsServer', message, cause);
}

/** The error for a client that lacks a required certificate. */
export function certificateRequired(cause: unknown): TlsError {
  const message = 'the server requires a client certificate: set cert and key in tls';
  return new TlsError('certificateRequired', message, cause);
}

/** @param why the server's reason, if it gave one */
export function certificateRefused(
  cause: unknown,
  why = "the server's log has the reason",
): TlsError {
  const message = `the server does not accept this client's certificate: ${why}`;
  return new TlsError('certificateRefused', message, cause);
}

/** The error for a TLS client on a plaintext port. */
export function serverHasNoTls(cause?: unknown): TlsError {
  return new TlsError(
    'plainServer',
    'the server does not use TLS on this port: use its TLS port, or omit tls',
    cause,
  );
}
