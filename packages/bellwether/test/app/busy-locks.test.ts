import { randomUUID } from 'node:crypto';
import { realTime } from '@bellwether/basics';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type App, type AppLock, joinCluster } from '../../src/app/index.ts';
import { SELF_WAIT_MS } from '../../src/objects/locks/self-waits.ts';
import { numbers, PATIENT } from './queues/support.ts';
import { useReplicas } from './replicas.ts';

const replicas = useReplicas();

vi.setConfig({ testTimeout: 60_000 });

const useOnce = (lock: AppLock): Promise<number> => lock.use(({ fencingToken }) => fencingToken);
const znodesIn = ({ client, root }: App, folder: string): Promise<number> =>
  client.getAllChildrenNumber(`${root}/${folder}`);

describe.each([
  ['locks', 1, (app: App) => app.lock('busy')],
  ['semaphores', 2, (app: App) => app.semaphore('busy', 1)],
])('%s in constant use', (folder, contenders, open) => {
  async function useUntilKept(app: App): Promise<void> {
    for (const _ of numbers(5)) {
      // Only a busy process keeps parents.
      await Promise.all(numbers(100).map(() => useOnce(app.lock(randomUUID()))));
      for (let use = 0; use < 3; use++) await useOnce(open(app));
      if ((await znodesIn(app, folder)) > 0) return;
    }
    throw new Error('the parents are deleted after each use');
  }

  it('create only their contenders, and leave nothing after close', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await useUntilKept(a);
    const create = vi.spyOn(a.client, 'create');
    await useOnce(open(a));
    expect(create).toHaveBeenCalledTimes(contenders);
    await a.close();
    expect(await znodesIn(b, folder)).toBe(0);
  });

  it('exclude a replica that deletes the parents, and create them again as containers', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await useUntilKept(a);
    const token = await useOnce(open(b));
    await expect.poll(() => znodesIn(b, folder), PATIENT).toBe(0);
    const [create, ensurePath] = [vi.spyOn(a.client, 'create'), vi.spyOn(a.client, 'ensurePath')];
    await open(a).use(async ({ fencingToken }) => {
      expect(fencingToken).toBeGreaterThan(token);
      expect(await open(b).tryAcquire()).toBeUndefined();
    });
    expect(create).toHaveBeenCalledWith(`${a.root}/${folder}/busy`, '', { kind: 'container' });
    expect(ensurePath).not.toHaveBeenCalled();
  });

  it('recover from the deletion of their folder, and report a refusal', async () => {
    const app = await replicas.join('a');
    const { client, root } = app;
    await useUntilKept(app);
    await client.deleteTree(`${root}/${folder}`);
    await useOnce(open(app));
    await client.deleteTree(`${root}/${folder}`);
    await client.create(`${root}/${folder}`, '', { kind: 'ephemeral' });
    await expect(useOnce(open(app))).rejects.toMatchObject({ code: 'noChildrenForEphemerals' });
  });
});

it('takes a free lock of an embedded server without a listing, and a busy one in turn', async () => {
  await using app = await joinCluster({ dataDir: ':memory:', log: false, closeOnSignals: false });
  const lock = app.lock('door');
  const getChildren = vi.spyOn(app.client, 'getChildren');
  const hold = await lock.acquire();
  expect(getChildren).not.toHaveBeenCalledWith(`${app.root}/locks/door`, expect.anything());
  expect(await lock.tryAcquire()).toBeUndefined();
  // More than 36, so that the id of one contender is the start of another's.
  const order: number[] = [];
  const uses = numbers(100).map((at) => lock.use(() => order.push(at)));
  await expect.poll(() => znodesIn(app, 'locks/door'), PATIENT).toBe(101);
  expect(order).toEqual([]);
  await Promise.all([hold.release(), ...uses]);
  expect(order).toEqual(numbers(100));
});

