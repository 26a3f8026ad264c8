import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import express from 'express';
import { type Options, rateLimit, type Store } from 'express-rate-limit';
import { Keyv } from 'keyv';
import { Keyv as Keyv5, type KeyvStoreAdapter } from 'keyv-5';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { keyvStore, rateLimitStore } from '../../src/index.ts';
import { times, useDataReplicas } from './data-replicas.ts';

const replicas = useDataReplicas();
const POLL = { timeout: 10_000, interval: 10 };

describe('express-rate-limit', () => {
  async function serve(name: string, options: Partial<Options> = {}) {
    const store: Store = rateLimitStore(await replicas.join(name), 'api');
    const limiter = rateLimit({
      limit: 5,
      windowMs: 10 * 365 * 86_400_000,
      standardHeaders: 'draft-7',
      keyGenerator: (request) => request.get('x-key')!,
      store,
      ...options,
    });
    const server = express()
      .use(limiter)
      .get('/', (_request, response) => void response.send('ok'))
      .listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => server.close().closeAllConnections());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const get = (key: string, path = '/'): Promise<Response> =>
      fetch(url + path, { headers: { 'x-key': key } });
    return { limiter, get };
  }

  test('two Express servers share one limit', async () => {
    const servers = [await serve('a'), await serve('b')];
    const responses = await times(12, (i) => servers[i % 2]!.get('anna'));
    expect(responses.filter(({ status }) => status === 200)).toHaveLength(5);
    expect(responses.filter(({ status }) => status === 429)).toHaveLength(7);
    expect(await servers[0]!.limiter.getKey('anna')).toMatchObject({ totalHits: 12 });
    await servers[0]!.limiter.resetKey('anna');
    expect(await servers[1]!.limiter.getKey('anna')).toBeUndefined();
    expect((await servers[1]!.get('anna')).headers.get('ratelimit')).toContain('remaining=4');
  });

  test('skipFailedRequests takes hits back', async () => {
    const { limiter, get } = await serve('a', { skipFailedRequests: true });
    await get('anna');
    expect((await get('anna', '/missing')).status).toBe(404);
    await expect.poll(() => limiter.getKey('anna'), POLL).toMatchObject({ totalHits: 1 });
  });

  test.each(['', 'k'.repeat(2000)])('limits an empty or long key like any other', async (key) => {
    const { get } = await serve('a', { limit: 1 });
    expect([(await get(key)).status, (await get(key)).status]).toEqual([200, 429]);
  });
});

/** The tests use what both versions have. */
describe.each([
  [5, Keyv5],
  [6, Keyv as unknown as typeof Keyv5],
])('Keyv %i', (version, Cache) => {
  async function open(name: string, namespace: string) {
    const map = (await replicas.join(name)).map('cache');
    const store: KeyvStoreAdapter = keyvStore(map);
    return { map, keyv: new Cache({ store, namespace, throwOnErrors: true }) };
  }

  test('replicas share entries, and clear keeps to its namespace', async () => {
    const [a, b, other] = [await open('a', 'one'), await open('b', 'one'), await open('c', 'one2')];
    const value = { bytes: Buffer.from('ü'), list: [1] };
    await a.keyv.setMany([
      { key: 'x', value },
      { key: 'y', value: 2 },
    ]);
    await other.keyv.set('x', 'kept');
    await expect.poll(() => b.keyv.getMany(['x', 'y', 'z']), POLL).toEqual([value, 2, undefined]);
    expect([await b.keyv.delete('y'), await b.keyv.delete('y')]).toEqual([true, false]);
    await b.keyv.clear();
    await other.map.sync();
    expect([await b.keyv.has('x'), await other.keyv.get('x')]).toEqual([false, 'kept']);
  });

  test("a read sees another replica's latest write or deletion", async () => {
    const [a, b] = [await open('a', 'one'), await open('b', 'one')];
    // The local copy of a map may lag for any time.
    for (const method of ['get', 'has'] as const) vi.spyOn(b.map, method).mockReturnValue(true);
    for (let session = 0; session < 20; session++) {
      await a.keyv.set('session', session);
      expect(await b.keyv.get('session')).toBe(session);
      await a.keyv.delete('session');
      expect([await b.keyv.get('session'), await b.keyv.has('session')]).toEqual([
        undefined,
        false,
      ]);
    }
  });

  test('entries expire, iterate, and have a size limit', async () => {
    const { keyv, map } = await open('a', 'one');
    await Promise.all([keyv.set('short', 1, 50), keyv.set('long', 2), keyv.set('past', 3, -1)]);
    await expect
      .poll(() => [...map.keys()], POLL)
      .toEqual([version === 5 ? 'one:long' : 'one::long']);
    const entries: unknown[] = [];
    if (version === 5) keyv.iterator = keyv.generateIterator(keyv.store.iterator);
    for await (const entry of keyv.iterator!(undefined)) entries.push(entry);
    expect(entries).toEqual([['long', 2]]);
    // Keyv 6 rejects only if nobody listens.
    if (version === 5) keyv.on('error', () => undefined);
    await expect(keyv.set('big', 'x'.repeat(300_000))).rejects.toMatchObject({
      code: 'PROPOSAL_TOO_LARGE',
    });
    expect(() => keyvStore(new Map() as never)).toThrow('takes a map');
  });
});
