import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { readInitialMembership } from '../../src/node/discovery/bootstrap-file.ts';
import { assumedScenario, withConfig } from '../../src/tools/plan/plan-scenario.ts';
import { nodeIdOf } from '../../src/common/server-id.ts';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { scratchDirectory } from '../support/scratch.ts';

const machine = vi.hoisted(() => ({ name: 'zk-0' }));
vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  hostname: () => machine.name,
}));

function load(more: string, password = '') {
  const files = { 'node.yaml': `nodeId: hostname\ndataDir: d\n${more}`, password };
  return loadConfig(join(scratchDirectory(files), 'node.yaml')).config;
}

describe('one file for all nodes', () => {
  it('takes the id from the host name', () => {
    machine.name = 'laptop';
    expect(() => load('')).toThrow('laptop does not end in a number');
    machine.name = 'zk-0';
    expect(load('').nodeId).toBe(nodeIdOf(0));
  });

  it('listens for discovered peers at peerListenAddress, without a warning', () => {
    const text = 'nodeId: 1\ndataDir: d\ndiscovery: { name: zk }\npeerListenAddress: 10.0.0.1';
    const { config, warnings } = loadConfig(join(scratchDirectory({ 'a.yaml': text }), 'a.yaml'));
    expect(config.peerListen?.address).toBe('10.0.0.1');
    expect(JSON.stringify(warnings)).not.toContain('peerListenAddress');
  });

  it('listens for discovered peers, over TLS if it has keys', () => {
    const { peerListen, security } = load('discovery: { name: zk }\ntls: { key: k, ca: c }');
    expect(peerListen).toEqual({ address: undefined, port: 2888 });
    expect(security?.peers?.accept).toBe('tls');
  });

  it('is planned with its initial members', () => {
    const { scenario } = withConfig(
      assumedScenario(),
      load('discovery: { name: zk, founders: 5 }'),
    );
    expect(scenario.members.voters).toBe(5);
  });

  it.each([
    ['discovery: { name: "zk:2181" }', 'without a port'],
    ['discovery: { name: zk }\njoin: true', 'join and discovery are both set'],
    ['discovery: { name: zk }\nfourLetterWords: srvr', 'needs the four-letter word view'],
    ['digest: { superPasswordFile: missing }', 'cannot read a password'],
    ['digest: { superPasswordFile: password }', 'its first line is empty'],
  ])('refuses %j', (text, mistake) => {
    expect(() => load(text)).toThrow(mistake);
  });

  it.each(['sé:cret', 'sé:cret\n', '\uFEFFsé:cret\r\n'])('reads the password %j', (password) => {
    const { digest } = load(
      'digest: { algorithm: SHA-256, superPasswordFile: password }',
      password,
    );
    expect(digest.superUser).toBe(digestId('super:sé:cret', 'SHA-256'));
  });

  it('reads the discovered members, and gives advice if that file is damaged', () => {
    const kept = (text: string) =>
      readInitialMembership(scratchDirectory({ 'discovered.json': text }));
    const text = '{"join":true,"peers":[{"id":0,"host":"zk-0","port":2888}]}';
    expect(kept(text)).toMatchObject({ start: 'joins', members: [{ id: nodeIdOf(0) }] });
    expect(() => kept(text.slice(0, -3))).toThrow('is damaged: delete it');
  });
});
