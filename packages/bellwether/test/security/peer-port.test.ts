import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { withPeerSecret } from '../../src/config/peer-secret.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const SECRET = 'a secret of enough characters';
const OTHER = 'another secret of enough characters';
const EXPOSED = 'could read and change all data';

function yaml(host: string, more: object = {}): string {
  const settings = { nodeId: 1, dataDir: 'data', peers: [{ id: 1, host, port: 2888 }], ...more };
  const files = { 'node.yaml': JSON.stringify(settings), secret: `${SECRET}\n${OTHER}\n` };
  return join(scratchDirectory(files), 'node.yaml');
}

function zooCfg(host: string, ...lines: string[]): string {
  const directory = scratchDirectory();
  mkdirSync(join(directory, 'data'));
  writeFileSync(join(directory, 'data', 'myid'), '1');
  const file = join(directory, 'zoo.cfg');
  const own = [
    `dataDir=${join(directory, 'data').replaceAll('\\', '/')}`,
    `server.1=${host}:2888:3888;2181`,
  ];
  writeFileSync(file, [...own, ...lines].join('\n'));
  return file;
}

const configOf = (file: string, environment = {}) =>
  withPeerSecret(loadConfig(file), file, environment).config;

describe("a server's peer port", () => {
  it.each([
    ['an address', () => yaml('192.0.2.1')],
    ['a name', () => zooCfg('db1.test')],
    ['all interfaces', () => zooCfg('127.0.0.1', 'quorumListenOnAllIPs=true')],
    ['peerListenAddress', () => yaml('localhost', { peerListenAddress: '0.0.0.0' })],
    ['discovery', () => yaml('', { peers: undefined, discovery: { name: 'db.test' } })],
  ])('is refused without protection on %s, with the remedies', async (_, fileOf) => {
    const { code, err } = await outcomeOf('serve', '--check', fileOf());
    expect(code).toBe(2);
    expect(err).toMatch(/BELLWETHER_SECRET.*certificates.*BELLWETHER_ALLOW_PLAINTEXT=true/);
  });

  it('is refused as long as it accepts plaintext beside TLS', () => {
    const withTls = (peers: string) => yaml('db1.test', { tls: { key: 'k', ca: 'c', peers } });
    for (const peers of ['accepted', 'preferred', 'off']) {
      expect(() => configOf(withTls(peers))).toThrow(EXPOSED);
    }
    expect(() => configOf(withTls('accepted'), { BELLWETHER_SECRET: SECRET })).toThrow(EXPOSED);
    expect(configOf(withTls('required'), { BELLWETHER_SECRET: SECRET }).secret).toBeUndefined();
  });

  it.each(['127.0.0.1', 'localhost', '::1'])('needs nothing on %s', (host) => {
    expect(configOf(yaml(host)).peerListen).toMatchObject({ address: host });
  });

  it.each([
    ['BELLWETHER_SECRET', SECRET],
    ['BELLWETHER_ALLOW_PLAINTEXT', 'true'],
  ])('of an unchanged zoo.cfg needs only %s', async (name, value) => {
    vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await outcomeOf('serve', '--check', zooCfg('db1.test'))).toMatchObject({ code: 0 });
  });

  it('takes the settings of a YAML file before the variables', () => {
    const file = yaml('db1.test', { secretFile: 'secret', allowPlaintext: 'no' });
    const environment = { BELLWETHER_SECRET: 'short', BELLWETHER_ALLOW_PLAINTEXT: 'migrating' };
    expect(configOf(file, environment)).toMatchObject({
      secret: [SECRET, OTHER],
      allowPlaintext: false,
    });
  });

  it.each([
    [{}, { BELLWETHER_SECRET: 'short' }, 'BELLWETHER_SECRET: must have at least 16 characters'],
    [{}, { BELLWETHER_ALLOW_PLAINTEXT: 'maybe' }, 'must be true, false or migrating'],
    [{}, { BELLWETHER_ALLOW_PLAINTEXT: 'false' }, EXPOSED],
    [{ secretFile: 'missing' }, {}, 'cannot read a secret from'],
    [{ secretFile: 'secret', tls: { key: 'k', ca: 'c' } }, {}, 'both secretFile and tls'],
  ])('refuses %j with %j', (settings, environment, message) => {
    expect(() => configOf(yaml('db1.test', settings), environment)).toThrow(message);
  });

  it('is no concern of the commands that only read the file', () => {
    expect(loadConfig(yaml('db1.test', { secretFile: 'missing' })).config.nodeId).toBe(1);
  });
});

it('firstElection is refused in both formats, with the rule that holds', () => {
  const rule = 'firstElection was removed: a new cluster always waits for all its listed voters';
  expect(() => loadConfig(yaml('localhost', { firstElection: 'all' }))).toThrow(rule);
  expect(() => loadConfig(zooCfg('localhost', 'bellwether.firstElection=all'))).toThrow(rule);
});
