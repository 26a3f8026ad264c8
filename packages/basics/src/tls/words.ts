/*
 * What Node.js and OpenSSL say of TLS by codes, as words that name what to change. Why somebody is
 * refused is read at both ends: "this node" is the one that refuses.
 */

/** Follows "the caller's certificate". The codes are OpenSSL's `X509_V_ERR_...`, without that. */
const CERTIFICATE: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'has a CA whose own certificate has expired: renew that',
  CERT_NOT_YET_VALID: 'is not valid yet: compare the clocks of both machines',
  CERT_SIGNATURE_FAILURE: 'names a CA that has another key here: trust the one that signed it',
  CERT_REVOKED: 'was revoked: have another one signed',
  UNABLE_TO_GET_CRL:
    'has a CA without a revocation list here: give the list of every CA up to a trusted root, or none',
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
    'is rejected by OpenSSL, as a rule for a name constraint, a weak key or signature, or an unknown ' +
    'critical extension: "openssl verify" names the cause',
};

/** OpenSSL has several codes for this, by what was presented beside the certificate. */
const UNKNOWN_CA = 'is not signed by a CA that this node trusts: add its CA here';

const UNKNOWN_ROOT_CODES = ['DEPTH_ZERO_SELF_SIGNED_CERT', 'SELF_SIGNED_CERT_IN_CHAIN'];
const OPEN_CHAIN_CODES = ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'];

/** Whether the code says that no chain leads from a certificate to a trusted CA. */
export const isUnknownAuthority = (code: string): boolean =>
  UNKNOWN_ROOT_CODES.includes(code) || OPEN_CHAIN_CODES.includes(code);

/** Why a certificate isn't trusted. */
export function certificateMistake(code: string, issuer: string): string {
  if (!isUnknownAuthority(code)) return CERTIFICATE[code] ?? `can't be trusted (${code})`;
  const chain = ', or add the missing intermediate CA to its certificate file';
  return `${UNKNOWN_CA}${OPEN_CHAIN_CODES.includes(code) ? chain : ''} (its issuer is ${issuer})`;
}

const NO_VERSION = 'no version of TLS in common: this node speaks 1.2 and 1.3';
const NO_CIPHER = 'no cipher in common: compare the lists of ciphers';

/** Java says no more than this whatever it dislikes, a name for instance. */
const NOT_TAKEN =
  "it does not take this node's certificate: that needs the name by which it is called, and a CA " +
  'that is trusted there';

/** Why a handshake broke off. An alert is what the other side says. */
const HANDSHAKE: Readonly<Record<string, string>> = {
  ERR_SSL_UNSUPPORTED_PROTOCOL: NO_VERSION,
  ALERT_PROTOCOL_VERSION: NO_VERSION,
  ERR_SSL_NO_SHARED_CIPHER: NO_CIPHER,
  ALERT_HANDSHAKE_FAILURE: NO_CIPHER,
  ALERT_CERTIFICATE_REVOKED: "to it, this node's certificate is revoked",
  ALERT_UNSUPPORTED_CERTIFICATE: "to it, this node's certificate has the wrong key usage",
  ALERT_UNKNOWN_CA: "it does not trust the CA of this node's certificate",
  ALERT_BAD_CERTIFICATE: NOT_TAKEN,
  ALERT_CERTIFICATE_UNKNOWN: NOT_TAKEN,
  ALERT_CERTIFICATE_EXPIRED: "to it, this node's certificate has expired",
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not speak TLS',
};

/** OpenSSL 3.2 renamed `SSLV3_ALERT_...` to `SSL/TLS_ALERT_...`. */
const ALERT_PREFIX = /^ERR_SSL_[\w/]+?_ALERT_/;

/** Why a handshake broke off; undefined when that is not a matter of TLS: somebody hung up. */
export function handshakeMistake({ code = '' }: NodeJS.ErrnoException): string | undefined {
  const words = HANDSHAKE[code.replace(ALERT_PREFIX, 'ALERT_')];
  return words ?? (code.startsWith('ERR_SSL_') ? `the TLS handshake failed (${code})` : undefined);
}

const LET_IT_ACCEPT = 'let it accept both before it is called by TLS';

/** The same for a call: a node without TLS answers in clear, and one of an older build hangs up. */
export function callMistake(error: NodeJS.ErrnoException): string | undefined {
  switch (error.code) {
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
      return `it answers in clear: ${LET_IT_ACCEPT}`;
    case 'ECONNRESET':
      return `it hung up when TLS began. If it knows no TLS, ${LET_IT_ACCEPT}; behind a proxy, it may be down`;
    default:
      return handshakeMistake(error);
  }
}
