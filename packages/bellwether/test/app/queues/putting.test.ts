import { PriorityQueue } from '@bellwether/client/recipes';
import { describe, expect, it } from 'vitest';
import { doneName } from '../../../src/objects/queues/layout.ts';
import { useDataReplicas } from '../data-replicas.ts';
import { loseReply } from '../replicas.ts';
import { drain, itemsOf, numbers, PATIENT, untilEmpty, untilStatus } from './support.ts';

const replicas = useDataReplicas();
const HOUR_MS = 3_600_000;

describe('put', () => {
  it('keeps the order of calls, within each priority', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await Promise.all([
      queue.put(0, { key: 'z' }),
      queue.put('again', { key: 'z' }),
      queue.putMany(itemsOf([1, 2])),
      queue.put(3, { key: 'a', attempts: 2 }),
      queue.put('urgent', { priority: 0 }),
    ]);
    expect(await drain(queue)).toEqual(['urgent', 0, 1, 2, 3]);
  });

  it('delays items, which can be cancelled by key', async () => {
    const app = await replicas.join('a');
    const queue = app.queue('q');
    const dueMs = app.wallMs() + 100;
    await queue.put('much later', { delayMs: 1_000 * HOUR_MS, key: 'k' });
    await queue.put('soon', { delayMs: 100 });
    expect(await queue.use(({ value }) => [value, app.wallMs() >= dueMs])).toEqual(['soon', true]);
    expect([await queue.tryTake(), await queue.size()]).toEqual([undefined, 1]);
    expect([await queue.cancel('k'), await queue.cancel('k')]).toEqual([true, false]);
    await queue.put('anew', { key: 'k' });
    const item = await queue.take();
    expect(await queue.cancel('k')).toBe(false);
    await item.release();
    expect([await queue.cancel('k'), await queue.size()]).toEqual([true, 0]);
  });

  it('adds many items, also large ones, and none if one is invalid', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await expect(queue.putMany([{ value: 1 }, { value: 1n }])).rejects.toThrow('at index 1');
    await expect(queue.putMany([{ to: 'x' }] as never)).rejects.toThrow('unknown option "to"');
    const values = [...numbers(600), ...numbers(3).map(() => 'x'.repeat(999_000))];
    expect(await queue.putMany(itemsOf(values))).toEqual({ added: 603, duplicates: 0 });
    expect(await queue.putMany([])).toEqual({ added: 0, duplicates: 0 });
    const seen: unknown[] = [];
    queue.work(({ value }) => seen.push(value), { concurrency: 100 });
    await untilEmpty(queue);
    expect(seen).toEqual(values);
  });

  it('is refused by a full queue, unless it is a duplicate', async () => {
    const queue = (await replicas.join('a')).queue('q', { itemsMax: 3 });
    await queue.put(0, { key: 'k', delayMs: HOUR_MS });
    await expect(queue.putMany(itemsOf([1, 2, 3]))).rejects.toMatchObject({ code: 'QUEUE_FULL' });
    const results = await Promise.allSettled([1, 2, 3].map((value) => queue.put(value)));
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected']);
    await queue.put(0, { key: 'k' });
    const item = await queue.take();
    expect(await queue.clear()).toBe(2);
    await item.complete();
    await queue.put(4, { key: 'k' });
    expect(await drain(queue)).toEqual([4]);
  });

  it('is not sent after it was aborted, and is finished by close', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const stop = new AbortController();
    const aborted = a.queue('q').put(1, { signal: stop.signal });
    stop.abort();
    await expect(aborted).rejects.toMatchObject({ code: 'aborted', indeterminate: false });
    await Promise.all([a.queue('q').put(2), a.close()]);
    await b.client.sync();
    expect(await drain(b.queue('q'))).toEqual([2]);
  });

  it.for([
    [{ key: 7 }, 'a key must be a string'],
    [{ key: 'k'.repeat(257) }, '257 characters'],
    [{ delayMs: Infinity }, 'delayMs'],
    [{ delay: 5 }, 'delayMs'],
    [{ attempts: 0 }, 'attempts is 0'],
    [{ priority: 1_000 }, 'from 0 to 999'],
  ] as const)('names a wrong option: %#', async ([options, message]) => {
    await expect((await replicas.join('a')).queue('q').put(1, options as never)).rejects.toThrow(
      message,
    );
  });
});

