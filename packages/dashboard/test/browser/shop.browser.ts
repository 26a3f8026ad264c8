import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findFreePortBlock, findFreePorts, ServerProcess, titled } from '@bellwether/testbed';
import type { Locator } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { NO_CHROMIUM } from './chromium.ts';
import { Viewer } from './viewer.ts';

const LOCAL = fileURLToPath(new URL('../../../../examples/shop/dist/local.js', import.meta.url));
const SLOW = { timeout: 60_000, interval: 50 };
const LOCAL_PORTS = 64;

async function startShop() {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-shop-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const [port] = await findFreePorts(1);
  const shop = new ServerProcess([process.execPath, LOCAL], {
    PORT: String(port),
    BELLWETHER_PORT: String(await findFreePortBlock(LOCAL_PORTS)),
    BELLWETHER_DATA_DIR: directory,
  });
  onTestFinished(() => shop.end('SIGKILL'));
  await shop.waitForOutput(/The shop:/);
  const pids = (): number[] =>
    Array.from(shop.output.matchAll(/replica (\d+) is serving/g), ([, pid]) => Number(pid));
  return { shop, pids, url: `http://127.0.0.1:${port}/` };
}

it(
  titled("the example shop's page keeps working while each replica is killed", NO_CHROMIUM),
  { skip: NO_CHROMIUM !== undefined, timeout: 180_000 },
  async () => {
    const { shop, pids, url } = await startShop();
    const viewer = await Viewer.launch();
    onTestFinished(() => viewer.close());
    const [buyer, onlooker] = [await viewer.newPage(), await viewer.newPage()];
    // On a busy machine, a replica listens before its database is open.
    for (const page of [buyer, onlooker]) {
      await expect.poll(async () => (await page.goto(url))?.status(), SLOW).toBe(200);
    }
    const replicas = onlooker.getByRole('list').last();

    for (const [at, pid] of pids().entries()) {
      const name = `<i>Guest ${at}</i>`;
      await buyer.getByLabel('Name').fill(name);
      await replicas.getByText(`pid ${pid}`).waitFor();
      process.kill(pid, 'SIGKILL');
      await buyer.getByRole('button', { name: 'Book' }).click();
      await buyer.getByRole('button', { name: 'Pay' }).click();
      await onlooker.getByText(`${name}: 1 for Hamlet paid ticket sent by`).waitFor();
      await onlooker.getByText(`Hamlet: ${99 - at} free`).waitFor();
      await replicas.getByText(`pid ${pid}`).waitFor({ state: 'detached' });
      await expect.poll(pids, SLOW).toHaveLength(4 + at);
    }

    await buyer.getByRole('link', { name: 'Dashboard' }).click();
    const nameIn = async (text: Locator) => /pid \d+/.exec(await text.innerText())![0];
    const marked = replicas.getByRole('listitem').filter({ hasText: 'leader' });
    const headline = buyer.getByRole('heading', { name: /pid \d+ is the leader/ });
    await expect
      .poll(async () => (await nameIn(marked)) === (await nameIn(headline)), SLOW)
      .toBe(true);

    await shop.end('SIGTERM');
    expect(shop.exitCode).toBe(0);
    await viewer.closePages();
  },
);
