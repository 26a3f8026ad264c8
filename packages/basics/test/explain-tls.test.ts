import { expect, it } from 'vitest';
import { explainTls } from '../src/tls/explain.ts';

const failed = (code: string, message = code): Error => Object.assign(new Error(message), { code });

it.each([
  // Detected by this client.
  ['CERT_HAS_EXPIRED', 'expired'],
  ['CERT_NOT_YET_VALID', 'notYetValid'],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', 'unknownAuthority'],
  ['CERT_REVOKED', 'untrusted'],
  ['UNABLE_TO_GET_CRL', 'untrusted'],
  // Alerts from servers, with any TLS library.
  ['ERR_SSL_TLSV1_ALERT_UNKNOWN_CA', 'certificateRefused'],
  ['ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN', 'certificateRefused'],
  ['ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED', 'certificateRefused'],
  ['ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED', 'certificateRequired'],
  ['ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION', 'nothingInCommon'],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', 'nothingInCommon'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'plainServer'],
  // Not a TLS error, and possibly transient.
  ['ECONNREFUSED', undefined],
  ['ECONNRESET', undefined],
])('%s means: %s', (code, failure) => {
  expect(explainTls(failed(code), 'present')?.failure).toBe(failure);
});

it("recognizes Java's alert for a missing client certificate", () => {
  const refusal = failed('ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE');
  expect(explainTls(refusal, 'absent')?.failure).toBe('certificateRequired');
  expect(explainTls(refusal, 'present')?.failure).toBe('certificateRefused');
});

it('recognizes an error by its message alone', () => {
  const text = 'write EPROTO 80:error:0A00010B:SSL routines:ssl3_get_record:wrong version number:';
  expect(explainTls(failed('EPROTO', text), 'absent')?.failure).toBe('plainServer');
});
