import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { findFreePortBlock, titled } from '@bellwether/testbed';
import { joinCluster } from 'bellwether';
import { chromium } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { CHROMIUM, FLAGS, NO_CHROMIUM } from './chromium.ts';

test.skipIf(NO_CHROMIUM)(
  titled("shows an application's data and jobs under a prefix", NO_CHROMIUM),
  async () => {
    const dashboard = { authorize: () => true };
    const port = await findFreePortBlock(2);
    const network = { port, discovery: [`localhost:${port}`] };
    const app = await joinCluster({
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
