import {
  certificateRefused,
  certificateRequired,
  noTlsThere,
  TlsError,
  type TlsFailure,
} from './error.ts';

type Explanation = readonly [failure: TlsFailure, message: string];

const CLOCK = "or this machine's clock is wrong";
const UNKNOWN: Explanation = [
  'unknownAuthority',
  "the server's certificate is signed by an authority that this client does not know: set ca in tls, or add the missing intermediate CA",
];

/** What this client finds wrong with a server's certificate, by the codes of `node:tls`. */
const REFUSALS: Readonly<Record<string, Explanation>> = {
  CERT_HAS_EXPIRED: [
    'expired',
    `the server's certificate or its CA has expired, ${CLOCK}: renew it`,
  ],
  CERT_NOT_YET_VALID: ['notYetValid', `the server's certificate is not valid yet, ${CLOCK}`],
  UNABLE_TO_GET_ISSUER_CERT: ['unknownAuthority', 'ca in tls lacks the root CA'],
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN,
  CERT_UNTRUSTED: UNKNOWN,
};

/** Others that `node:tls` has for certificates: X509_V_ERR_... of OpenSSL. */
const OTHER_REFUSALS =
  /^(CERT_|CRL_|INVALID_|PATH_LENGTH|HOSTNAME_|UNABLE_TO_|ERROR_IN_CERT|UNSPECIFIED$)/;

/** What the server has said as it ended the connection, in the words of OpenSSL. */
const ALERTS: readonly (readonly [RegExp, string | undefined])[] = [
  [/alert certificate expired/, 'it has expired'],
  [/alert certificate revoked/, 'it is revoked'],
  [/alert unknown ca/, 'its CA is unknown'],
  [/alert unsupported certificate/, 'its type is unsupported'],
  [/alert (bad certificate|certificate unknown|access denied|decrypt error)/, undefined],
];

/**
 * The reason in words, for one that trying again does not change; undefined for others.
 *
 * @param certificate whether the client has one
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
  // Its codes and its messages say the same, and which of them is there depends on the moment.
  const said = `${code} ${error.message}`.replaceAll('_', ' ').toLowerCase();
  if (/wrong version number|packet length too long|http request/.test(said))
    return noTlsThere(error);
  return explainAlert(said, certificate, error);
}

function explainAlert(
  said: string,
  certificate: 'present' | 'absent',
  error: Error,
): TlsError | undefined {
  if (/alert certificate required/.test(said)) return certificateRequired(error);
  const alert = ALERTS.find(([words]) => words.test(said));
  if (alert !== undefined) {
    if (certificate === 'absent') return certificateRequired(error);
    return certificateRefused(error, alert[1]);
  }
  // Before TLS 1.3, servers say no more than this when they miss a certificate.
  if (/alert handshake failure/.test(said)) {
    const message = 'the server refuses the handshake: check cert, key and ciphers in tls';
    const failure = certificate === 'absent' ? 'certificateRequired' : 'nothingInCommon';
    return new TlsError(failure, message, error);
  }
  if (/protocol version|unsupported protocol|insufficient security|no shared cipher/.test(said)) {
    const message = `no TLS version or cipher in common: ${error.message}`;
    return new TlsError('nothingInCommon', message, error);
  }
  return undefined;
}

/** As `node:tls` tells it; `subjectaltname` is like `DNS:zk1.example, IP Address:10.0.0.1`. */
interface NameError extends Error {
  readonly host?: string;
  readonly cert?: {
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
  const message = `the server's certificate is not for ${host}, but for ${names}: use one of these, or set servername in tls`;
  return new TlsError('wrongName', message, error);
}
