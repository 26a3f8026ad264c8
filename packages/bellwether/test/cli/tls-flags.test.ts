import { createPrivateKey } from 'node:crypto';
import { join } from 'node:path';
import {
  CertificateAuthority,
  titled,
  whyNoCertificates,
  type Certified,
} from '@bellwether/testbed';
import { beforeAll, describe, expect, test } from 'vitest';
import { tlsFrom } from '../../src/remote/tls-flags.ts';
import { scratchDirectory } from '../support/scratch.ts';

test('TLS is enabled by any of its flags, or by a variable that is not off', () => {
  expect(tlsFrom({}, {})).toBeUndefined();
  for (const off of ['0', 'false', 'no', '']) {
    expect(tlsFrom({}, { BELLWETHER_TLS: off }), off).toBeUndefined();
  }
  expect(tlsFrom({}, { BELLWETHER_TLS: '1' })?.options).toEqual({});
  expect(tlsFrom({ tls: true }, { BELLWETHER_TLS: '0' })?.options).toEqual({});
});

describe.skipIf(whyNoCertificates() !== undefined)(
  titled('the files for TLS', whyNoCertificates()),
  () => {
    let authority: CertificateAuthority;
    let own: Certified;
    let other: Certified;
    let locked: string;

    beforeAll(() => {
      authority = new CertificateAuthority();
      [own, other] = [authority.issue(['ann']), authority.issue(['ben'])];
      const lock = { cipher: 'aes-256-cbc', passphrase: 'secret' };
      const key = createPrivateKey(own.key).export({ type: 'pkcs8', format: 'pem', ...lock });
      locked = key;
    });

    function files(): (name: string) => string {
      const directory = scratchDirectory({
        'ca.pem': authority.certificate,
        'cert.pem': own.cert,
        'key.pem': own.key,
        'other.pem': other.key,
        'locked.pem': locked,
        'both.pem': `${own.cert}${own.key}`,
      });
      return (name) => join(directory, name);
    }

    test('are read, and a key may be encrypted or follow its certificate', () => {
      const file = files();
      const cert = file('cert.pem');
      expect(tlsFrom({ ca: file('ca.pem') }, {})?.options).toEqual({
        ca: authority.certificate,
        allowPartialTrustChain: true,
      });
      expect(tlsFrom({ cert, key: file('key.pem') }, {})?.options.key).toBe(own.key);
      expect(tlsFrom({ cert: file('both.pem') }, {})?.options.key).toContain(own.key);
      const passphrase = { BELLWETHER_TLS_PASSPHRASE: 'secret' };
      expect(tlsFrom({ cert, key: file('locked.pem') }, passphrase)).toBeDefined();
    });

    test('each get an error that names their fault', () => {
      const file = files();
      const cert = file('cert.pem');
      const wrong = (flags: Parameters<typeof tlsFrom>[0]) => () => tlsFrom(flags, {});
      expect(wrong({ ca: '/none.pem' })).toThrow('--ca /none.pem: no such file');
      expect(wrong({ ca: file('key.pem') })).toThrow('contains no certificate');
      expect(wrong({ key: file('key.pem') })).toThrow('--key needs --cert');
      expect(wrong({ cert })).toThrow('contains no private key');
      expect(wrong({ cert, key: file('other.pem') })).toThrow(
        'the key does not match the certificate',
      );
      expect(wrong({ cert, key: file('locked.pem') })).toThrow('BELLWETHER_TLS_PASSPHRASE');
    });

    test('never appear in output', () => {
      const tls = tlsFrom({ cert: files()('both.pem') }, {});
      expect(JSON.stringify({ tls })).toBe('{"tls":{}}');
    });
  },
);
