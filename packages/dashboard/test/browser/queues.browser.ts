import { once } from 'node:events';
import { titled } from '@bellwether/testbed';
import { type App, joinCluster } from 'bellwether';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { NO_CHROMIUM } from './chromium.ts';
import { DevCluster } from './dev-cluster.ts';
import { picture } from './pictures.ts';
import { expectToFit, PHONE, Viewer } from './viewer.ts';

const MARKUP = '<img src=x class=injected>';
const LONG = `${MARKUP}/%41?${'W'.repeat(80)}`;
const RARELY = '0 3 29 2 *';
const PATIENTLY = { timeout: 15_000 };

let viewer: Viewer;

async function join(options: Parameters<typeof joinCluster>[0] = {}): Promise<App> {
  const dashboard = { authorize: () => true, allowChanges: true };
  const quiet = { log: false, closeOnSignals: false, drainTimeoutMs: 100 } as const;
  const app = await joinCluster({
    dataDir: ':memory:',
    name: 'shop',
    replicaName: 'web-1',
    dashboard,
    ...quiet,
    ...options,
  });
  onTestFinished(() => app.close());
  return app;
}

/** Fails one item for each key. The queue has no worker afterwards. */
async function failItems(app: App, name: string, message: string, values: Record<string, unknown>) {
  const queue = app.queue(name);
  const { added } = await queue.putMany(
    Object.entries(values).map(([key, value]) => ({ key, value })),
  );
  const worker = queue.work(() => Promise.reject(new Error(message)), {
    attempts: 2,
    backoffMs: 1,
  });
  await expect.poll(() => queue.status(), PATIENTLY).toMatchObject({ failed: added });
  await worker.stop();
  return queue;
}

const failMail = (app: App, ...users: readonly string[]) =>
  failItems(
    app,
    'mail',
    '550 mailbox unavailable',
    Object.fromEntries(users.map((user) => [`welcome:${user}`, { to: `${user}@example.com` }])),
  );

const press = (within: Page | Locator, name: string) =>
  within.getByRole('button', { name, exact: true }).click();
const follow = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).click();
const row = (page: Page, name: RegExp) => page.getByRole('row', { name });
const item = (page: Page, hasText: string) => page.getByRole('listitem').filter({ hasText });

