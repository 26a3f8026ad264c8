import { Client } from '@bellwether/client';
import { LeaderElection, Lock, ServiceRegistry } from '@bellwether/client/recipes';
import { findFreePortBlock, Partner, whyNoCurator, whyNoKazoo } from '@bellwether/testbed';
import { joinCluster } from 'bellwether';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { NO_CHROMIUM } from './chromium.ts';
import { DevCluster } from './dev-cluster.ts';
import { picture } from './pictures.ts';
import { expectToFit, PHONE, type ViewOptions, Viewer } from './viewer.ts';

const MARKUP = '<img src="x" onerror="document.title=1">';
const PATIENTLY = { timeout: 15_000 };

const missing = NO_CHROMIUM ?? whyNoCurator() ?? whyNoKazoo();
const title = `the dashboard of applications${missing ? ` (skipped: ${missing})` : ''}`;

describe.skipIf(missing !== undefined)(title, () => {
  let viewer: Viewer;
  let cluster: DevCluster;
  let client: Client;
  let curator: Partner;
  let kazoo: Partner;
  let page: Page;
  const closeLast: { close(): Promise<unknown> }[] = [];

  beforeAll(async () => {
    cluster = await DevCluster.start('--restart');
    [viewer, client, curator, kazoo] = await Promise.all([
      Viewer.launch(),
      connect(cluster.clients),
      Partner.curator(cluster.clients),
      Partner.kazoo(cluster.clients),
    ]);
  }, 120_000);
  afterAll(async () => {
    await Promise.all([viewer?.close(), curator?.end(), kazoo?.end()]);
    await Promise.all(closeLast.map((one) => one.close()));
    await cluster?.stop();
  });
  afterEach(() => viewer.closePages());

  async function connect(servers: string): Promise<Client> {
    const connected = await Client.connect(servers);
    closeLast.push(connected);
    return connected;
  }

  async function open(hash: string, options: ViewOptions = {}): Promise<void> {
    page = await viewer.newPage(options);
    await page.goto(`${cluster.pages(1)}${hash}`);
  }

  /** Resolves once the contender is in the queue. */
  async function waitFor(path: string, id: string, layout: 'kazoo' | 'curator'): Promise<Client> {
    const waiter = await connect(cluster.clients);
    const lock = new Lock(waiter, path, { id, layout });
    lock.acquire().catch(() => undefined);
    await expect.poll(() => lock.contenders(), PATIENTLY).toContain(id);
    return waiter;
  }

  const rowsOf = (name: string): Locator =>
    page.getByRole('table', { name, exact: true }).locator('tbody tr');

  async function expectRows(table: string, ...patterns: readonly RegExp[]): Promise<void> {
    const texts = async (): Promise<string[]> =>
      (await rowsOf(table).allInnerTexts()).map((text) => text.replaceAll(/\s+/g, ' ').trim());
    const expected = patterns.map((pattern): unknown => expect.stringMatching(pattern));
    await expect.poll(texts, PATIENTLY).toEqual(expected);
  }

  test('shows the holders and waiters of our locks, Curator’s and kazoo’s', async () => {
    expect(await curator.ask('lock /locks/billing')).toBe('ACQUIRED');
    expect(await curator.ask('latch /elections/scheduler scheduler-1')).toBe('ACQUIRED');
    expect(await curator.ask('lease /semaphores/exports 3')).toBe('ACQUIRED');
    expect(await kazoo.ask('lock /locks/indexer')).toBe('ACQUIRED');
    expect(await kazoo.ask('read /locks/schema')).toBe('ACQUIRED');
    expect(await kazoo.ask('lease /semaphores/uploads 2')).toBe('ACQUIRED');
    const waiter = await waitFor('/locks/billing', 'billing-2', 'curator');
    await waitFor('/locks/billing', 'billing-3', 'curator');
    await open('#/locks');
    await expectRows(
      '/locks/billing',
      /^holder \S+ (now|.* ago) 0x\w+ 127\.0\.0\.1:\d+ Close session$/,
      new RegExp(`^waiter 1 billing-2 .* ${waiter.sessionId} 127\\.0\\.0\\.1:\\d+$`),
      /^waiter 2 billing-3 /,
    );
    await expectRows('/elections/scheduler', /^leader scheduler-1 /);
    await expectRows('/semaphores/exports', /^holder /);
    await expectRows('/locks/indexer', /^holder kazoo /);
    await expectRows('/locks/schema', /^holder, read kazoo /);
    await expectRows('/semaphores/uploads', /^holder kazoo /);
    await picture(page, 'dashboard-locks');

    expect(await curator.ask('release /locks/billing')).toBe('RELEASED');
    await expectRows('/locks/billing', /^holder billing-2 /, /^waiter 1 billing-3 /);
  });

  test('ends a holder’s session only after a confirmation, and shows names as text', async () => {
    const holder = await connect(cluster.clients);
    await new LeaderElection(holder, '/stuck', { id: MARKUP }).campaign();
    const { sessionId } = holder;
    await waitFor('/stuck', 'successor', 'kazoo');
    await open('#/locks/stuck');
    await rowsOf('/stuck').getByText(MARKUP).waitFor();
    await page.getByRole('button', { name: 'Close session' }).click();
    await page.getByRole('dialog', { name: `Close session ${sessionId}?` }).waitFor();
    await picture(page, 'close-session');
    await page.getByRole('button', { name: 'Cancel' }).click();
    expect(await new Lock(client, '/stuck').contenders()).toEqual([MARKUP, 'successor']);
    await page.getByRole('button', { name: 'Close session' }).click();
    await page.getByRole('button', { name: 'Confirm close' }).click();
    await expectRows('/stuck', /^holder successor /);
    expect(await page.title()).toBe('Bellwether');
  });

  test('shows our service instances and Curator’s, and their changes', async () => {
    const registry = new ServiceRegistry(client, '/services');
    const register = (name: string, id: string, address: string) =>
      registry.register(name, { id, address, port: 8443 });
    await register('checkout', 'checkout-1', '10.0.1.11');
    const second = await register('checkout', 'checkout-2', '10.0.1.12');
    expect(await curator.ask('register /services search search-1')).toBe('REGISTERED');
    await open('#/services');
    await expectRows('checkout', /^10\.0\.1\.11:8443 checkout-1 up /, /checkout-2 up /);
    await expectRows('search', /^curators:8080 search-1 up /);
    const changes = page.getByRole('region', { name: 'Changes' }).getByRole('listitem');
    await second.close();
    await changes.filter({ hasText: /checkout left\s*10\.0\.1\.12:8443/ }).waitFor();
    await register('checkout', 'checkout-3', '10.0.1.13');
    await changes.filter({ hasText: /checkout registered\s*10\.0\.1\.13:8443/ }).waitFor();
    await picture(page, 'dashboard-services');
  });

  test('shows where the jobs run, with their last and next runs', async () => {
    const join = async (replicaName: string) => {
      const options = { servers: cluster.clients, log: false, closeOnSignals: false } as const;
      const app = await joinCluster({ dataDir: ':memory:', name: 'shop', replicaName, ...options });
      closeLast.push(app);
      app.singleton('mailer', async ({ signal }) => {
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
      });
      app.cron('nightly-report', '0 3 * * *', () => undefined);
      app.cron('refresh-prices', '* * * * * *', () => undefined);
      return app;
    };
    const first = await join('web-1');
    await open('#/jobs');
    await expectRows('Singletons', /^mailer shop web-1 0 on standby /);
    await Promise.all([join('web-2'), join('web-3')]);
    await first.close();
    await expectRows('Singletons', /^mailer shop web-[23] 1 on standby /);
    await expectRows(
      'Cron jobs',
      /^nightly-report shop web-[23] 1 on standby 0 3 \* \* \* .* never – in \d/,
      /^refresh-prices shop web-[23] .* succeeded .* on web-[23], took /,
    );
    await picture(page, 'dashboard-jobs');
  });

  test('lists the groups, names one that is down, and shows each in every view', async () => {
    const port = await findFreePortBlock(9);
    await cluster.run('groups', 'add', 'kafka', '--port', `${port}`);
    await cluster.run('groups', 'add', 'payments', '--port', `${port + 3}`);
    await cluster.run('groups', 'add', 'staging', '--port', `${port + 6}`, '--nodes', '3');
    const staging = await connect(`127.0.0.1:${port + 8}`);
    await new Lock(staging, '/deploy', { id: 'runner-7' }).acquire();
    await open('#/groups');
    await expectRows(
      'Groups',
      /^kafka healthy node \d 1 2 3 0 0 0$/,
      /^payments healthy /,
      /^staging healthy node 3 3 0 \S+ 1$/,
    );

    // Node 1 does not have this group, so the page moves to node 3.
    await page.getByRole('link', { name: 'staging' }).click();
    await page.getByRole('heading', { name: 'Node 3 is the leader' }).waitFor();
    await picture(page, 'group-cluster');
    await page.getByRole('link', { name: 'Locks', exact: true }).click();
    await expectRows('/deploy', /^holder runner-7 .* 127\.0\.0\.1:\d+/);
    await page.getByLabel('Group', { exact: true }).selectOption('kafka');
    await page.getByRole('heading', { name: 'No lock is held' }).waitFor();
    for (const tab of ['Znodes', 'Sessions', 'Load', 'Failovers', 'Operate']) {
      await page.getByRole('link', { name: tab, exact: true }).click();
      await page.locator('main .panel').first().waitFor();
      expect(page.url()).toMatch(/\?group=kafka$/);
    }
    await picture(page, 'group-operate');

    await page.getByRole('link', { name: 'Groups', exact: true }).click();
    await cluster.withoutRestarts(async () => {
      process.kill(cluster.pid(3), 'SIGKILL');
      await expectRows(
        'Groups',
        /^staging down – node 3 down /,
        /^kafka degraded node [12] 1 2 node 3 down /,
        /^payments degraded /,
      );
      await picture(page, 'dashboard-groups');
    });
    await page.getByText('3 healthy').waitFor();
  }, 90_000);

  const TABS = ['locks', 'services', 'jobs', 'groups'];
  test.each(TABS)('fits a phone in dark mode: %s', async (tab) => {
    await open(`#/${tab}`, { ...PHONE, colorScheme: 'dark' });
    await page.locator('main table').first().waitFor();
    await expectToFit(page);
    await picture(page, `phone-${tab}`);
  });
});
