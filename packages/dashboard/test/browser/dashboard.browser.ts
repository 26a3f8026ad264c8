import { availableParallelism, loadavg } from 'node:os';
import { Client } from '@bellwether/client';
import { titled } from '@bellwether/testbed';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { NO_CHROMIUM } from './chromium.ts';
import { DevCluster } from './dev-cluster.ts';
import { picture } from './pictures.ts';
import { expectToFit, PHONE, type ViewOptions, Viewer } from './viewer.ts';

/** Znodes created per transaction. */
const BATCH_SIZE = 5_000;
const SCRIPT = '<script>document.title="hacked"</script>';
/** A similar payload without slashes, for use as a znode name. */
const IMAGE = '<script><img src="x" onerror="document.title=1">';

describe.skipIf(NO_CHROMIUM)(titled('the dashboard', NO_CHROMIUM), () => {
  let viewer: Viewer;
  let cluster: DevCluster;
  let client: Client;
  let page: Page;

  beforeAll(async () => {
    cluster = await DevCluster.start('--restart');
    client = await Client.connect(cluster.clients);
    await client.create('/app', '{"name":"shop","replicas":3,"big":12345678901234567890}');
    await client.create(`/${IMAGE}`, SCRIPT);
    viewer = await Viewer.launch();
  });
  afterAll(async () => {
    await viewer?.close();
    await client?.close();
    await cluster?.stop();
  });
  afterEach(() => viewer.closePages());

  async function open(hash = '', options: ViewOptions = {}): Promise<void> {
    page = await viewer.newPage(options);
    await page.addInitScript(markWhenHealthy);
    await page.goto(`${cluster.pages(1)}${hash}`);
  }

  const leader = async (): Promise<number> => {
    const text = await page.getByRole('heading', { name: /Node \d is the leader/ }).innerText();
    return Number(/Node (\d)/.exec(text)?.[1]);
  };

  test('shows the cluster within a second', async () => {
    await open();
    await page.getByText('Healthy', { exact: true }).waitFor();
    const [shown] = await page.evaluate(() => performance.getEntriesByName('healthy'));
    expectWithinASecond(shown!.startTime);
    await expect.poll(() => page.locator('.map-node').count(), { timeout: 10_000 }).toBe(3);
    await expect.poll(() => page.locator('.links [data-state=up]').count()).toBe(6);
    await picture(page, 'dashboard-cluster');
  });

  test('shows the new leader within a second after the old one was killed', async () => {
    await open();
    // View the cluster from the node that will be killed.
    const old = await leader();
    await page.getByLabel('View from').selectOption(String(old));
    await expect.poll(() => page.getByLabel('View from').inputValue()).toBe(String(old));
    await cluster.withoutRestarts(async () => {
      const killedMs = performance.now();
      process.kill(cluster.pid(old), 'SIGKILL');
      await page.evaluate(untilAnotherLeads, old);
      expectWithinASecond(performance.now() - killedMs);
      await page.getByText('does not answer').first().waitFor();
      await expect.poll(() => page.locator('.links [data-state=cut]').count()).toBe(4);
      await picture(page, 'dashboard-node-lost');
      await page.getByRole('link', { name: 'Failovers' }).click();
      await page.getByText('the leader’s process was killed or crashed').waitFor();
    });
    await page.getByRole('link', { name: 'Cluster' }).click();
    await page.getByText('Healthy', { exact: true }).waitFor();
  });

  test('transfers leadership, and shows the failover with its phases', async () => {
    await open();
    const old = await leader();
    await page.getByRole('link', { name: 'Operate' }).click();
    const next = old === 2 ? 3 : 2;
    await page.getByLabel('New leader').selectOption(String(next));
    expect(await page.getByText(/^bellwether transfer/).innerText()).toContain(`--to ${next}`);
    await page.getByRole('button', { name: 'Transfer' }).click();
    await page.getByText(`Node ${next} is now the leader.`, { exact: true }).waitFor();
    await picture(page, 'dashboard-operate');
    await page.getByRole('link', { name: 'Failovers' }).click();
    const row = page.getByRole('listitem').filter({ hasText: `node ${old} → node ${next}` });
    await row.getByText('transferred on request').waitFor();
    await page
      .getByRole('img', { name: /^predicted: / })
      .first()
      .waitFor();
    await picture(page, 'dashboard-failovers');
  });

  test('opens the tree by keyboard, with 100,000 children, and finds one', async () => {
    await manyChildren(client, '/many', 100_000);
    await open('#/znodes');
    await page.getByRole('treeitem', { name: '/', exact: false }).first().focus();
    const item = page.getByRole('treeitem', { name: /many/ });
    await item.waitFor();
    await item.focus();
    await page.keyboard.press('ArrowRight');
    await page.getByText('Show more (99,800 remaining)').click();
    await page.getByText('Show more (99,600 remaining)').waitFor();
    await page.getByRole('searchbox').fill('99999');
    await page.getByRole('link', { name: '/many/n099999' }).click();
    await page.getByRole('heading', { name: 'n099999' }).waitFor();
  }, 60_000);

  test('renders user data as text, and preserves large numbers', async () => {
    await open('#/znodes');
    await page.getByRole('treeitem', { name: /script/ }).click();
    await page.getByRole('heading', { name: IMAGE }).waitFor();
    expect(await page.getByLabel('Data', { exact: true }).innerText()).toBe(SCRIPT);
    expect(await page.title()).toBe('Bellwether');
    await page.getByRole('treeitem', { name: /app/ }).click();
    const data = page.getByLabel('Data', { exact: true });
    await expect.poll(() => data.innerText()).toContain('"big": 12345678901234567890');
    await picture(page, 'dashboard-znodes');
  });

  test('shows a znode only to users in its ACL, and edits it as the logged-in user', async () => {
    const owner = await Client.connect(cluster.clients, {
      auth: [{ scheme: 'digest', auth: 'ann:secret' }],
    });
    const acls = [{ perms: 31, scheme: 'auth', id: '' }];
    await owner.create('/private', 'for ann', { acls });
    await owner.close();
    await open('#/znodes/private');
    await page.getByText('you may not read /private').waitFor();
    await page.getByRole('button', { name: 'Log in' }).click();
    await page.getByLabel('User').fill('ann');
    await page.getByLabel('Password').fill('secret');
    await page.keyboard.press('Enter');
    await page.getByText('for ann').waitFor();
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByLabel('Data of /private').fill('by ann');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByText('by ann').waitFor();
    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByText('you may not read /private').waitFor();
  });

  test('closes a session', async () => {
    const other = await Client.connect(cluster.clients);
    await other.create('/here', '', { kind: 'ephemeral' });
    const id = other.sessionId;
    await open('#/sessions');
    const row = page.getByRole('row').filter({ hasText: id });
    await row.getByText('127.0.0.1').waitFor();
    await picture(page, 'dashboard-sessions');
    await row.getByRole('button', { name: 'Close' }).click();
    await page.getByRole('button', { name: 'Confirm close' }).click();
    await page.getByText(`Session ${id} is closed.`).waitFor();
    await expect.poll(() => client.exists('/here')).toBeNull();
    await other.close();
  });

  test('draws the load live, also in dark mode', async () => {
    const [first = ''] = cluster.clients.split(',');
    const busy = await Client.connect(first);
    await busy.create('/busy');
    await open('#/load', { colorScheme: 'dark' });
    const ground = await page.evaluate(() => getComputedStyle(document.body).backgroundColor);
    expect(ground).toBe('rgb(16, 20, 27)');
    await page.locator('canvas').nth(5).waitFor();
    const shown = page
      .getByRole('region', { name: /^Reads/ })
      .getByText(/^node 1 [\d,]{3}/)
      .waitFor();
    const work = async (): Promise<void> => {
      const reads = Array.from({ length: 20 }, () => busy.getData('/busy'));
      await Promise.all([...reads, busy.setData('/busy', 'x')]);
    };
    for (let isShown = false; !isShown;) {
      isShown = await Promise.race([shown.then(() => true), work().then(() => false)]);
    }
    await picture(page, 'dashboard-load');
    await busy.close();
  });

  test.each(['cluster', 'failovers', 'load', 'znodes/app', 'sessions', 'operate'])(
    'fits a phone: %s',
    async (tab) => {
      await open(`#/${tab}`, PHONE);
      await page.locator('main .panel').first().waitFor();
      await expectToFit(page);
      await picture(page, tab === 'cluster' ? 'dashboard-phone' : `phone-${tab.slice(0, 6)}`);
    },
  );
});

