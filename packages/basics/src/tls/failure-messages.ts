/*
 * Translates the TLS error codes of Node.js and OpenSSL into messages that name the remedy. A
 * refusal is shown at both ends: "this node" is the one that refuses.
 */

export const WAS_REVOKED = 'was revoked: issue a new one';

/** Each completes "the caller's certificate ...". The keys are OpenSSL's `X509_V_ERR_` suffixes. */
const CERTIFICATE: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'has a CA whose own certificate has expired: renew that',
  CERT_NOT_YET_VALID: 'is not valid yet: compare the clocks of both machines',
  CERT_SIGNATURE_FAILURE: 'names a CA that has a different key here: trust the one that signed it',
  CERT_REVOKED: WAS_REVOKED,
  UNABLE_TO_GET_CRL:
    'has a CA without a revocation list here: provide the list of every CA up to a trusted root, or none',
  CRL_HAS_EXPIRED:
    "can't be verified, because the revocation list of its CA has expired here: install the current list",
  CRL_NOT_YET_VALID: 'has a CA whose revocation list is not valid yet: compare the clocks',
  CRL_SIGNATURE_FAILURE:
    'has a CA whose revocation list here is signed by another key: install the current list',
  INVALID_PURPOSE:
    'is not for this use: its extendedKeyUsage must name clientAuth and serverAuth (for a client, ' +
    'clientAuth), its keyUsage digitalSignature, and its issuers must be CAs for these usages',
  INVALID_CA: 'is signed by a certificate that is not a CA: have it issued by a CA',
  PATH_LENGTH_EXCEEDED:
    "has more intermediate CAs than a CA's pathlen allows: have it issued again",
  // The chain has reached a trusted intermediate CA, which suffices unless there are lists.
  UNABLE_TO_GET_ISSUER_CERT:
    'has a trusted CA that is not a root: with revocation lists, trust the root too and add its list',
  // Node.js has no names for OpenSSL's newer codes.
  UNSPECIFIED:
    'is rejected by OpenSSL, usually for a name constraint, a weak key or signature, or an unknown ' +
    'critical extension: "openssl verify" names the cause',
};

/** OpenSSL has several codes for this, depending on the chain that was presented. */
const UNKNOWN_CA = 'is not signed by a CA that this node trusts: add its CA here';

const UNKNOWN_ROOT_CODES = ['DEPTH_ZERO_SELF_SIGNED_CERT', 'SELF_SIGNED_CERT_IN_CHAIN'];
const OPEN_CHAIN_CODES = ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'];

/** True if the code means that no chain leads from the certificate to a trusted CA. */
export const isUnknownAuthority = (code: string): boolean =>
  UNKNOWN_ROOT_CODES.includes(code) || OPEN_CHAIN_CODES.includes(code);

/** Explains why a certificate is not trusted. */
export function describeCertificateFailure(code: string, issuer: string): string {
  if (!isUnknownAuthority(code)) return CERTIFICATE[code] ?? `can't be trusted (${code})`;
  const chain = ', or add the missing intermediate CA to its certificate file';
  return `${UNKNOWN_CA}${OPEN_CHAIN_CODES.includes(code) ? chain : ''} (its issuer is ${issuer})`;
}

const NO_VERSION = 'no TLS version in common: this node supports 1.2 and 1.3';
const NO_CIPHER = 'no cipher in common: compare the lists of ciphers';

/** Java sends these alerts for any problem, such as a wrong name. */
const REJECTED =
  "it rejects this node's certificate, which must cover the dialled name and come from a CA " +
  'that is trusted there';

/** Explanations of handshake failures. Alerts come from the other side. */
const HANDSHAKE: Readonly<Record<string, string>> = {
  ERR_SSL_UNSUPPORTED_PROTOCOL: NO_VERSION,
  ALERT_PROTOCOL_VERSION: NO_VERSION,
  ERR_SSL_NO_SHARED_CIPHER: NO_CIPHER,
  ALERT_HANDSHAKE_FAILURE: NO_CIPHER,
  ALERT_CERTIFICATE_REVOKED: "it reports that this node's certificate is revoked",
  ALERT_UNSUPPORTED_CERTIFICATE: "it reports that this node's certificate has the wrong key usage",
  ALERT_UNKNOWN_CA: "it does not trust the CA of this node's certificate",
  ALERT_BAD_CERTIFICATE: REJECTED,
  ALERT_CERTIFICATE_UNKNOWN: REJECTED,
  ALERT_CERTIFICATE_EXPIRED: "it reports that this node's certificate has expired",
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not use TLS',
};

/** OpenSSL 3.2 renamed `SSLV3_ALERT_...` to `SSL/TLS_ALERT_...`. */
const ALERT_PREFIX = /^ERR_SSL_[\w/]+?_ALERT_/;

/** Explains a failed handshake. Returns undefined if TLS is not the cause, as after a hang-up. */
export function describeHandshakeFailure({ code = '' }: NodeJS.ErrnoException): string | undefined {
  const words = HANDSHAKE[code.replace(ALERT_PREFIX, 'ALERT_')];
  return words ?? (code.startsWith('ERR_SSL_') ? `the TLS handshake failed (${code})` : undefined);
}

const ACCEPT_BOTH = 'make it accept both TLS and plaintext first';

/** The same for a dial: a node without TLS answers in plaintext, and an older build hangs up. */
export function describeDialFailure(error: NodeJS.ErrnoException): string | undefined {
  switch (error.code) {
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
      return `it answers in plaintext: ${ACCEPT_BOTH}`;
    case 'ECONNRESET':
      return `it closed the connection during the TLS handshake. If it has no TLS, ${ACCEPT_BOTH}; behind a proxy, it may be down`;
    default:
      return describeHandshakeFailure(error);
  }
}