describe('a key', () => {
  it('makes a repeated put harmless: at once, after a timeout, and when done', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const items = numbers(20).map((value) => ({ value, key: `ü/${value}` }));
    const results = await Promise.all([a, b].map((app) => app.queue('q').putMany(items)));
    expect(results[0]!.added + results[1]!.added).toBe(20);
    loseReply(a.client, /once/, undefined, 'operationTimeout');
    await expect(a.queue('q').put(20, { key: 'once' })).rejects.toMatchObject({
      indeterminate: true,
    });
    await a.queue('q').put(20, { key: 'once' });
    expect(await drain(a.queue('q'))).toEqual(numbers(21));
    expect(await b.queue('q').putMany(items)).toEqual({ added: 0, duplicates: 20 });
  });

  it.for([{ keepKeysMs: 0 }, { keepKeysMs: 1 }])('is forgotten with %o', async (options) => {
    const queue = (await replicas.join('a')).queue('q', options);
    await queue.putMany(['a', 'b'].map((key) => ({ value: 1, key })));
    await drain(queue);
    await expect
      .poll(() => queue.putMany([{ value: 2, key: 'a' }]), PATIENT)
      .toMatchObject({ added: 1 });
    expect(replicas.lines.join().includes('raise keysMax')).toBe(false);
  });

  it('that a run forgets admits one more item', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.put(1, { key: 'k' });
    const item = await queue.take();
    expect([await queue.forgetKey('k'), await queue.forgetKey('k')]).toEqual([true, false]);
    await queue.putMany([2, 3].map((value) => ({ value, key: 'k' })));
    await item.complete();
    expect(await drain(queue)).toEqual([2]);
  });

  it('is forgotten early beyond keysMax, but not in its first minutes', async () => {
    const app = await replicas.join('a');
    const queue = app.queue('q', { keysMax: 1 });
    const items = ['a', 'b'].map((key) => ({ value: 1, key }));
    await queue.putMany(items);
    await drain(queue);
    await app.client
      .multi()
      .create(`${app.root}/queues/q/keys/old`)
      .create(`${app.root}/queues/q/done/${doneName(app.wallMs() + HOUR_MS, 'old')}`)
      .commit();
    await expect
      .poll(() => queue.putMany([{ value: 2, key: 'old' }]), PATIENT)
      .toMatchObject({ added: 1 });
    expect(await queue.putMany(items)).toEqual({ added: 0, duplicates: 2 });
    expect(replicas.lines.join()).toContain('raise keysMax');
  });
});

describe("beside the client's recipe, which writes format 1", () => {
  it('each takes what the other has put, and no key is left for ever', async () => {
    const app = await replicas.join('a');
    const recipe = new PriorityQueue(app.client, `${app.root}/queues/q`);
    const queue = app.queue('q', { keepKeysMs: 0 });
    await recipe.put('"old"');
    await untilStatus(queue, { waiting: 1 });
    await queue.putMany([
      { value: 'keyed', key: 'k' },
      { value: 1, key: 'stays', delayMs: HOUR_MS },
    ]);
    const held = await recipe.take();
    expect(await recipe.use(({ data }) => String(data))).toBe('"keyed"');
    expect(await queue.tryTake()).toBeUndefined();
    await held.release();
    expect(await drain(queue)).toEqual(['old']);
    const keys = async () => (await app.client.getChildren(`${app.root}/queues/q/keys`)).children;
    await expect.poll(keys, PATIENT).toEqual(['stays']);
  });

  it('a later format is refused', async () => {
    const app = await replicas.join('a');
    await app.client.ensurePath(`${app.root}/queues/q`);
    await app.client.setData(`${app.root}/queues/q`, '{"format":3}');
    await expect(app.queue('q').put(1)).rejects.toMatchObject({ code: 'newerFormat' });
    await expect(app.queue('q').take()).rejects.toMatchObject({ code: 'newerFormat' });
  });
});

it('an empty queue restarts its sequence numbers before they run out', async () => {
  const { client, root } = await replicas.join('a');
  const queue = (await replicas.join('b')).queue('q');
  const entries = `${root}/queues/q/entries`;
  await queue.put(1);
  const { czxid } = (await client.create(`${entries}/entry-100-2000000000`, '2')).stat;
  await untilStatus(queue, { waiting: 2 });
  expect(await drain(queue)).toEqual([1, 2]);
  await expect
    .poll(async () => (await client.exists(entries))?.czxid, PATIENT)
    .toBeGreaterThan(czxid);
  await queue.put(3);
  expect(await drain(queue)).toEqual([3]);
});