/** Runs in the page, whose clock starts at navigation. */
function markWhenHealthy(): void {
  const watch = new MutationObserver(() => {
    if (!document.documentElement.textContent.includes('Healthy')) return;
    performance.mark('healthy');
    watch.disconnect();
  });
  watch.observe(document, { subtree: true, childList: true, characterData: true });
}

/** Runs in the page, because a locator soon backs off to polling twice a second. */
function untilAnotherLeads(old: number): Promise<void> {
  const another = new RegExp(`^Node [^${old}] is the leader`);
  return new Promise((resolve) => {
    const check = (): void => {
      if (another.test(document.querySelector('.headline h1')?.textContent ?? '')) resolve();
    };
    const all = { subtree: true, childList: true, characterData: true };
    new MutationObserver(check).observe(document, all);
    check();
  });
}

/** On an overloaded machine the time is logged instead of asserted. */
function expectWithinASecond(ms: number): void {
  if (loadavg()[0]! < 2 * availableParallelism()) return expect(ms).toBeLessThan(1_000);
  console.log(`the machine is busy: ${Math.round(ms)} ms are not judged`);
}

async function manyChildren(client: Client, parent: string, count: number): Promise<void> {
  await client.create(parent);
  for (let from = 0; from < count; from += BATCH_SIZE) {
    const transaction = client.multi();
    for (let at = from; at < from + BATCH_SIZE; at++) {
      transaction.create(`${parent}/n${String(at).padStart(6, '0')}`);
    }
    await transaction.commit();
  }
}
