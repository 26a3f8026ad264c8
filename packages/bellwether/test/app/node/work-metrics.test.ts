import { findFreePortBlock } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WORK_METRICS_LIMITS } from '../../../src/objects/limits.ts';
import { connectToCluster, joinCluster } from '../../../src/index.ts';
import { startTestApp } from '../../../src/testing.ts';
import { prometheus, titleOf } from '../../interop/requirements.ts';
import { ownQueries } from '../../interop/monitoring/queries.ts';
import { expectRules } from '../../interop/monitoring/rule-tests.ts';
import { useReplicas } from '../replicas.ts';
import { metricsOf, SLOW } from './handler-calls.ts';

const QUIET = { log: false, closeOnSignals: false } as const;
const replicas = useReplicas();

function fail(): never {
  throw new Error('no');
}

async function join(name: string, replicaName?: string) {
  const app = await joinCluster({
    dataDir: ':memory:',
    name,
    replicaName,
    servers: replicas.server.connectString,
    ...QUIET,
  });
  onTestFinished(() => app.close());
  return app;
}

/** Scrapes one replica after another has done some work of each kind. */
async function metricsAfterWork(name: string): Promise<Record<string, number>> {
  const [app, other] = await Promise.all([join(name), join(name, 'other')]);
  const queue = app.queue<boolean>('mail');
  await queue.putMany([{ value: true }, { value: false }, { value: true, delayMs: 1e7 }]);
  queue.work(({ value }) => value || fail(), { attempts: 1 });
  app.singleton('feed', fail, { restartDelayMs: 1e6, restartDelayMaxMs: 1e6 });
  await app.cron('good', '0 0 29 2 *', () => undefined).runNow();
  await app.cron('bad', '0 0 29 2 *', fail).runNow();
  await expect
    .poll(() => metricsOf(other.handler), SLOW)
    .toMatchObject({
      'queue_runs_total{queue="mail",outcome="succeeded"}': 1,
      'queue_runs_total{queue="mail",outcome="failed"}': 1,
      'cron_runs_total{cron="good",outcome="succeeded"}': 1,
      'cron_runs_total{cron="bad",outcome="failed"}': 1,
      'singleton_failures_total{singleton="feed"}': 1,
    });
  await queue.pause();
  return metricsOf(other.handler);
}

it('reports the work of other replicas by name', SLOW, async () => {
  const recently: unknown = expect.closeTo(Date.now() / 1_000, -2);
  expect(await metricsAfterWork('shop')).toMatchObject({
    'queue_items{queue="mail",state="waiting"}': 0,
    'queue_items{queue="mail",state="delayed"}': 1,
    'queue_items{queue="mail",state="failed"}': 1,
    'queue_workers{queue="mail"}': 1,
    'queue_paused{queue="mail"}': 1,
    'queue_last_success_timestamp_seconds{queue="mail"}': recently,
    'cron_last_success_timestamp_seconds{cron="good"}': recently,
  });
});

it.skipIf(prometheus.missing !== undefined)(
  `${titleOf(prometheus)} has a value for every query of the Grafana dashboard`,
  SLOW,
  async () => {
    const metrics = Object.entries(await metricsAfterWork('board'));
    const input_series = metrics.map(([name, value]) => ({
      series: `bellwether_${name}`,
      values: `${value}x9`,
    }));
    const promql_expr_test = ownQueries('app-grafana-dashboard.json').map(({ text }) => ({
      expr: `group(${text})`,
      eval_time: '1m',
      exp_samples: [{ labels: '{}', value: 1 }],
    }));
    expect(promql_expr_test.length).toBeGreaterThan(10);
    expectRules([{ interval: '10s', input_series, promql_expr_test }], []);
  },
);

