import { expect, it } from 'vitest';
import { describeHandshakeFailure } from '../src/tls/failure-messages.ts';

it.each([
  ['HANDSHAKE_FAILURE', 'no cipher in common'],
  ['BAD_CERTIFICATE', "it rejects this node's certificate"],
  ['CERTIFICATE_UNKNOWN', "it rejects this node's certificate"],
  ['CERTIFICATE_EXPIRED', "this node's certificate has expired"],
])('explains the alert %s in the spellings of OpenSSL 3.0 and 3.2', (alert, words) => {
  for (const family of ['SSLV3', 'SSL/TLS', 'TLS']) {
    const error = Object.assign(new Error(), { code: `ERR_SSL_${family}_ALERT_${alert}` });
    expect(describeHandshakeFailure(error)).toContain(words);
  }
});
