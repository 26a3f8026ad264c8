import { describe, expect, it } from 'vitest';
import { placesFor, startWebsite } from './websites.ts';

/** No session, lease or probation ends by itself. */
const PATIENT = { sessionTimeoutMs: 60_000, leaseMs: 60_000, probationMs: 600_000 };

describe('a replica that exits without close', { timeout: 55_000 }, () => {
  it.for([
    ['likeNext', 'memory', 143],
    ['likeNest', 'disk', 'SIGTERM'],
  ] as const)(
    '%s, gives the only vote and its state in %s to its successor',
    async ([how, storage, end]) => {
      const place = await placesFor(2, storage);
      const start = (at: number) => startWebsite({ ...place(at), ...PATIENT, expectedReplicas: 1 });
      const old = await start(0);
      for (const route of [how, 'set', 'hold']) await old.call(route);
      const next = await start(1);
      expect(await old.kill('SIGTERM')).toBe(end);
      expect([await next.call('free'), await next.call('get')]).toEqual([true, 1]);
      if (storage === 'disk') expect(await next.call('insert')).toBe('ok');
      expect(await next.call('errors')).not.toContain('cluster: NO_MAJORITY');
    },
  );

  it('leaves a majority behind, even if another exits with it', async () => {
    const place = await placesFor(3, 'memory');
    const start = (at: number) => startWebsite({ ...place(at), ...PATIENT });
    const [last, ...others] = await Promise.all([start(0), start(1), start(2)]);
    await others[0].call('hold');
    await Promise.allSettled(others.map(({ call }) => call('exit')));
    expect(await last.call('free')).toBe(true);
    expect(await last.call('errors')).not.toContain('cluster: NO_MAJORITY');
  });

  it('frees its locks after an uncaught error, and keeps its data if all exit', async () => {
    const place = await placesFor(3, 'disk');
    const start = (at: number) => startWebsite({ ...place(at), ...PATIENT });
    const [crashing, ...others] = await Promise.all([start(0), start(1), start(2)]);
    for (const route of ['insert', 'hold', 'crash']) await crashing.call(route);
    expect([await crashing.ended, await others[0].call('free')]).toEqual([1, true]);
    await Promise.allSettled(others.map(({ call }) => call('exit')));
    await Promise.all(others.map(({ ended }) => ended));
    const [again] = await Promise.all([start(0), start(1), start(2)]);
    expect(await again.call('rows')).toBe(1);
  });
});
