import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ConfigError } from '../../src/config/findings.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { SECURITY_KEYS } from '../../src/config/zoo-cfg/zoo-security.ts';
import type { ServerConfig } from '../../src/zookeeper/server-config.ts';
import { scratchDirectory } from '../support/scratch.ts';

function load(lines: string): ServerConfig {
  const directory = scratchDirectory();
  const text = `dataDir=${directory}\nclientPort=2181\n${lines}\n`;
  return loadConfig(join(scratchDirectory({ 'zoo.cfg': text }), 'zoo.cfg')).config;
}

/** `line: what: advice` of every error. */
function errorsOf(lines: string): readonly string[] {
  try {
    load(lines);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.findings.map(({ place, what, advice }) => `${place.line}: ${what}: ${advice}`);
  }
  return [];
}

const AUTH = 'org.apache.zookeeper.server.auth';
const REFUSED = 'unsupported security settings';
const END =
  'sslQuorum=true authenticates the nodes; remove the other keys only if the cluster is safe without them';
const STORES = 'ssl.keyStore.location=/k.jks\nssl.trustStore.location=/t.jks';
const QUORUM_STORES = STORES.replaceAll('ssl.', 'ssl.quorum.');
const files = (password?: string) => ({
  keyStore: { path: '/k.jks', password, passwordPath: undefined },
  trustStore: { path: '/t.jks', password: undefined, passwordPath: undefined },
});

