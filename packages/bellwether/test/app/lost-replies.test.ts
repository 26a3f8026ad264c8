import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { joinCluster } from '../../src/index.ts';
import { DATA_LIMITS } from '../../src/objects/data/limits.ts';
import { ascending, times, upTo, useDataReplicas } from './data-replicas.ts';
import { drain, itemsOf, numbers, PATIENT } from './queues/support.ts';

const replicas = useDataReplicas();
const LIMIT = { limit: 10_000, windowMs: 1e12 };

/** An application whose connections pass through a proxy, and another that has direct ones. */
async function joinBehindProxy() {
  const other = await replicas.join('other');
  const sockets = new Set<Socket>();
  let dropped: 'requests' | 'replies' | undefined;
  const proxy = createServer((near) => {
    if (dropped !== undefined) return void near.destroy();
    const far = connect(other.client.server!);
    for (const [from, to, what] of [
      [near, far, 'requests'],
      [far, near, 'replies'],
    ] as const) {
      sockets.add(from.setNoDelay());
      from.on('data', (bytes) => dropped === what || to.write(bytes));
      from.on('error', () => undefined).on('close', () => to.destroy());
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const app = await joinCluster({
    servers: `127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    name: other.root.split('/').at(-1)!,
    sessionTimeoutMs: 4_000,
    closeOnSignals: false,
    log: false,
  });
  onTestFinished(() => app.close().then(() => void proxy.close()));
  return {
    app,
    other,
    drop: (what: typeof dropped): void => void (dropped = what),
    async cut(lost: 'connection' | 'session' = 'connection'): Promise<void> {
      for (const socket of sockets) socket.destroy();
      if (lost === 'session')
        await expect.poll(() => other.members.get(app.replica.id), PATIENT).toBeUndefined();
    },
  };
}

/** Each result is the number of calls that have taken effect. */
function writeAll(app: App): Promise<unknown[]> {
  const queue = app.queue('q');
  return Promise.all([
    queue.put(1).then(() => queue.size()),
    app.counter('c').add(),
    app
      .rateLimit('r', LIMIT)
      .consume('k')
      .then(({ hits }) => hits),
  ]);
}

const readAll = async (app: App): Promise<number[]> => [
  (await app.queue('q').status()).waiting,
  await app.counter('c').read(),
  (await app.rateLimit('r', LIMIT).read('k')).hits,
];

const receiptsOf = async ({ client, root }: App): Promise<string[]> => {
  const path = `${root}/candidates/receipts`;
  await client.sync();
  return (await client.getChildren(path)).children.map((name) => `${path}/${name}`);
};

describe('writes in flight to a server in another process', { timeout: 30_000 }, () => {
  it.for([
    ['requests', 'connection'],
    ['replies', 'connection'],
    ['requests', 'session'],
    ['replies', 'session'],
  ] as const)('take effect once if their %s are lost with the %s', async ([what, lost]) => {
    const { app, other, drop, cut } = await joinBehindProxy();
    const map = app.map<number>('m');
    await map.set('k', 1);
    expect(await writeAll(app)).toEqual([1, 1, 1]);
    const sent = vi.spyOn(app.client, 'multi');
    let writing: Promise<unknown[]> | undefined;
    // An update reads before it writes.
    const updating = map.update('k', (count) => {
      if (writing === undefined) drop(what);
      writing ??= writeAll(app);
      return count! + 1;
    });
    await expect.poll(() => sent.mock.calls.length).toBe(4);
    if (what === 'replies') await expect.poll(() => readAll(other)).toEqual([2, 2, 2]);
    await cut(lost);
    drop(undefined);
    expect([await updating, map.get('k'), await writing]).toEqual([2, 2, [2, 2, 2]]);
    expect([await other.map('m').read('k'), await readAll(other)]).toEqual([2, [2, 2, 2]]);
  });

  it('keep their order, and tell a duplicate from an item that was added', async () => {
    const { app, other, drop, cut } = await joinBehindProxy();
    const queue = app.queue('q');
    await queue.put(0, { key: 'old' });
    drop('replies');
    const putting = queue.putMany([{ value: 1, key: 'new' }, { value: 2 }]);
    await expect.poll(() => other.queue('q').size()).toBe(3);
    const later = queue.putMany([{ value: 0, key: 'old' }, ...itemsOf(numbers(600).slice(3))]);
    await cut();
    drop(undefined);
    expect([await putting, await later]).toEqual([
      { added: 2, duplicates: 0 },
      { added: 597, duplicates: 1 },
    ]);
    const seen: unknown[] = [];
    queue.work(({ value }) => seen.push(value), { concurrency: 100 });
    await expect.poll(() => seen, PATIENT).toEqual(numbers(600));
  });

  it('get exact values from a counter that their own process keeps changing', async () => {
    const { app, other, drop, cut } = await joinBehindProxy();
    const adding = [app.counter('c').add()];
    await adding[0];
    drop('replies');
    for (let count = 2; count <= 40; count++) {
      adding.push(app.counter('c').add());
      if (count <= 5) await expect.poll(() => other.counter('c').read()).toBe(count);
      else await new Promise(setImmediate);
      if (count === 5) await Promise.all([once(app.client, 'suspended'), cut()]);
    }
    drop(undefined);
    expect(await Promise.all(adding)).toEqual(upTo(40));
  });

  it('stay indeterminate if their receipts are gone, and later ones get new receipts', async () => {
    const { app, other, drop, cut } = await joinBehindProxy();
    await app.queue('q').put(1);
    drop('replies');
    const putting = app.queue('q').put(2);
    await expect.poll(() => other.queue('q').size()).toBe(2);
    await other.client.deleteTree((await receiptsOf(other))[0]!);
    await cut();
    drop(undefined);
    await expect(putting).rejects.toMatchObject({ code: 'connectionLoss', indeterminate: true });
    await app.queue('q').put(3);
    expect(await receiptsOf(other)).toHaveLength(1);
    expect(await drain(other.queue('q'))).toEqual([1, 2, 3]);
  });
});

describe('receipts', () => {
  it('are limited in number, and are deleted at the close', async () => {
    const { app, other } = await joinBehindProxy();
    const hits = await times(
      1_000,
      async () => (await app.rateLimit('r', LIMIT).consume('k')).hits,
    );
    expect(ascending(hits)).toEqual(upTo(1_000));
    const [folder] = await receiptsOf(other);
    expect((await other.client.exists(folder!))!.numChildren).toBe(DATA_LIMITS.receiptsMax);
    await app.close();
    expect(await receiptsOf(other)).toEqual([]);
  });

  it('that a process has left behind are deleted once they are old', async () => {
    const { app, other } = await joinBehindProxy();
    const [old, recent] = ['1-old', '1-recent'].map(
      (it) => `${app.root}/candidates/receipts/${it}`,
    );
    for (const path of [old, recent]) await other.client.ensurePath(`${path}/0`);
    const exists = app.client.exists.bind(app.client);
    vi.spyOn(app.client, 'exists').mockImplementation(async (path) => {
      const stat = await exists(path);
      return path === `${old}/0` ? { ...stat!, mtime: 0 } : stat;
    });
    await app.counter('c').add();
    await expect.poll(() => receiptsOf(other)).not.toContain(old);
    expect(await receiptsOf(other)).toContain(recent);
  });

  it('that an ACL forbids do not stop a write', async () => {
    const { app, other } = await joinBehindProxy();
    const acls = [{ perms: 1, scheme: 'world', id: 'anyone' }];
    await other.client.ensurePath(`${app.root}/candidates`);
    await other.client.create(`${app.root}/candidates/receipts`, '', { acls });
    expect(await writeAll(app)).toEqual([1, 1, 1]);
  });
});