it('reports a job as overdue, paused or held back only while a replica offers it', async () => {
  const { client, handler } = await join('late');
  const write = async (path: string, record: object): Promise<void> => {
    await client.ensurePath(`/apps/late/${path}`);
    await client.setData(`/apps/late/${path}`, JSON.stringify(record));
  };
  for (const name of ['kept', 'removed']) {
    await write(`crons/${name}`, { nextMs: Date.now() - 3_600_000, totals: { skipped: 3 } });
    await write(`candidates/records/crons/${name}`, { heldSinceMs: 1 });
  }
  await write('candidates/records/crons/retired', {});
  await write('candidates/controls/retired', { isPaused: true });
  await write('candidates/crons/replica', { names: ['kept', 7] });
  expect(await metricsOf(handler)).toMatchObject({
    'cron_overdue_seconds{cron="kept"}': expect.closeTo(3_600, -2),
    'cron_skipped_ticks_total{cron="kept"}': 3,
    'cron_held_back{cron="kept"}': 1,
    'cron_overdue_seconds{cron="removed"}': 0,
    'cron_paused{cron="retired"}': 0,
    'cron_held_back{cron="removed"}': 0,
  });
});

it('counts the names beyond the limit, and those that it may not read', async () => {
  const { client, handler } = await join('many');
  const { namesMax } = WORK_METRICS_LIMITS;
  await client.ensurePath('/apps/many/queues/0/totals');
  await client.setAcl('/apps/many/queues/0/totals', [{ perms: 16, scheme: 'world', id: 'anyone' }]);
  await Promise.all(
    Array.from({ length: namesMax + 5 }, (_, at) => client.create(`/apps/many/queues/q${at}`)),
  );
  await vi.waitFor(async () => {
    const metrics = await metricsOf(handler);
    expect(Object.keys(metrics).filter((it) => it.startsWith('queue_workers'))).toHaveLength(
      namesMax - 1,
    );
    expect(metrics['app_work_omitted{kind="queue"}']).toBe(7);
  }, SLOW);
});

it('answers with the previous reading while the server is silent, and asks only once', async () => {
  const app = await join('silent');
  await app.queue('mail').put(1);
  await expect.poll(() => metricsOf(app.handler), SLOW).toMatchObject({ app_work_readable: 1 });
  const read = vi.spyOn(app.client, 'multiRead').mockReturnValue(new Promise(() => undefined));
  for (const metrics of await Promise.all([metricsOf(app.handler), metricsOf(app.handler)])) {
    expect(metrics['queue_items{queue="mail",state="waiting"}']).toBe(1);
  }
  expect(read).toHaveBeenCalledOnce();
  read.mockRestore();
});

it('serves them in an embedded replica and in a script, with any name', SLOW, async () => {
  const port = await findFreePortBlock(2);
  const shared = { discovery: [`127.0.0.1:${port}`], secret: 'a secret of this test', ...QUIET };
  const app = await joinCluster({ dataDir: ':memory:', ...shared, port });
  onTestFinished(() => app.close());
  const script = await connectToCluster(shared);
  onTestFinished(() => script.close());
  await script.queue('a"\\\n/é').put(1);
  for (const { handler } of [app, script]) {
    const age = async () =>
      (await metricsOf(handler))[String.raw`queue_oldest_age_seconds{queue="a\"\\\n/é"}`];
    await expect.poll(age, SLOW).toBeGreaterThan(0);
  }
});

it('leaves them out without a majority', { timeout: 60_000 }, async () => {
  const shop = await startTestApp({ name: 'shop' });
  onTestFinished(() => shop.stop());
  const { app } = shop.node(1);
  await app.queue('mail').put(1);
  await expect.poll(() => metricsOf(app.handler), SLOW).toMatchObject({ app_work_readable: 1 });
  await Promise.all([shop.kill(2), shop.kill(3)]);
  await expect
    .poll(() => metricsOf(app.handler), SLOW)
    .toMatchObject({ app_ready: 0, app_work_readable: 0 });
  expect(Object.keys(await metricsOf(app.handler)).join()).not.toContain('mail');
});
