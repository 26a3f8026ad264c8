import { X509Certificate } from 'node:crypto';
import { nearMiss } from './certificate-names.ts';
import {
  certificateRefused,
  certificateRequired,
  serverHasNoTls,
  TlsError,
  type TlsFailure,
} from './error.ts';

type Explanation = readonly [failure: TlsFailure, message: string];

const CLOCK = "or this machine's clock is wrong";
const UNKNOWN: Explanation = [
  'unknownAuthority',
  "the server's certificate is signed by an authority that this client does not know: set ca in tls, or add the missing intermediate CA",
];

/** Problems with a server's certificate, by `node:tls` error code. */
const REFUSALS: Readonly<Record<string, Explanation>> = {
  CERT_HAS_EXPIRED: [
    'expired',
    `the server's certificate or its CA has expired, ${CLOCK}: renew it`,
  ],
  CERT_NOT_YET_VALID: ['notYetValid', `the server's certificate is not valid yet, ${CLOCK}`],
  UNABLE_TO_GET_ISSUER_CERT: [
    'unknownAuthority',
    'ca in tls lacks the root CA, which crl and secureContext require: add it',
  ],
  CRL_HAS_EXPIRED: ['untrusted', `a revocation list has expired, ${CLOCK}: renew crl in tls`],
  UNABLE_TO_GET_CRL: [
    'untrusted',
    "a CA in the server's chain has no revocation list: add its list to crl in tls",
  ],
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN,
  CERT_UNTRUSTED: UNKNOWN,
};

/** The other certificate error codes of `node:tls`: OpenSSL's X509_V_ERR_... */
const OTHER_REFUSALS =
  /^(CERT_|CRL_|INVALID_|PATH_LENGTH|HOSTNAME_|UNABLE_TO_|ERROR_IN_CERT|UNSPECIFIED$)/;

/** Alerts with which a server closes the connection, in OpenSSL's wording. */
const ALERTS: readonly (readonly [RegExp, string | undefined])[] = [
  [/alert certificate expired/, 'it has expired'],
  [/alert certificate revoked/, 'it is revoked'],
  [/alert unknown ca/, 'its CA is unknown'],
  [/alert unsupported certificate/, 'its type is unsupported'],
  [/alert (bad certificate|certificate unknown|access denied|decrypt error)/, undefined],
];

/**
 * Explains a permanent TLS failure. Returns undefined for other errors.
 *
 * @param certificate whether the client has a certificate
 */
export function explainTls(error: Error, certificate: 'present' | 'absent'): TlsError | undefined {
  const { code = '' } = error as NodeJS.ErrnoException;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return wrongName(error);
  const refusal = REFUSALS[code];
  if (refusal !== undefined) return new TlsError(...refusal, error);
  if (OTHER_REFUSALS.test(code)) {
    return new TlsError(
      'untrusted',
      `the server's certificate is refused: ${error.message}`,
      error,
    );
  }
  // Depending on timing, the reason is in the code or in the message.
  const text = `${code} ${error.message}`.replaceAll('_', ' ').toLowerCase();
  if (/wrong version number|packet length too long|http request/.test(text))
    return serverHasNoTls(error);
  return explainAlert(text, certificate, error);
}

function explainAlert(
  text: string,
  certificate: 'present' | 'absent',
  error: Error,
): TlsError | undefined {
  if (/alert certificate required/.test(text)) return certificateRequired(error);
  const alert = ALERTS.find(([words]) => words.test(text));
  if (alert !== undefined) {
    if (certificate === 'absent') return certificateRequired(error);
    return certificateRefused(error, alert[1]);
  }
  // Before TLS 1.3, this is all that a server sends if the client certificate is missing.
  if (/alert handshake failure/.test(text)) {
    const message = 'the server refuses the handshake: check cert, key and ciphers in tls';
    const failure = certificate === 'absent' ? 'certificateRequired' : 'nothingInCommon';
    return new TlsError(failure, message, error);
  }
  if (/protocol version|unsupported protocol|insufficient security|no shared cipher/.test(text)) {
    const message = `no TLS version or cipher in common: ${error.message}`;
    return new TlsError('nothingInCommon', message, error);
  }
  return undefined;
}

/** The error of `node:tls`. `subjectaltname` looks like `DNS:zk1.example, IP Address:10.0.0.1`. */
interface NameError extends Error {
  readonly host?: string;
  readonly cert?: {
    readonly raw?: Buffer;
    readonly subjectaltname?: string;
    readonly subject?: { readonly CN?: string };
  };
}

function wrongName(error: NameError): TlsError {
  const { host = 'this server', cert } = error;
  // An address in a DNS entry matches nothing, so that entry keeps its label.
  const names = (cert?.subjectaltname ?? cert?.subject?.CN ?? 'no name').replace(
    /DNS:(?![\d.]+(,|$))|IP Address:/g,
    '',
  );
  const hint = cert?.raw === undefined ? '' : nearMiss(new X509Certificate(cert.raw), host);
  const message = `the server's certificate is not for ${host}, but for ${names}${hint}: use one of these, or set servername in tls`;
  return new TlsError('wrongName', message, error);
}