it('keeps no name that is used once, and deletes the others when their use ends', async () => {
  const app = await replicas.join('a');
  const useAll = () => Promise.all(numbers(300).map((at) => useOnce(app.lock(`name-${at}`))));
  await useAll();
  expect(await znodesIn(app, 'locks')).toBe(0);
  await useAll();
  expect(await znodesIn(app, 'locks')).toBeGreaterThan(0);
  await expect.poll(() => znodesIn(app, 'locks'), { ...PATIENT, interval: 200 }).toBe(0);
});

it('needs one failed attempt to learn that the servers have deleted its parents', async () => {
  const app = await replicas.join('a');
  const useAll = () => Promise.all(numbers(300).map((at) => useOnce(app.lock(`name-${at}`))));
  for (const _ of numbers(3)) await useAll();
  const folder = `${app.root}/locks`;
  const names = (await app.client.getChildren(folder)).children.slice(0, 10);
  for (const name of names) await app.client.delete(`${folder}/${name}`);
  const create = vi.spyOn(app.client, 'create');
  for (const name of names) await useOnce(app.lock(name));
  expect(create).toHaveBeenCalledTimes(2 * 10 + 1);
});

it('leaves the reserve of a full memory quota to locks in use and counters', async () => {
  const app = await joinCluster({
    dataDir: ':memory:',
    memoryQuotaBytes: 2 ** 20,
    log: false,
    closeOnSignals: false,
  });
  onTestFinished(() => app.close());
  const fill = async (): Promise<void> => {
    for (const at of numbers(1_000)) await app.map('cache').set(`${at}`, 'x'.repeat(20_000));
  };
  await expect(fill()).rejects.toMatchObject({ code: 'quotaExceeded' });
  for (const at of numbers(500)) {
    const lock = app.lock(`${at}`.padEnd(1_000, 'é'));
    await useOnce(lock);
    await useOnce(lock);
  }
  expect(await app.counter('visits').add(1)).toBe(1);
});

describe('a call that waits for a holder in its own process', () => {
  it('is reported after 30 s, unless it has given up', async () => {
    const lines: string[] = [];
    const log = { info() {}, warn: (line: string) => void lines.push(line), error() {} };
    const app = await joinCluster({ dataDir: ':memory:', log, closeOnSignals: false });
    onTestFinished(() => app.close());
    const timers = vi.spyOn(realTime, 'setTimeout');
    const cleared = vi.spyOn(realTime, 'clearTimeout');
    onTestFinished(() => void vi.restoreAllMocks());
    const watches = () =>
      timers.mock.calls.flatMap(([, ms], at) => (ms === SELF_WAIT_MS ? [at] : []));
    const hold = await app.lock('invoice').acquire();
    expect(await app.lock('invoice').tryAcquire()).toBeUndefined();
    for (const at of watches())
      expect(cleared).toHaveBeenCalledWith(timers.mock.results[at]!.value);
    timers.mockClear();
    const inner = useOnce(app.lock('invoice'));
    timers.mock.calls[watches()[0]!]![0]();
    expect(lines).toEqual([expect.stringMatching(/lock "invoice".*30 s.*not reentrant/)]);
    await hold.release();
    await inner;
  });
});

it('warns of a lost hold only if its holder has no other way to learn of it', async () => {
  const app = await replicas.join('a');
  await (await app.lock('released').acquire()).release();
  const used = app.lock('used').use((hold) => hold.lose('an outage'));
  await expect(used).rejects.toMatchObject({ code: 'lost' });
  const watched = await app.lock('watched').acquire();
  const { signal } = watched;
  for (const hold of [watched, await app.lock('ignored').acquire()]) {
    hold.lose('an outage');
    await hold.release();
  }
  expect(signal.aborted).toBe(true);
  await expect
    .poll(() => replicas.lines.filter((line) => line.includes('lost before')), PATIENT)
    .toEqual([expect.stringMatching(/locks\/ignored.*an outage.*may overlap/)]);
});
