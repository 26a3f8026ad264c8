import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findFreePorts, killNode, stopUnderTraffic } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';

const MAIN = fileURLToPath(new URL('../dist/main.js', import.meta.url));

it('answers all its requests at SIGTERM, and ends', { timeout: 60_000 }, async () => {
  const [port] = await findFreePorts(1);
  const dataDir = mkdtempSync(join(tmpdir(), 'shop-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const env = { PORT: `${port}`, BELLWETHER_DATA_DIR: dataDir };
  const shop = spawn(process.execPath, [MAIN], { env, stdio: 'ignore' });
  onTestFinished(() => killNode(shop));
  const url = `http://127.0.0.1:${port}`;
  await expect
    .poll(async () => (await fetch(`${url}/ops/ready`)).ok, { timeout: 40_000 })
    .toBe(true);
  const stop = () => (shop.kill('SIGTERM'), once(shop, 'exit'));
  const order = JSON.stringify({ id: 'a', show: 1, name: 'Anna', seats: 1 });
  expect(await stopUnderTraffic(`${url}/bookings`, stop, order)).toEqual([200]);
  expect(shop.exitCode).toBe(0);
});
