import { join } from 'node:path';
import { CertificateAuthority, findFreePorts, whyNoCertificates } from '@bellwether/testbed';
import { Cluster, ClusterHost, createHandler, jsonRestore, jsonSnapshot } from 'bellwether';
import { openDatabase } from 'bellwether/sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { api, get, metricsOf, SLOW } from './handler-calls.ts';

const OPEN = { dashboard: { authorize: () => true } };
const migrations = ['CREATE TABLE carts (n)'];

const failingMachine = () => ({
  apply(): never {
    throw new Error('a bug');
  },
  snapshot: () => jsonSnapshot(0),
  restore: () => jsonRestore(() => undefined),
});

function newTls() {
  const authority = new CertificateAuthority();
  const { key, cert } = authority.issue(['localhost', '127.0.0.1']);
  return { material: { key, cert, ca: [authority.certificate] } };
}

async function nodesOf(count: number) {
  const directory = scratchDirectory({});
  const security = whyNoCertificates() ? { secret: 'a secret of this test' } : { tls: newTls() };
  const ports = await findFreePorts(count);
  const peers = ports.map((port, at) => ({ id: at + 1, host: 'localhost', port }));
  return peers.map(({ id }) => ({ id, peers, ...security, dataDir: join(directory, String(id)) }));
}

it('follows a database through a failure, a lost majority and a restart', SLOW, async () => {
  const nodes = await nodesOf(3);
  const start = async (at: number) => {
    const db = await openDatabase({ ...nodes[at]!, migrations });
    onTestFinished(() => db.close());
    return { db, handler: createHandler(db, OPEN) };
  };
  const [{ handler }, second, third] = await Promise.all([start(0), start(1), start(2)]);
  const members = [1, 2, 3].map((node) => ({ node, state: 'serving' }));
  await expect
    .poll(() => api(handler, 'databases'), SLOW)
    .toMatchObject({ groups: [{ state: 'healthy', members, schema: { tables: ['carts'] } }] });
  await expect
    .poll(() => metricsOf(handler), SLOW)
    .toMatchObject({ ready: 1, voters: 3, failures_tolerated: 1, is_serving: 1 });
  expect((await metricsOf(handler))['database_bytes']).toBeGreaterThan(4_096);

  expect(await get(handler, 'serving')).toMatch(/^200/);
  await third.db.close();
  expect(await get(third.handler, 'serving')).toMatch(/^503/);
  expect(await get(third.handler, 'ready')).toBe('503 no: the database is closed\n');
  expect(await get(third.handler, 'live')).toMatch(/^200/);
  expect(await get(third.handler, 'dashboard/')).toMatch(/^503/);
  expect(await metricsOf(third.handler)).toEqual({ ready: 0 });
  await expect
    .poll(() => api(handler, 'databases'), SLOW)
    .toMatchObject({ groups: [{ state: 'degraded', tolerance: 0 }] });

  await second.db.close();
  await expect.poll(() => get(handler, 'ready'), SLOW).toBe('503 no: the node has no leader\n');
  expect(await get(handler, 'serving')).toMatch(/^200 .*but the node has no leader/);
  for (const each of [(await start(1)).handler, handler]) {
    await expect.poll(() => get(each, 'ready'), SLOW).toMatch(/^200/);
  }
});

it('guards the dashboard of a Cluster, and fails its liveness after a fatal error', async () => {
  const options = { dataDir: scratchDirectory({}), discovery: undefined, onFatal: () => undefined };
  const cluster = await Cluster.start({ ...options, stateMachine: failingMachine() });
  onTestFinished(() => cluster.stop());
  const handler = createHandler(cluster);
  expect(await get(handler, 'ready')).toMatch(/^200/);
  expect(await get(handler, 'dashboard/')).toMatch(/^404 .*option of createHandler/s);
  const closed = createHandler(cluster, { dashboard: { authorize: () => false } });
  expect(await get(closed, 'dashboard/api/who')).toMatch(/^403/);
  expect(await get(createHandler(cluster, OPEN), 'dashboard/api/edit')).toMatch(/^404/);
  expect(() => createHandler(cluster, { dashboard: true } as never)).toThrow(/authorize/);
  expect(() => createHandler(cluster, { dashbord: {} } as never)).toThrow(/dashbord/);
  expect(() => createHandler(null as never)).toThrow(/takes an open database/);

  await expect(cluster.propose(Uint8Array.of(1))).rejects.toThrow(/a bug/);
  expect(await get(handler, 'live')).toMatch(/^503 .*a bug/s);
});

it('reports the groups of a ClusterHost', SLOW, async () => {
  const hosts = await Promise.all((await nodesOf(2)).map((node) => ClusterHost.start(node)));
  onTestFinished(async () => void (await Promise.all(hosts.map((host) => host.stop()))));
  const handler = hosts.map((host) => createHandler(host, OPEN))[0]!;
  await Promise.all(
    hosts.map((clusterHost) => openDatabase({ clusterHost, name: 'shop', migrations })),
  );
  await hosts[0]!.group('half', failingMachine());
  await expect
    .poll(() => api(handler, 'groups'), SLOW)
    .toMatchObject({
      groups: [
        { name: 'half', kind: 'machine', state: 'down' },
        { name: 'shop', kind: 'sqlite', state: 'healthy' },
      ],
    });
  for (const path of ['ready', 'ready?group=shop']) {
    await expect.poll(() => get(handler, path), SLOW).toMatch(/^200/);
  }
  expect(await get(handler, 'ready?group=half')).toMatch(/^503 .*no leader/);
  expect(await get(handler, 'ready?group=none')).toMatch(/^404/);
  expect(await metricsOf(handler)).toMatchObject({
    'group_is_down{group="half"}': 1,
    'group_voters{group="shop"}': 2,
  });
  await hosts[0]!.stop();
  expect(await get(handler, 'ready')).toBe('503 no: the node was stopped\n');
});
