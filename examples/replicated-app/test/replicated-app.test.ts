import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { findFreePortBlock, findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';

const MAIN = fileURLToPath(new URL('../dist/main.js', import.meta.url));
const SLOW = { timeout: 40_000, interval: 100 };

async function startReplica(discovery: string) {
  const [port] = await findFreePorts(1);
  const env = {
    PORT: String(port),
    BELLWETHER_DISCOVERY: discovery,
    BELLWETHER_EXPECTED_REPLICAS: '1',
  };
  const child = spawn(process.execPath, [MAIN], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  let log = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (log += text));
  const url = `http://127.0.0.1:${port}`;
  await vi.waitFor(async () => expect((await fetch(`${url}/ops/ready`)).status).toBe(200), SLOW);
  const send = async (method: string, path: string, body?: unknown): Promise<unknown> => {
    const json = { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    return (await fetch(url + path, { method, ...(body !== undefined && json) })).json();
  };
  return { child, send, log: () => log };
}

it('keeps its flags, numbers and mailer through a deploy', { timeout: 90_000 }, async () => {
  const first = await findFreePortBlock(4);
  const discovery = `127.0.0.1:${first},127.0.0.1:${first + 2}`;
  const old = await startReplica(discovery);
  await old.send('PUT', '/flags/beta', true);
  expect(await old.send('POST', '/invoices/a')).toEqual({ number: 1 });

  const next = await startReplica(discovery);
  old.child.kill('SIGTERM');
  expect(await once(old.child, 'exit')).toEqual([0, null]);
  expect(await next.send('POST', '/invoices/b')).toEqual({ number: 2 });
  expect(await next.send('GET', '/')).toMatchObject({
    flags: { beta: true },
    replicas: { length: 1 },
  });
  await vi.waitFor(() => expect(next.log()).toContain('"invoice":"b","msg":"mail sent"'), SLOW);
  expect(old.log() + next.log()).not.toMatch(/"level":50/);
});
