import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findFreePortBlock, findFreePorts, ServerProcess } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';

const MAIN = fileURLToPath(new URL('../dist/main.js', import.meta.url));
const SLOW = { timeout: 40_000, interval: 50 };

async function startReplica(discovery: string, dataDir: string) {
  const [port] = await findFreePorts(1);
  const child = new ServerProcess([process.execPath, MAIN], {
    PORT: String(port),
    DATA_DIR: dataDir,
    DISCOVERY: discovery,
    SECRET: 'the secret of this test',
  });
  onTestFinished(() => child.end('SIGKILL'));
  await child.waitForOutput(/Server listening/);
  const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);
  await expect.poll(async () => (await get('/ready')).status, SLOW).toBe(200);
  async function book(id: string, seats: number | string, name = 'Anna'): Promise<number> {
    const body = new URLSearchParams({ id, show: '2', name, seats: String(seats) });
    const url = `http://127.0.0.1:${port}/bookings`;
    return (await fetch(url, { method: 'POST', body, redirect: 'manual' })).status;
  }
  return { child, get, book, page: async () => (await get('/')).text() };
}

it('sells each seat once while every replica is killed in turn', { timeout: 120_000 }, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-tickets-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const first = await findFreePortBlock(6);
  const discovery = [0, 2, 4].map((offset) => `127.0.0.1:${first + offset}`).join(',');
  const start = (at: number) => startReplica(discovery, join(directory, String(at)));
  const replicas = await Promise.all([0, 1, 2].map(start));

  const changes = (await replicas[1]!.get('/changes')).body!.getReader();
  expect(await replicas[0]!.book('first', 2, '<b>Anna</b>')).toBe(303);
  expect(Buffer.from((await changes.read()).value).toString()).toContain('"bookings"');
  await changes.cancel();
  expect(await (await replicas[1]!.get('/lists')).text()).toContain('&#60;b&#62;Anna');
  expect(await replicas[0]!.book('bad', 'many')).toBe(400);
  expect(await replicas[0]!.book('bad', 1, 'a\0b')).toBe(400);

  for (const lost of [0, 1, 2]) {
    await replicas[lost]!.child.end('SIGKILL');
    const survivors = replicas.filter((_, at) => at !== lost);
    const repeated = await Promise.all(survivors.map(({ book }) => book(`order ${lost}`, 5)));
    expect(repeated).toEqual([303, 303]);
    replicas[lost] = await start(lost);
    expect(await replicas[lost].page()).toContain(`The Tempest: ${13 - 5 * lost} free`);
  }

  const race = await Promise.all(replicas.map(({ book }, at) => book(`last ${at}`, 3)));
  expect(race.sort((a, b) => a - b)).toEqual([303, 409, 409]);
  await replicas[0]!.get('/changes');
  await replicas[0]!.child.end('SIGTERM');
  expect(replicas[0]!.child.exitCode).toBe(0);
  expect(await replicas[1]!.page()).toContain('The Tempest: 0 free');
});