describe.skipIf(NO_CHROMIUM)(titled('the views of queues and jobs', NO_CHROMIUM), () => {
  beforeAll(async () => void (viewer = await Viewer.launch()), 60_000);
  afterEach(() => viewer.closePages());
  afterAll(() => viewer.close());

  test('lists queues as they appear, and pauses and resumes one', async () => {
    const app = await join();
    const page = await viewer.visit(app.handler, '#/queues');
    await page.getByRole('heading', { name: 'There are no queues' }).waitFor();
    await picture(page, 'queues-empty');
    (await failMail(app, 'ann', 'bob')).work(() => undefined);
    const [invoices, images] = [app.queue('invoices'), app.queue<number>('thumbnails')];
    await invoices.putMany([{ value: 1 }, { value: 2, delayMs: 1e7 }]);
    await images.putMany(Array.from({ length: 1_250 }, (_, value) => ({ value })));
    images.work(({ value, signal }) => value < 10 || once(signal, 'abort'), { concurrency: 4 });
    await press(row(page, /^invoices no workers 1 0 1 0 0 /), 'Pause');
    await row(page, /^invoices paused /).waitFor();
    expect((await invoices.status()).isPaused).toBe(true);
    await row(page, /^mail idle 0 0 0 2 1 /).waitFor();
    await row(page, /^thumbnails active 1,236 4 0 0 1 \d+ s .* ago/).waitFor();
    await picture(page, 'dashboard-queues');
    await press(page, 'Resume');
    await row(page, /^invoices no workers /).waitFor();
  });

  test('shows failed items, and retries or removes one or all', async () => {
    const app = await join();
    const queue = await failMail(app, 'ann', 'bob', 'cy', 'di');
    const page = await viewer.visit(app.handler, '#/queues');
    await follow(page, 'mail');
    const ann = item(page, 'welcome:ann');
    expect(await ann.innerText()).toMatch(
      /2 attempts[^]*550 mailbox[^]*web-1[^]*"ann@example.com"/,
    );
    await picture(page, 'dashboard-failed-items');
    await ann.getByText('Stack', { exact: true }).click();
    await ann.getByText(/queues\.browser\.ts/).waitFor();
    await press(ann, 'Retry');
    await page.getByText('Put 1 item back in the queue.').waitFor();
    await press(item(page, 'welcome:bob'), 'Remove');
    await press(page.getByRole('dialog'), 'Remove');
    await page.getByText('Removed 1 item.').waitFor();
    await press(page, 'Remove all');
    await picture(page, 'queue-confirmation');
    await press(page, 'Cancel');
    expect(await queue.status()).toMatchObject({ waiting: 1, failed: 2 });
    await press(page, 'Retry all');
    await press(page.getByRole('dialog'), 'Retry all');
    await page.getByRole('heading', { name: 'No failed items' }).waitFor();
    expect(await queue.status()).toMatchObject({ waiting: 3, failed: 0 });
  });

  test('runs and pauses a cron job, and shows timeouts and skipped ticks', async () => {
    const app = await join();
    let runs = 0;
    app.cron('report', RARELY, () => runs++);
    app.cron('prices', '* * * * * *', ({ signal }) => once(signal, 'abort'), { timeoutMs: 1_500 });
    app.singleton('feed', () => Promise.reject(new Error('connection refused')));
    const page = await viewer.visit(app.handler, '#/jobs');
    await press(row(page, /^report /), 'Run now');
    await press(page.getByRole('dialog'), 'Run now');
    await press(row(page, /^report .* succeeded /), 'Pause');
    await row(page, /^report .* paused /).waitFor();
    await row(page, /^prices (?=.*\d failed, \d+ skipped)(?=.*1500 ms)/).waitFor();
    await row(page, /^feed .* \d failed connection refused/).waitFor();
    await picture(page, 'jobs-problems');
    await press(page, 'Resume');
    await row(page, /^report .* in \d/).waitFor();
    expect(runs).toBe(1);
  });

  test('shows the jobs that a node of an earlier release reports', async () => {
    const page = await viewer.visit((await join()).handler);
    const cron = { expression: '@daily', timeZone: 'UTC', nextMs: 60_000, lastRun: null };
    const job = { path: '/a', app: 'shop', kind: 'cron', name: 'report', candidates: 1, cron };
    const json = { atMs: 0, jobs: [{ ...job, holder: { owner: 'web-2' } }], next: null };
    await page.route(/api\/jobs/, (route) => route.fulfill({ json }));
    await follow(page, 'Jobs');
    expect(await row(page, /^report /).innerText()).toMatch(/web-2[^]*never\s+–\s+in 1 min/);
  });

  test('has no buttons without allowChanges', async () => {
    const app = await join({ dashboard: { authorize: () => true } });
    await failMail(app, 'ann');
    app.cron('report', RARELY, () => undefined);
    const page = await viewer.visit(app.handler);
    for (const [link, text] of Object.entries({
      Jobs: RARELY,
      Queues: 'mail',
      mail: 'welcome:ann',
    })) {
      await follow(page, link);
      await page.getByText(text, { exact: true }).waitFor();
      expect(await page.getByRole('main').getByRole('button').count()).toBe(0);
    }
  });

  test.each([
    ['desktop', {}],
    ['phone', PHONE],
  ])('shows long names, errors and values as text on a dark %s', async (device, options) => {
    const app = await join();
    await failItems(app, LONG, LONG, { [LONG]: LONG.repeat(100) });
    await app.cron(LONG, RARELY, () => Promise.reject(new Error(LONG))).runNow();
    const page = await viewer.visit(app.handler, '', { ...options, colorScheme: 'dark' });
    const check = async (name: string, shown: Locator): Promise<void> => {
      await shown.scrollIntoViewIfNeeded();
      expect(await page.locator('.injected').count()).toBe(0);
      await expectToFit(page);
      await picture(page, `long-${device}-${name}`);
    };
    await follow(page, 'Jobs');
    await check('jobs', page.getByText('1 failed'));
    await follow(page, 'Queues');
    await check('queues', page.getByRole('table', { name: 'Queues of shop' }));
    await follow(page, LONG);
    await item(page, LONG).getByText('Stack', { exact: true }).click();
    await check('items', item(page, LONG).getByText(/^"<img.*…$/));
  });

  test('shows on a server the work that is held back after a crash, and overdue ticks', async () => {
    const cluster = await DevCluster.start();
    onTestFinished(() => cluster.stop());
    const app = await join({ servers: cluster.clients });
    const queue = await failMail(app, 'ann', 'bob');
    const write = async (path: string, record: object): Promise<void> => {
      await app.client.ensurePath(`/apps/shop/${path}`);
      await app.client.setData(`/apps/shop/${path}`, JSON.stringify(record));
    };
    // The znodes that a crash leaves behind.
    await write(`queues/mail/suspects/${'9'.repeat(15)}-100-i7.a1.c1`, { to: 'everybody' });
    await write('crons/export', { expression: '@hourly', nextMs: Date.now() - 3_600_000 });
    await write('crons/export/a__lock__0000000000', { name: 'web-2' });
    await write('candidates/crons/a', { names: ['export'] });
    await write('candidates/records/crons/export', { crashes: 1, heldSinceMs: Date.now() });
    const page = await viewer.newPage();
    await page.goto(`${cluster.pages(1)}#/jobs`);
    await row(page, /^export shop held back after a crash .* 1 crashed overdue by 1 h/).waitFor();
    await picture(page, 'jobs-held-back');
    await follow(page, 'Queues');
    await row(page, /^mail .* 1 held back /)
      .getByRole('link')
      .click();
    await page
      .getByRole('region', { name: 'Held back after a crash' })
      .getByText('everybody')
      .waitFor();
    await picture(page, 'queue-held-back');
    await press(page, 'Remove all');
    await press(page.getByRole('dialog'), 'Remove all');
    await page.getByText('Removed 2 items.').waitFor();
    await expect.poll(() => queue.status()).toMatchObject({ failed: 0, waiting: 0, suspects: 1 });
  }, 90_000);
});
