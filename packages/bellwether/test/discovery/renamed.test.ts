import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { writeInitialMembership } from '../../src/node/discovery/bootstrap-file.ts';
import { type Reports, withDiscovered } from '../../src/node/discovery/discover.ts';
import { namedNodes } from '../../src/node/discovery/named-nodes.ts';
import type { NodeConfig } from '../../src/node/node-config.ts';

vi.mock('../../src/node/discovery/named-nodes.ts');

const hostsIn = (domain: string): string[] => [1, 2, 3].map((id) => `zk-${id}.${domain}`);
const PRODUCTION = 'zk.prod.svc.cluster.local';
const STAGING = 'zk.staging.svc.cluster.local';

/** Returns a function that starts node 2 under a name, and returns its members' hosts. */
function discoveredAs(hosts: readonly string[], storedName: string | undefined) {
  const dataDir = mkdtempSync(join(tmpdir(), 'bellwether-renamed-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const members = hosts.map((host, at) => ({
    id: at + 1,
    host,
    port: 2888,
    clientPort: 2181,
    role: 'voter' as const,
  }));
  writeInitialMembership(dataDir, { start: 'founds', members }, storedName);
  vi.mocked(namedNodes).mockReset().mockRejectedValue(new Error('DNS is down'));
  const reports = { log: { event: () => undefined }, condition: {} } as unknown as Reports;
  return async (name: string): Promise<string[]> => {
    const config = { nodeId: 2, dataDir, client: { port: 2181 }, discovery: { name } };
    const { members: found } = await withDiscovered(config as NodeConfig, reports);
    return found.map(({ host }) => host);
  };
}

it.each([PRODUCTION, undefined])(
  'a clone replaces the hosts that it found under %s',
  async (stored) => {
    const start = discoveredAs(hostsIn(PRODUCTION), stored);
    vi.mocked(namedNodes)
      .mockRejectedValueOnce(new Error('not listed yet'))
      .mockResolvedValueOnce([{ id: 2, host: `zk-2.${STAGING}`, port: 2181 }]);
    expect(await start(`_client._tcp.${STAGING}`)).toEqual(hostsIn(STAGING));
    expect(await start(`_client._tcp.${STAGING}`)).toEqual(hostsIn(STAGING));
  },
);

it.each([
  [PRODUCTION, undefined, `_client._tcp.${PRODUCTION.toUpperCase()}.`],
  ['example', 'zk.example', 'zk.example'],
  ['example', undefined, 'zk.example'],
])('a node in %s, stored as %s, restarts without DNS', async (domain, stored, name) => {
  expect(await discoveredAs(hostsIn(domain), stored)(name)).toEqual(hostsIn(domain));
});

it('another name for the same nodes keeps their hosts', async () => {
  const hosts = ['one1.a', 'two2.b', 'three3.c'];
  const start = discoveredAs(hosts, 'old.example');
  vi.mocked(namedNodes).mockResolvedValueOnce([{ id: 2, host: 'two2.b', port: 2181 }]);
  expect(await start('new.example')).toEqual(hosts);
});
