import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { contextOptions, subjectOf } from '@bellwether/basics';
import { isInstalled, whyNoFileModes } from '@bellwether/testbed';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type KeyFiles, loadKeys } from '../../src/tls/load-keys.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const DAY_MS = 86_400_000;

async function make(directory: string, ...args: readonly string[]) {
  const { code, out, err } = await outcomeOf('certificates', '--out', directory, ...args, '--json');
  expect(err).toBe('');
  expect(code).toBe(0);
  return JSON.parse(out) as { ca: { isNew: boolean }; certificates: { isRenewed: boolean }[] };
}

const daysOf = (certificate: X509Certificate): number =>
  Math.round((Date.parse(certificate.validTo) - Date.now()) / DAY_MS);

/** Connects the two, and returns what each sees of the other. */
async function shakeHands(server: KeyFiles, client: KeyFiles, servername = 'localhost') {
  const options = { ...contextOptions(loadKeys(server).material), requestCert: true };
  const listener = createServer({ ...options, rejectUnauthorized: false }).listen(0, '127.0.0.1');
  onTestFinished(() => void listener.close());
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  const accepted = once(listener, 'secureConnection');
  const socket = connect({
    ...contextOptions(loadKeys(client).material),
    port,
    host: '127.0.0.1',
    servername,
  });
  onTestFinished(() => void socket.destroy());
  await once(socket, 'secureConnect');
  const [peer] = (await accepted) as [TLSSocket];
  const certificate = peer.getPeerX509Certificate();
  return { isTrusted: peer.authorized, subject: certificate && subjectOf(certificate.raw) };
}

