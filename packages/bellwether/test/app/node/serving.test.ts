import { describe, expect, it, onTestFinished } from 'vitest';
import { joinCluster } from '../../../src/app/index.ts';
import { pm2EarlyStartWarning } from '../../../src/app/process/pm2.ts';
import { startTestServer } from '../../../src/testing.ts';
import { placesFor, SOON, startWebsite } from './websites.ts';

const ALL = 'live serving ready';
const JOBS = new Set(['singleton', 'cron', 'worker']);
const EARLY = { startWaitMs: 0 };

describe('a website', { timeout: 120_000 }, () => {
  it('stays in service when it loses its majority, and fails only the calls that need one', async () => {
    const place = await placesFor(2, 'disk');
    const start = (at: number) => startWebsite({ ...place(at), failFast: true });
    const [survivor, other] = await Promise.all([start(0), start(1)]);
    await survivor.call('set');
    await other.kill('SIGKILL');
    // These begin before the outage is known.
    const calls = ['insert', 'transaction', 'put'].map(survivor.call);
    expect(await Promise.all(calls)).toEqual(calls.map(() => 'NO_MAJORITY'));
    await expect.poll(survivor.probes, SOON).toBe('live serving');
    expect(await survivor.call('get')).toBe(1);
    await start(1);
    await expect.poll(survivor.probes, SOON).toBe(ALL);
    await expect.poll(() => survivor.call('insert'), SOON).toBe('ok');
  });

  it('listens before its cluster exists, also after a restart, and starts its jobs later', async () => {
    const place = await placesFor(2, 'disk');
    for (const rows of [1, 2]) {
      const first = await startWebsite({ ...place(0), ...EARLY });
      expect([await first.call('page'), await first.probes()]).toEqual(['hello', 'live']);
      for (const route of ['get', 'set', 'put', 'free', 'insert', 'rows']) {
        expect(await first.call(route), route).toBe('NO_MAJORITY');
      }
      const sites = [first, await startWebsite({ ...place(1), ...EARLY })];
      const ofAll = async (route: string) =>
        (await Promise.all(sites.map(({ call }) => call(route)))).flat();
      expect(await ofAll('started')).toEqual(['ok', 'ok']);
      for (const route of ['set', 'put', 'insert']) expect(await first.call(route)).toBe('ok');
      expect([await first.call('rows'), await first.probes()]).toEqual([rows, ALL]);
      await expect.poll(async () => new Set(await ofAll('jobs')), SOON).toEqual(JOBS);
      expect(await ofAll('errors')).toEqual([]);
      await Promise.all(sites.map(({ kill }) => kill('SIGTERM')));
    }
  });

  it('returns to service if it restarts without a majority, but not as a new pod', async () => {
    const place = await placesFor(2, 'disk');
    const pod = (name: string) => ({ ...place(0), servedFile: `${place(0).dataDir}-${name}` });
    const sites = await Promise.all([startWebsite(pod('old')), startWebsite(place(1))]);
    await expect.poll(sites[0].probes, SOON).toBe(ALL);
    await Promise.all(sites.map(({ kill }) => kill('SIGKILL')));
    for (const [name, probes] of Object.entries({ old: 'live serving', new: 'live' })) {
      const site = await startWebsite({ ...pod(name), ...EARLY });
      expect(await site.probes()).toBe(probes);
      await site.kill('SIGKILL');
    }
  });

  it('waits for its cluster after a restart only if another replica runs', async () => {
    const place = await placesFor(2, 'disk');
    const pod = { ...place(0), servedFile: `${place(0).dataDir}-served`, startWaitMs: 3_600_000 };
    const [first, other] = await Promise.all([startWebsite(pod), startWebsite(place(1))]);
    await expect.poll(first.probes, SOON).toBe(ALL);
    await first.call('set');
    await first.kill('SIGKILL');
    const second = await startWebsite(pod);
    expect(await second.call('get')).toBe(1);
    await Promise.all([second.kill('SIGKILL'), other.kill('SIGKILL')]);
    const third = await startWebsite(pod);
    expect([await third.probes(), await third.call('get')]).toEqual([
      'live serving',
      'NO_MAJORITY',
    ]);
    await startWebsite(place(1));
    expect([await third.call('started'), await third.call('get')]).toEqual(['ok', 1]);
  });

  it('listens before its servers run, and stays in service when they stop', async () => {
    const servers = await startTestServer({ nodes: 1 });
    onTestFinished(() => servers.stop());
    await servers.kill(1);
    const site = await startWebsite({ servers: servers.connectString, ...EARLY });
    expect([await site.probes(), await site.call('put')]).toEqual(['live', 'NO_MAJORITY']);
    await servers.restart(1);
    expect([await site.call('started'), await site.call('put')]).toEqual(['ok', 'ok']);
    await expect.poll(async () => new Set((await site.call('jobs')) as []), SOON).toEqual(JOBS);
    await servers.kill(1);
    expect([await site.call('put'), await site.probes()]).toEqual(['NO_MAJORITY', 'live serving']);
  });

  it.for([
    ['secret', { secret: 'another secret of enough characters' }, 'WRONG_SECRET'],
    ['migration', { migration: 'CREATE TABLE other (n)' }, 'MIGRATION_CHANGED'],
  ] as const)('with a wrong %s never lets a rollout continue', async ([, mistake, code]) => {
    const place = await placesFor(2, 'disk');
    const old = await startWebsite({ ...place(0), expectedReplicas: 1 });
    const bad = await startWebsite({ ...place(1), expectedReplicas: 1, ...EARLY, ...mistake });
    const seen = new Set(['live']);
    await expect.poll(async () => seen.add(await bad.probes()).has(''), SOON).toBe(true);
    expect([...seen]).toEqual(['live', '']);
    expect([await bad.call('started'), await bad.call('jobs')]).toEqual([code, []]);
    expect(await old.call('insert')).toBe('ok');
  });

  it('ends at a signal while it waits', async () => {
    const site = await startWebsite({ ...(await placesFor(2, 'disk'))(0), ...EARLY });
    expect(await site.kill('SIGTERM')).toBe('SIGTERM');
  });
});

