import { createHash, createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { chmodSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { whyNoFileModes } from '@bellwether/testbed';
import { describe, expect, test } from 'vitest';
import { tlsFrom } from '../../src/remote/tls-flags.ts';
import { KeyFileError } from '../../src/tls/key-file-error.ts';
import { loadKeys, type KeyFiles } from '../../src/tls/load-keys.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { PASSWORD, storePath, storeText } from './stores.ts';

/** Common names of the certificates in a PEM text, in its order. */
function namesIn(pem = ''): readonly string[] {
  const certificates =
    pem.match(/-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/g) ?? [];
  return certificates.map((each) => /CN=(.*)/.exec(new X509Certificate(each).subject)?.[1] ?? '');
}

const isSameKey = (one: string | undefined, other: string): boolean =>
  createPublicKey(createPrivateKey(one ?? '')).equals(createPublicKey(createPrivateKey(other)));

function errorOf(files: KeyFiles): string {
  try {
    loadKeys(files);
  } catch (error) {
    expect(error).toBeInstanceOf(KeyFileError);
    const { message } = error as KeyFileError;
    expect(message).not.toContain(PASSWORD);
    return message;
  }
  throw new Error('there was no mistake');
}

describe('a key with its chain', () => {
  test.each([
    'openssl.p12',
    'openssl-legacy.p12',
    'openssl-rc2-128.p12',
    'openssl-nomac.p12',
    'keytool.p12',
    'keytool.jks',
  ])('is read from %s', (name) => {
    const path = join(scratchDirectory(), 'any-name.jks');
    copyFileSync(storePath(name), path);
    const { material } = loadKeys({ keyStore: { path, password: PASSWORD } });
    expect(isSameKey(material.key, storeText('rsa.key'))).toBe(true);
    expect(namesIn(material.cert)).toEqual(['rsa', 'below', 'root']);
    expect(material.ca).toEqual([]);
  });

  test('is read from PKCS12 without a password', () => {
    const path = storePath('openssl-empty-password.p12');
    const { material } = loadKeys({ keyStore: { path } });
    expect(isSameKey(material.key, storeText('ec.key'))).toBe(true);
  });

  test.each([
    ['rsa', 'rsa.key'],
    ['rsa', 'rsa-traditional.key'],
    ['rsa', 'rsa-encrypted.key'],
    ['rsa', 'rsa-encrypted-traditional.key'],
    ['ec', 'ec.key'],
    ['ec', 'ec-traditional.key'],
    ['ec', 'ec-encrypted-3des.key'],
    ['ec', 'ec-encrypted-scrypt.key'],
  ])('is read from PEM in any order: %s, %s', (kind, name) => {
    const key = storeText(name);
    const texts = [storeText('root.crt'), 'a note\n', storeText('below.crt'), key];
    const mixed = [...texts, storeText(`${kind}.crt`)].join('').replaceAll('\n', '\r\n');
    const path = join(scratchDirectory({ 'server.pem': mixed }), 'server.pem');
    const { material } = loadKeys({ keyStore: { path, password: PASSWORD } });
    expect(isSameKey(material.key, storeText(`${kind}.key`))).toBe(true);
    expect(namesIn(material.cert)).toEqual([kind, 'below', 'root']);
  });

  test('is read from two files', () => {
    const { material } = loadKeys({
      keyStore: { path: storePath('ec.key') },
      certificates: { path: storePath('ec.crt') },
    });
    expect(namesIn(material.cert)).toEqual(['ec']);
  });

  test('the password may be in a file, which takes precedence and may end with a newline', () => {
    const directory = scratchDirectory({ unix: `${PASSWORD}\n`, windows: `${PASSWORD}\r\n` });
    for (const name of ['unix', 'windows']) {
      const passwordPath = join(directory, name);
      const path = storePath('keytool.p12');
      const { material } = loadKeys({ keyStore: { path, password: 'wrong', passwordPath } });
      expect(material.key).toBeDefined();
    }
  });
});

describe('trusted certificates', () => {
  test.each(['trust.PKCS12', 'trust.JKS', 'openssl-nokeys.p12', 'above.crt'])(
    'are read from %s',
    (name) => {
      const { material } = loadKeys({ trustStore: { path: storePath(name), password: PASSWORD } });
      expect(material.key).toBeUndefined();
      expect(namesIn(material.ca.join('')).toSorted()).toEqual(['below', 'root']);
    },
  );

  test('are read from JKS without its password, as in Java', () => {
    const { material } = loadKeys({ trustStore: { path: storePath('trust.JKS') } });
    expect(material.ca).toHaveLength(2);
  });

  test.each(['keytool.p12', 'keytool.jks'])(
    'are only the certificate of the key, and not its CAs, in %s',
    (name) => {
      const { material } = loadKeys({ trustStore: { path: storePath(name), password: PASSWORD } });
      expect(namesIn(material.ca.join(''))).toEqual(['rsa']);
    },
  );

  test('one certificate as DER', () => {
    const der = new X509Certificate(storeText('root.crt')).raw;
    const path = join(scratchDirectory(), 'root.cer');
    writeFileSync(path, der);
    expect(loadKeys({ trustStore: { path } }).material.ca).toHaveLength(1);
  });
});

test('revocation lists are read as PEM and as DER', () => {
  const pem = storeText('below.crl');
  const path = join(scratchDirectory(), 'below.der');
  writeFileSync(path, Buffer.from(pem.replace(/-----.*-----/g, ''), 'base64'));
  const { material } = loadKeys({ revocationLists: [storePath('below.crl'), path] });
  expect(material.crl.map((each) => each.trim())).toEqual([pem.trim(), pem.trim()]);
});

describe('an error is one sentence that names the file and the remedy', () => {
  const write = (name: string, content: string | Buffer): string => {
    const path = join(scratchDirectory(), name);
    writeFileSync(path, content);
    return path;
  };

  test.each([
    'openssl.p12',
    'openssl-legacy.p12',
    'openssl-nomac.p12',
    'keytool.p12',
    'keytool.jks',
    'rsa-encrypted.key',
    'rsa-encrypted-traditional.key',
    'ec-encrypted-3des.key',
  ])('a wrong password, or none: %s', (name) => {
    const path = storePath(name);
    expect(errorOf({ keyStore: { path, password: 'hunter2' } })).toBe(
      `${path}: the password is wrong: correct it in the settings`,
    );
    expect(errorOf({ keyStore: { path } })).toBe(
      `${path}: it is protected by a password: set the password in the settings`,
    );
  });

  test('a file that does not exist, or may not be read', () => {
    const path = join(scratchDirectory(), 'none.pem');
    expect(errorOf({ keyStore: { path } })).toBe(
      `${path}: cannot be read (no such file or directory): ` +
        'correct the path in the settings, or let this user read the file',
    );
    const keyStore = { path: storePath('keytool.p12'), passwordPath: path };
    expect(errorOf({ keyStore })).toContain(path);
    writeFileSync(path, 'hunter2');
    expect(errorOf({ keyStore })).toBe(
      `${keyStore.path}: the password is wrong: correct it in ${path}`,
    );
  });

  test('a file of another user', ({ skip }) => {
    const missing = process.getuid?.() === 0 ? 'root can read any file' : whyNoFileModes();
    skip(missing !== undefined, missing);
    const path = write('key.pem', storeText('ec.key'));
    chmodSync(path, 0);
    expect(errorOf({ keyStore: { path } })).toContain('permission denied');
  });

  test('no private key, no certificate, one of another key', () => {
    const [key, crt] = [storePath('ec.key'), storePath('ec.crt')];
    expect(errorOf({ keyStore: { path: crt } })).toContain('it contains no private key');
    expect(errorOf({ keyStore: { path: key } })).toContain('it contains no certificate');
    const path = write('both.pem', storeText('ec.key') + storeText('rsa.crt'));
    expect(errorOf({ keyStore: { path } })).toBe(
      `${path}: the certificate does not match the private key: ` +
        'use the certificate that was issued for this key',
    );
  });

  test('no trusted certificate', () => {
    const path = write('trust.pem', storeText('ec.key'));
    expect(errorOf({ trustStore: { path } })).toContain('contains no trusted certificate');
  });

  test('other formats, with the command that converts them', () => {
    expect(errorOf({ keyStore: { path: storePath('keytool.bcfks') } })).toBe(
      `${storePath('keytool.bcfks')}: the BCFKS format is not supported: ` +
        `convert it with: keytool -importkeystore -srckeystore ${storePath('keytool.bcfks')} ` +
        `-srcstoretype BCFKS -destkeystore ${storePath('keytool.bcfks')}.p12 -deststoretype PKCS12 ` +
        '-providerclass org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider ' +
        '-providerpath bc-fips.jar',
    );
    expect(errorOf({ keyStore: { path: storePath('keytool.jceks') } })).toContain(
      '-srcstoretype JCEKS',
    );
    expect(errorOf({ keyStore: { path: write('a.p12', 'hello') } })).toContain('unknown format');
    expect(errorOf({ keyStore: { path: write('a.p12', '') } })).toContain('it is empty');
    const cut = (storeText('ec.key') + storeText('ec.crt')).slice(0, -20);
    expect(errorOf({ keyStore: { path: write('a.pem', cut) } })).toContain('incomplete');
  });

  test('truncation or damage at any position', () => {
    for (const name of ['openssl.p12', 'openssl-nomac.p12', 'keytool.jks', 'rsa-encrypted.key']) {
      const whole = readFileSync(storePath(name));
      const path = write(name, '');
      for (let at = 0; at < whole.length; at += 97) {
        const damaged = Buffer.from(whole);
        damaged[at] = 0xff;
        for (const bytes of [whole.subarray(0, at), damaged]) {
          writeFileSync(path, bytes);
          try {
            loadKeys({ keyStore: { path, password: PASSWORD } });
          } catch (error) {
            expect(error, `${name} at ${at}`).toBeInstanceOf(KeyFileError);
          }
        }
      }
    }
  });
});

test.each([
  ['rsa', { type: 'pkcs1' }],
  ['ec', { type: 'sec1' }],
  ['ec', { type: 'pkcs8' }],
  ['rsa', { type: 'pkcs8', cipher: 'aes-256-cbc', passphrase: PASSWORD }],
] as const)('nodes and commands read an %s key as DER: %j', (kind, encoding) => {
  const [path, cert, pem] = [
    join(scratchDirectory(), 'key.der'),
    storePath(`${kind}.crt`),
    storeText(`${kind}.key`),
  ];
  writeFileSync(path, createPrivateKey(pem).export({ format: 'der', ...encoding }));
  const { material } = loadKeys({
    keyStore: { path, password: PASSWORD },
    certificates: { path: cert },
  });
  expect(isSameKey(material.key, pem)).toBe(true);
  const tls = tlsFrom({ cert, key: path }, { BELLWETHER_TLS_PASSPHRASE: PASSWORD });
  expect(isSameKey(tls?.options.key as string, pem)).toBe(true);
});

test('a JKS key with its own password is told from a wrong store password', () => {
  const path = join(scratchDirectory(), 'two.jks');
  // As `keytool -storepasswd` does, this leaves the key's password unchanged.
  const body = readFileSync(storePath('keytool.jks')).subarray(0, -20);
  const hash = createHash('sha1').update(Buffer.from('changed', 'utf16le').swap16());
  writeFileSync(path, Buffer.concat([body, hash.update('Mighty Aphrodite').update(body).digest()]));
  expect(errorOf({ keyStore: { path, password: 'changed' } })).toMatch(
    /private key has a different one.*keytool -keypasswd -keystore \S+two.jks -alias \w+$/,
  );
  expect(errorOf({ keyStore: { path, password: PASSWORD } })).toContain('the password is wrong');
});

test.each(['utf8', 'utf16le'] as const)(
  'a password file may be in %s with a byte order mark',
  (encoding) => {
    const passwordPath = join(scratchDirectory(), 'password');
    writeFileSync(passwordPath, `\uFEFF${PASSWORD}\r\n`, encoding);
    const { material } = loadKeys({ keyStore: { path: storePath('keytool.jks'), passwordPath } });
    expect(isSameKey(material.key, storeText('rsa.key'))).toBe(true);
    writeFileSync(passwordPath, `${PASSWORD}\n\n`, encoding);
    expect(errorOf({ keyStore: { path: storePath('keytool.jks'), passwordPath } })).toContain(
      'blank line',
    );
  },
);