describe('bellwether certificates', () => {
  test('lets only their owner read the files with keys', async ({ skip }) => {
    const missing = whyNoFileModes();
    skip(missing !== undefined, missing);
    const directory = join(scratchDirectory(), 'new');
    await make(directory, '--node', 'db1', '--client', 'web');
    expect(readdirSync(directory)).toHaveLength(4);
    for (const name of readdirSync(directory)) {
      const mode = name === 'ca.pem' ? 0o644 : 0o600;
      expect(statSync(join(directory, name)).mode & 0o777 & ~mode, name).toBe(0);
    }
  });

  test('creates a CA, and certificates with which nodes and clients authenticate each other', async () => {
    const directory = join(scratchDirectory(), 'new');
    await make(directory, '--node', 'db1,localhost,127.0.0.1,::1', 'db2', '--client', 'web');
    expect(readdirSync(directory).toSorted()).toEqual([
      'ca-key.pem',
      'ca.pem',
      'client-web.pem',
      'node-db1.pem',
      'node-db2.pem',
    ]);
    const node = new X509Certificate(readFileSync(join(directory, 'node-db1.pem')));
    expect(node.subjectAltName).toBe(
      'DNS:db1, DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1',
    );
    const filesOf = (name: string): KeyFiles => ({
      keyStore: { path: join(directory, name) },
      trustStore: { path: join(directory, 'ca.pem') },
    });
    expect(await shakeHands(filesOf('node-db1.pem'), filesOf('client-web.pem'))).toEqual({
      isTrusted: true,
      subject: 'CN=web',
    });
    const byNode = await shakeHands(filesOf('node-db1.pem'), filesOf('node-db2.pem'), 'db1');
    expect(byNode).toEqual({ isTrusted: true, subject: 'CN=db2' });
    const toOther = shakeHands(filesOf('node-db1.pem'), filesOf('client-web.pem'), 'db2');
    await expect(toOther).rejects.toThrow('db2');
  });

  test('prints settings that work unchanged in a configuration', async () => {
    const directory = scratchDirectory();
    const { out } = await outcomeOf('certificates', '--out', directory, '--node', 'db1');
    const [, yaml = '', zoo = ''] = /In YAML:\n([^]*)or in zoo.cfg:\n([^]*)/.exec(out) ?? [];
    const peers = 'peers: [{ id: 1, host: db1, port: 2888, clientPort: 2181 }]';
    const configs = {
      'node.yaml': `nodeId: 1\ndataDir: data\n${peers}\n${yaml.replace(/^ {2}/gm, '')}`,
      'zoo.cfg': `dataDir=${directory}/data\nclientPort=2181\n${zoo.replace(/^ {2}/gm, '')}`,
    };
    for (const [name, text] of Object.entries(configs)) {
      writeFileSync(join(directory, name), text);
      expect(await outcomeOf('serve', '--check', join(directory, name))).toMatchObject({
        code: 0,
        err: '',
      });
    }
    await make(directory, '--node', 'db1', '--days', '3');
    const { err } = await outcomeOf('serve', '--check', join(directory, 'node.yaml'));
    expect(err).toContain('the certificate of CN=db1 expires in 2 days');
  });

  test('reuses a CA, renews its certificates, and never outlasts the CA', async () => {
    const directory = scratchDirectory();
    const first = await make(directory, '--node', 'db1');
    expect([first.ca.isNew, first.certificates[0]?.isRenewed]).toEqual([true, false]);
    const ca = readFileSync(join(directory, 'ca.pem'), 'utf8');
    const second = await make(directory, '--node', 'db1', '--days', '9000');
    expect([second.ca.isNew, second.certificates[0]?.isRenewed]).toEqual([false, true]);
    expect(readFileSync(join(directory, 'ca.pem'), 'utf8')).toBe(ca);
    const node = new X509Certificate(readFileSync(join(directory, 'node-db1.pem')));
    expect(node.verify(new X509Certificate(ca).publicKey)).toBe(true);
    expect(daysOf(node)).toBe(3650);
  });

  test('overwrites no foreign file, and reports what is missing', async () => {
    const directory = scratchDirectory();
    await make(directory, '--client', 'web');
    const other = scratchDirectory();
    await make(other, '--client', 'web');
    const foreign = readFileSync(join(other, 'client-web.pem'));
    writeFileSync(join(directory, 'client-web.pem'), foreign);
    const refused = await outcomeOf('certificates', '--out', directory, '--client', 'web');
    expect(refused.code).toBe(1);
    expect(refused.err).toContain('the file exists and was not issued by this CA');
    expect(readFileSync(join(directory, 'client-web.pem'))).toEqual(foreign);

    writeFileSync(join(directory, 'ca-key.pem'), readFileSync(join(other, 'ca-key.pem')));
    const wrongKey = await outcomeOf('certificates', '--out', directory, '--client', 'app');
    expect(wrongKey.err).toContain('it is not the key of the CA');
    expect(existsSync(join(directory, 'client-app.pem'))).toBe(false);
  });

  test.each([
    [['--node', 'a b']],
    [['--node', 'db1', '--days', '0']],
    [['--client', '../x']],
    [['--client', 'web', 'web']],
    [[]],
  ])('%j is wrong', async (args) => {
    const directory = join(scratchDirectory(), 'new');
    expect((await outcomeOf('certificates', '--out', directory, ...args)).code).toBe(2);
    expect(existsSync(directory)).toBe(false);
  });

  test('suits OpenSSL at its strictest', async ({ skip }) => {
    skip(!isInstalled('openssl'), 'no openssl in the PATH');
    const directory = scratchDirectory();
    await make(directory, '--node', 'db1.example,10.0.0.1', '--client', 'web');
    const verify = (name: string, ...args: readonly string[]): string =>
      execFileSync('openssl', ['verify', '-x509_strict', '-CAfile', 'ca.pem', ...args, name], {
        cwd: directory,
        encoding: 'utf8',
      });
    const names = ['-verify_hostname', 'db1.example', '-verify_ip', '10.0.0.1'];
    expect(verify('node-db1.example.pem', '-purpose', 'sslserver', ...names)).toContain(': OK');
    expect(verify('node-db1.example.pem', '-purpose', 'sslclient')).toContain(': OK');
    expect(verify('client-web.pem', '-purpose', 'sslclient')).toContain(': OK');
  });
});
