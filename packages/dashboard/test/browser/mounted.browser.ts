import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { findFreePortBlock, titled } from '@bellwether/testbed';
import { joinCluster } from 'bellwether';
import { chromium } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { CHROMIUM, FLAGS, NO_CHROMIUM } from './chromium.ts';
import { picture } from './pictures.ts';
import { expectToFit, PHONE, Viewer } from './viewer.ts';

test.skipIf(NO_CHROMIUM)(
  titled("shows an application's data and jobs under a prefix", NO_CHROMIUM),
  async () => {
    const dashboard = { authorize: () => true };
    const port = await findFreePortBlock(2);
    const network = { port, discovery: [`localhost:${port}`] };
    const app = await joinCluster({
      dataDir: ':memory:',
      name: 'shop',
      ...network,
      dashboard,
      log: false,
      closeOnSignals: false,
    });
    onTestFinished(() => app.close());
    app.cron('report', '0 3 * * *', () => undefined);
    await app.map('flags').set('beta', true);
    const server = createServer(app.handler).listen(0, '127.0.0.1');
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}/ops/dashboard`;

    const browser = await chromium.launch({ executablePath: CHROMIUM!, args: FLAGS });
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(15_000);
    const problems: string[] = [];
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('response', (response) => {
      const isFine = response.status() < 400 && response.url().startsWith(base);
      if (!isFine) problems.push(`${response.status()} ${response.url()}`);
    });

    await page.goto(base);
    await page.getByRole('heading', { name: /is the leader/ }).waitFor();
    app.queue('mail');
    await page.getByText('queues are only in memory').waitFor();
    await page.getByRole('link', { name: 'Internals' }).click();
    await page.getByRole('link', { name: 'Znodes' }).click();
    await page.getByRole('searchbox').fill('flags');
    await page
      .getByRole('link', { name: /^\/apps\/shop\/.*flags/ })
      .first()
      .waitFor();
    await page.getByRole('link', { name: 'Jobs' }).click();
    await page.getByRole('row', { name: /^report shop .* 0 3 \* \* \*/ }).waitFor();
    await page.getByRole('link', { name: 'Load' }).click();
    await page.getByRole('region', { name: 'Writes' }).waitFor();
    expect(problems).toEqual([]);
  },
);

test.skipIf(NO_CHROMIUM).for([3, 5, 7])(
  titled('fits the connectivity of %i pods into 1,280 pixels', NO_CHROMIUM),
  async (replicas) => {
    const first = await findFreePortBlock(2 * replicas);
    const ports = Array.from({ length: replicas }, (_, at) => first + 2 * at);
    const join = async (port: number, at: number) => {
      const app = await joinCluster({
        dataDir: ':memory:',
        name: 'shop',
        replicaName: `ticket-shop-7d9f8c6b5d-x2k4${at}`,
        port,
        discovery: ports.map((each) => `127.0.0.1:${each}`),
        dashboard: { authorize: () => true },
        log: false,
        closeOnSignals: false,
      });
      onTestFinished(() => app.close());
      return app;
    };
    const [app] = await Promise.all(ports.map(join));
    const viewer = await Viewer.launch();
    onTestFinished(() => viewer.close());
    const page = await viewer.visit(app!.handler, '', { viewport: { width: 1280, height: 1100 } });
    const box = page.getByRole('group', { name: 'Connectivity' });
    await expect.poll(() => box.getByRole('columnheader', { name: /x2k4/ }).count()).toBe(replicas);
    const overflowing = await box.evaluate((element) =>
      [element, ...element.querySelectorAll('th, td')]
        .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)
        .map(({ textContent }) => textContent),
    );
    expect(overflowing).toEqual([]);
    const showsEnd = await page
      .locator('.map-node bdi')
      .evaluateAll((names) =>
        names.map(
          (name) =>
            name.getBoundingClientRect().right <= name.parentElement!.getBoundingClientRect().right,
        ),
      );
    expect(showsEnd).toEqual(ports.map(() => true));
    await expectToFit(page);
    await picture(page, `app-${replicas}-replicas`);
    await page.setViewportSize(PHONE.viewport);
    await expect.poll(() => expectToFit(page)).toBeUndefined();
    await viewer.closePages();
  },
);