describe('startWaitMs', { timeout: 60_000 }, () => {
  const QUIET = { log: false, closeOnSignals: false } as const;

  it('changes nothing if the cluster is there in time', async () => {
    await using app = await joinCluster({ dataDir: ':memory:', ...QUIET, startWaitMs: 60_000 });
    expect([app.hasJoined, app.map('m').size]).toEqual([true, 0]);
  });

  it('gives way to a signal, and to close', async () => {
    const options = { ...(await placesFor(2, 'memory'))(0), ...QUIET, startWaitMs: 60_000 };
    for (const signal of [AbortSignal.abort(), AbortSignal.timeout(300)]) {
      await expect(joinCluster({ ...options, signal })).rejects.toMatchObject({ code: 'ABORTED' });
    }
    const app = await joinCluster({ dataDir: ':memory:', ...options, startWaitMs: 0 });
    await app.close();
    await expect(app.ready()).rejects.toMatchObject({ code: 'STOPPED' });
  });

  it.for([-1, NaN, '5000'])('cannot be %j', async (value) => {
    await expect(joinCluster({ startWaitMs: value as number })).rejects.toThrow(
      'startWaitMs: must',
    );
  });

  it('is ignored where pm2 would take the port for readiness', () => {
    const pm2 = { exec_mode: 'cluster_mode' };
    expect(pm2EarlyStartWarning(EARLY, pm2)).toContain('set wait_ready');
    expect(pm2EarlyStartWarning({ ...EARLY, dataDir: 'data' }, pm2)).toMatch(/: replace it with/);
    expect(pm2EarlyStartWarning(EARLY, { ...pm2, wait_ready: 'true' })).toBeUndefined();
  });
});