describe('protection that a zoo.cfg asks for', () => {
  test('is refused in one sentence that names all that is missing', () => {
    const lines = `quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
authProvider.1=${AUTH}.SASLAuthenticationProvider
authProvider.2=com.example.Own`;
    expect(errorsOf(lines)).toEqual([
      `3: ${REFUSED}: SASL between nodes without TLS (quorum.auth.enableSasl, quorum.auth.learnerRequireSasl); ` +
        `custom Java authentication classes (authProvider.2). ${END}`,
    ]);
  });

  test.each([
    'sslQuorum=false\nquorum.auth.enableSasl=false\nsecureClientPort=',
    // Without an admin server there is no plaintext access to it.
    'admin.forceHttps=true',
    `authProvider.1=${AUTH}.DigestAuthenticationProvider\nauthProvider.x509=${AUTH}.X509AuthenticationProvider`,
    'requireClientAuthScheme=sasl',
    `sslQuorum=true\n${QUORUM_STORES}\nquorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true`,
  ])('is accepted when it is off, supported or harmless: %s', (lines) => {
    expect(errorsOf(lines)).toEqual([]);
  });

  test('is TLS for clients, on a port of its own or on one for both', () => {
    const tls = { files: files('x'), callers: 'need', ciphers: undefined };
    const password = `${STORES}\nssl.keyStore.password=x`;
    const own = load(`secureClientPort=2281\n${password}`);
    expect(own.client.port).toBe(2181);
    expect(own.security?.clients).toEqual({
      ...tls,
      listen: { address: undefined, port: 2281 },
      otherPort: 'plain',
    });
    const one = load(`client.portUnification=true\nssl.clientAuth=Want\n${password}`);
    expect(one.security?.clients).toEqual({
      ...tls,
      callers: 'want',
      listen: undefined,
      otherPort: 'both',
    });
  });

  test('opens no plaintext port where ZooKeeper had none', () => {
    const directory = scratchDirectory();
    const text = `dataDir=${directory}\nsecureClientPort=2281\n${STORES}\n`;
    const { config } = loadConfig(join(scratchDirectory({ 'zoo.cfg': text }), 'zoo.cfg'));
    expect(config.client.port).toBeUndefined();
  });

  test.each([
    ['portUnification=true\nsslQuorum=false', 'plain', 'both'],
    ['portUnification=true\nsslQuorum=true', 'tls', 'both'],
    ['sslQuorum=true', 'tls', 'tls'],
  ])('is TLS between the nodes, step by step: %s', (lines, call, accept) => {
    expect(load(`${lines}\n${QUORUM_STORES}`).security?.peers).toEqual({
      call,
      accept,
      files: files(),
      checkNames: true,
      ciphers: undefined,
    });
  });

  test('is the names of the admin server', () => {
    const { admin } = load('admin.serverPort=8080\nadmin.names=zk.example.com, zk.example.org');
    expect(admin?.names).toEqual(['zk.example.com', 'zk.example.org']);
  });

  test('is HTTPS of the admin server', () => {
    const lines = `admin.serverPort=8080\nadmin.forceHttps=true\nadmin.needClientAuth=true`;
    const { admin } = load(`${lines}\n${QUORUM_STORES}`).security ?? {};
    expect(admin).toMatchObject({ accept: 'tls', callers: 'need' });
  });

  test.each([
    ['secureClientPort=2281', 'ssl.keyStore.location and ssl.trustStore.location are missing'],
    [
      'secureClientPort=2281\nssl.clientAuth=none',
      'TLS is enabled, but ssl.keyStore.location is missing',
    ],
    ['sslQuorum=true', 'ssl.quorum.keyStore.location and ssl.quorum.trustStore.location'],
    [`secureClientPort=2281\n${STORES}\nssl.ocsp=true`, 'ssl.ocsp is true'],
    [`secureClientPort=2281\n${STORES}\nssl.clientAuth=maybe`, 'ssl.clientAuth is "maybe"'],
    ['admin.serverPort=8080\nadmin.needClientAuth=true', 'admin.needClientAuth is true'],
  ])('is an error where it is unavailable: %s', (lines, expected) => {
    expect(errorsOf(lines)).toEqual([expect.stringContaining(expected)]);
  });

  test('is also read from JVM properties; the zoo.cfg wins', () => {
    const directory = scratchDirectory({
      'java.env':
        'SERVER_JVMFLAGS="-Dzookeeper.ssl.clientAuth=none -Dzookeeper.secureClientPort=2281 -Xmx1g"\n' +
        'export SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.ssl.keyStore.location=/other.jks"',
    });
    const file = join(directory, 'zoo.cfg');
    writeFileSync(file, `dataDir=${directory}/data\nclientPort=2181\n${STORES}\n`);
    const { clients } = loadConfig(file).config.security ?? {};
    expect(clients).toMatchObject({ callers: 'none', files: files(), listen: { port: 2281 } });
  });

  test('is SASL for the users of a JAAS file', () => {
    const directory = scratchDirectory({
      'jaas.conf': `Server { ${AUTH}.DigestLoginModule required user_ann="secret"; };`,
    });
    const java = `SERVER_JVMFLAGS="-Djava.security.auth.login.config=${directory}/jaas.conf"`;
    writeFileSync(join(directory, 'java.env'), java);
    const file = join(directory, 'zoo.cfg');
    const lines = `authProvider.1=${AUTH}.SASLAuthenticationProvider
sessionRequireClientSASLAuth=true\nsuperUser=ann\nSASLAuthenticationProvider.superPassword=top`;
    writeFileSync(file, `dataDir=${directory}/data\nclientPort=2181\n${lines}\n`);
    const { config } = loadConfig(file);
    expect([...config.saslUsers]).toEqual([
      ['ann', 'secret'],
      ['super', 'top'],
    ]);
    expect(config).toMatchObject({ saslSuperUsers: ['super', 'ann'], requiredSchemes: ['sasl'] });
  });

  test('works without TLS where it needs none', () => {
    expect(load('DigestAuthenticationProvider.enabled=false').digest.enabled).toBe(false);
    const schemes = 'enforce.auth.schemes=digest, sasl';
    expect(load(`enforce.auth.enabled=true\n${schemes}`).requiredSchemes).toEqual([
      'digest',
      'sasl',
    ]);
    expect(load(schemes).requiredSchemes).toBeUndefined();
  });

  test.each([
    ['enforce.auth.enabled=true', '3: enforce.auth.schemes is missing'],
    [
      'enforce.auth.enabled=true\nenforce.auth.schemes=kerberos',
      '4: "kerberos" is not a supported scheme',
    ],
  ])('that no client could satisfy is an error: %s', (lines, expected) => {
    const advice = 'list those that clients may use: digest, sasl, x509, ip';
    expect(errorsOf(lines)).toEqual([`${expected}: ${advice}`]);
  });
});

test('the documentation has the same table', () => {
  const docs = readFileSync(
    new URL('../../../../docs/reference/security.md', import.meta.url),
    'utf8',
  );
  const section = docs.split('## Security keys in zoo.cfg')[1]?.split('\n#')[0] ?? '';
  const documented = new Map(
    section.split('\n').flatMap((row) => {
      const [, keys = '', verdict = ''] = row.split('|');
      const names = [...keys.matchAll(/`([^`]+)`/g)].map(([, key = '']) => key);
      return names.map((name): [string, string] => [name, verdict.trim()]);
    }),
  );
  const table = new Map(
    Object.entries(SECURITY_KEYS).map(([key, verdict]) => [
      key.endsWith('.') ? `${key}*` : key,
      verdict === 'works' || verdict === 'no effect' ? verdict : 'refused',
    ]),
  );
  expect(documented).toEqual(table);
});
