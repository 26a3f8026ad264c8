import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, ClusterHost, recoverCluster, type DiscoveryOptions } from '@bellwether/cluster';
import {
  CertificateAuthority,
  findFreePortBlock,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { describe, expect, it, vi } from 'vitest';
import { Accounts, deposit, type Bank } from '../embedding/accounts.ts';
import { temporaryDirectory, type AtEnd } from '../support.ts';

const SECRET = 'a secret of enough characters';

/** A host list with room for `count` nodes. */
async function hosts(count: number): Promise<string[]> {
  const first = await findFreePortBlock(2 * count);
  return Array.from({ length: count }, (_, i) => `localhost:${first + 2 * i}`);
}

function starter(atEnd: AtEnd) {
  const directory = temporaryDirectory(atEnd);
  return async (name: string, options: DiscoveryOptions): Promise<Bank> => {
    const dataDir = join(directory, name);
    const { discovery } = options;
    const cluster = await Cluster.start({
      ...options,
      discovery,
      dataDir,
      stateMachine: new Accounts(),
    });
    atEnd(() => cluster.stop());
    return cluster;
  };
}

describe.concurrent('with discovery', { timeout: 120_000 }, () => {
  it('a Cluster keeps its ids and state over a restart at new addresses', async (test) => {
    const start = starter(test.onTestFinished);
    const startAll = async (secret: string[]): Promise<Bank[]> => {
      const discovery = await hosts(3);
      return Promise.all(['a', 'b', 'c'].map((name) => start(name, { discovery, secret })));
    };
    const before = await startAll([SECRET]);
    await before[0]!.propose(deposit('ann', 5));
    await expect(before[0]!.removeNode(before[1]!.id)).rejects.toThrow('with `discovery`, nodes');
    await Promise.all(before.map((node) => node.stop()));

    const after = await startAll([`new ${SECRET}`, SECRET]);
    expect(after.map(({ id }) => id)).toEqual(before.map(({ id }) => id));
    expect(await Promise.all(after.map((it) => it.read({ account: 'ann' })))).toEqual([5, 5, 5]);
  });

  it('a clone does not take the seat of a node that is down in its source', async (test) => {
    const directory = temporaryDirectory(test.onTestFinished);
    const startAll = (folder: string, discovery: string[], names: string[]): Promise<Bank[]> =>
      Promise.all(
        names.map(async (name) => {
          const dataDir = join(directory, folder, name);
          const options = { discovery, secret: SECRET, dataDir, expectedReplicas: 3 };
          const node = await Cluster.start({ ...options, stateMachine: new Accounts() });
          test.onTestFinished(() => node.stop());
          return node;
        }),
      );
    const [production, staging] = [await hosts(3), await hosts(3)];
    const first = await startAll('source', production, ['a', 'b', 'c']);
    await first[0]!.propose(deposit('ann', 5));
    await Promise.all(first.map((node) => node.stop()));
    cpSync(join(directory, 'source'), join(directory, 'clone'), { recursive: true });
    const source = await startAll('source', production, ['a', 'b', 'c']);
    await source[2]!.stop();

    const clones = await startAll('clone', staging, ['a', 'b', 'c']);
    for (const clone of clones) await clone.propose(deposit('ann'));
    expect(await clones[0]!.read({ account: 'ann' })).toBe(8);
    expect(await source[0]!.read({ account: 'ann' })).toBe(5);
  });

  it.skipIf(whyNoCertificates())(
    titled('nodes may share one certificate', whyNoCertificates()),
    async (test) => {
      const start = starter(test.onTestFinished);
      const authority = new CertificateAuthority();
      const material = { ...authority.issue(['shop.internal']), ca: [authority.certificate] };
      const options = { discovery: await hosts(2), expectedReplicas: 1 };
      const tls = { material, peerNames: ['shop.internal'] };
      const first = await start('a', { ...options, tls });
      await first.propose(deposit('ann', 5));
      const foreign = { ...tls, material: { ...material, ...authority.issue(['blog.internal']) } };
      await expect(start('x', { ...options, tls: foreign })).rejects.toMatchObject({
        code: 'WRONG_SECRET',
      });
      const second = await start('b', { ...options, tls });
      await first.stop();
      expect(await second.propose(deposit('ann'))).toBe(6);
    },
  );

  it.for([1, 3])('a cluster is recovered into %d of three directories', async (count, test) => {
    const root = temporaryDirectory(test.onTestFinished);
    const discovery = await hosts(3);
    const start = async (name: string, more: object = {}): Promise<Bank> => {
      const options = { discovery, secret: SECRET, dataDir: join(root, name), ...more };
      const cluster = await Cluster.start({ ...options, stateMachine: new Accounts() });
      test.onTestFinished(() => cluster.stop());
      return cluster;
    };
    const old = await start('old', { discovery: undefined, secret: undefined });
    await old.propose(deposit('ann', 5));
    await old.stop();
    const recover = (to: string[], clusterId?: string) =>
      recoverCluster({ from: [join(root, 'old')], to, clusterId, stateMachine: new Accounts() });
    await recover([join(root, 'fixed')], 'shop');
    await expect(start('fixed', { discovery: undefined, secret: undefined })).rejects.toThrow(
      '"bellwether.restored"',
    );
    const local = { discovery: 'local', port: await findFreePortBlock(64) };
    await expect(start('fixed', local)).rejects.toThrow('"bellwether.restored"');

    await recover(['a', 'b', 'c'].slice(0, count).map((name) => join(root, name)));
    const nodes = [...(await Promise.all([start('a'), start('b')])), await start('c')];
    expect(await Promise.all(nodes.map((it) => it.read({ account: 'ann' })))).toEqual([5, 5, 5]);
    expect(await nodes[2]!.propose(deposit('ann'))).toBe(6);
  });

  it('a single replica is recovered in place', async (test) => {
    const options = { discovery: undefined, dataDir: temporaryDirectory(test.onTestFinished) };
    const old = await Cluster.start({ ...options, stateMachine: new Accounts() });
    await old.propose(deposit('ann', 5));
    await old.stop();
    await recoverCluster({ from: [options.dataDir], inPlace: true, stateMachine: new Accounts() });
    const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
    const fixed = { id: 1, peers, dataDir: options.dataDir, stateMachine: new Accounts() };
    await expect(Cluster.start(fixed)).rejects.toMatchObject({ code: 'wrongCluster' });
    const cluster = await Cluster.start({ ...options, stateMachine: new Accounts() });
    test.onTestFinished(() => cluster.stop());
    expect(await cluster.propose(deposit('ann'))).toBe(6);
  });

  it('the groups of a ClusterHost move to the node that replaces it', async (test) => {
    const directory = temporaryDirectory(test.onTestFinished);
    const options = { discovery: await hosts(2), expectedReplicas: 1, secret: SECRET };
    const start = async (name: string): Promise<ClusterHost> => {
      const dataDir = join(directory, name);
      const host = await ClusterHost.start({
        ...options,
        dataDir,
        stateMachineFor: () => new Accounts(),
      });
      test.onTestFinished(() => host.stop());
      return host;
    };
    const old = await start('old');
    await (await old.group<unknown>('bank')).propose(deposit('ann', 5));
    await expect(old.createGroup('pinned', { nodes: [old.id] })).rejects.toThrow('`nodes` option');
    const next = await start('new');
    await old.stop();
    expect(await (await next.group<unknown>('bank')).propose(deposit('ann'))).toBe(6);
  });

  it('two of three listed nodes have every write, however the third has ended', async (test) => {
    const start = starter(test.onTestFinished);
    const options = { discovery: await hosts(3), secret: SECRET };
    const [a, b, c] = await Promise.all([
      start('a', options),
      start('b', options),
      start('c', options),
    ]);
    await a.stop();
    await c.propose(deposit('ann', 5));
    await b.stop();
    expect(c.status.raft.membership.voters).toHaveLength(3);
    await c.stop();
    const [again] = await Promise.all([start('a', options), start('b', options)]);
    expect(await again.propose(deposit('ann'))).toBe(6);
  });

  it('listed nodes scale down to one with minCopies 1, which is reported', async (test) => {
    const start = starter(test.onTestFinished);
    const events: string[] = [];
    const options = {
      discovery: await hosts(3),
      minCopies: 1,
      onEvent: (text: string) => events.push(text),
    };
    const [a, b, c] = await Promise.all([
      start('a', options),
      start('b', options),
      start('c', options),
    ]);
    await a.stop();
    await b.stop();
    expect(await c.propose(deposit('ann', 5))).toBe(5);
    await vi.waitUntil(() => events.some((text) => text.includes('no redundancy')), 50_000);
  });

  it('nodes form their cluster beside a listed address of another application', async (test) => {
    const start = starter(test.onTestFinished);
    const discovery = await hosts(4);
    await start('x', { discovery, expectedReplicas: 1, secret: `not ${SECRET}` });
    const options = { discovery, expectedReplicas: 3, secret: SECRET };
    const [a, b] = await Promise.all([
      start('a', options),
      start('b', options),
      start('c', options),
    ]);
    await a.propose(deposit('ann', 5));
    expect(await b.read({ account: 'ann' })).toBe(5);
  });

  it('a second cluster yields, and the terms continue above its own', async (test) => {
    const start = starter(test.onTestFinished);
    const discovery = await hosts(2);
    const events: string[] = [];
    await (await start('b', { discovery: undefined })).stop();
    const options = { discovery, expectedReplicas: 1 };
    const reporting = { ...options, onEvent: (text: string) => events.push(text) };
    const a = await start('a', reporting);
    // The other has more entries, from its two starts, but no data.
    await a.propose(deposit('bob'));
    const lower = a.leadership.term;
    const b = await start('b', options);
    const { term } = b.leadership;
    expect(lower).toBeLessThan(term);
    await vi.waitUntil(() => events.some((text) => text.includes('two clusters')), 50_000);
    await vi.waitUntil(() => a.leadership.term > term && b.leadership.role !== 'leader', 50_000);
    expect(await a.propose(deposit('ann', 5))).toBe(5);
  });

  it('a directory that is a copy is refused, and a deleted record is written back', async (test) => {
    const root = temporaryDirectory(test.onTestFinished);
    const events: string[] = [];
    const options = {
      discovery: await hosts(3),
      expectedReplicas: 2,
      onEvent: (text: string) => events.push(text),
    };
    const start = async (name: string): Promise<Bank> => {
      const dataDir = join(root, name);
      const cluster = await Cluster.start({ ...options, dataDir, stateMachine: new Accounts() });
      test.onTestFinished(() => cluster.stop());
      return cluster;
    };
    const [a, b] = await Promise.all([start('a'), start('b')]);
    await b.stop();
    cpSync(join(root, 'b'), join(root, 'copy'), { recursive: true });
    await start('b');
    await expect(start('copy')).rejects.toThrow('one data directory is a copy');
    expect(await a.propose(deposit('ann', 5))).toBe(5);
    rmSync(join(root, 'b', 'replica.json'));
    await vi.waitUntil(() => events.some((text) => text.includes('are written back')), 50_000);
    expect(existsSync(join(root, 'b', 'replica.json'))).toBe(true);
  });

  it('an abort ends the wait for a cluster', async (test) => {
    const stop = new AbortController();
    const waiting = starter(test.onTestFinished)('a', {
      discovery: await hosts(3),
      signal: stop.signal,
    });
    stop.abort();
    await expect(waiting).rejects.toMatchObject({ code: 'ABORTED' });
  });

  it.for<[object, string]>([
    [{ id: 1 }, 'id: cannot be used with discovery'],
    [{ secret: 'short' }, 'secret: must have at least 16 characters'],
    [{ secret: ['long enough for a secret', 'short'] }, 'commas separate secrets'],
    [{ maxVoters: 4 }, 'maxVoters: must be 3 or 5'],
    [{ minCopies: 3, maxVoters: 3 }, 'minCopies: must be an integer from 1 to 2'],
    [{ probationMs: -1 }, 'probationMs: must be a number of at least 0'],
    [{ port: 1.5 }, 'port: must be an integer'],
    [{ secrets: [SECRET] }, 'secret'],
    [{ discovery: '192.0.2.1', host: '192.0.2.1' }, 'would accept anyone on the network'],
  ])('refuses %j', async ([options, message], test) => {
    await expect(
      starter(test.onTestFinished)('a', { discovery: 'local', ...options }),
    ).rejects.toMatchObject({
      code: 'BAD_OPTIONS',
      message: expect.stringContaining(message) as string,
    });
  });
});
