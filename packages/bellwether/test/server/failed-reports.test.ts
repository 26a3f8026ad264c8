import { askFourLetterWord } from '@bellwether/testbed';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { METRICS_DEFAULT } from '../../src/config/defaults.ts';
import { NodeCondition } from '../../src/node/probes/node-condition.ts';
import { probeListener } from '../../src/node/probes/probe-routes.ts';
import { TestServer } from './support/test-server.ts';

const PLACE = { address: '127.0.0.1', port: 0 };
const FAILED = "the report failed: see the node's log\n";

let node: TestServer;

beforeEach(async () => void (node = await TestServer.start()));

afterEach(async () => {
  vi.restoreAllMocks();
  await node.stop();
});

function fail(): never {
  throw new Error('injected failure');
}

/** Starts an HTTP listener of the node, and returns the URL of a report on it. */
const LISTENERS: Readonly<Record<string, () => Promise<string>>> = {
  async metrics() {
    const config = { ...METRICS_DEFAULT, ...PLACE };
    const metrics = node.metrics(config);
    onTestFinished(() => metrics.close());
    return `http://127.0.0.1:${(await metrics.listen()).port}/metrics`;
  },
  async admin() {
    const config = { ...PLACE, commandPath: '/commands', changes: 'local' } as const;
    const admin = node.admin(config);
    onTestFinished(() => admin.close());
    return `http://127.0.0.1:${(await admin.listen()).port}/commands/monitor`;
  },
  async health() {
    const condition = new NodeCondition();
    condition.observe(node.replica);
    condition.onStarted();
    onTestFinished(() => condition.onStopping());
    const health = probeListener(PLACE, { nodeId: 1, members: [] }, condition, node.log);
    onTestFinished(() => health.close());
    return `http://127.0.0.1:${(await health.listen()).port}/heartbeat`;
  },
};

it.each(Object.keys(LISTENERS))('the %s port answers 500 while its report fails', async (name) => {
  const url = await LISTENERS[name]!();
  const status = vi.spyOn(node.replica, 'report').mockImplementation(fail);
  const response = await fetch(url);
  expect([response.status, await response.text()]).toEqual([500, FAILED]);
  expect(node.lines.join('')).toMatch(/a report failed.*injected failure/s);

  status.mockRestore();
  expect((await fetch(url)).status).toBe(200);
});

it('a four-letter word says that its report failed', async () => {
  vi.spyOn(node.server.inspection, 'report').mockImplementationOnce(fail);
  expect(await askFourLetterWord(`127.0.0.1:${node.port}`, 'mntr')).toBe(FAILED);
  expect(await askFourLetterWord(`127.0.0.1:${node.port}`, 'mntr')).toContain('zk_znode_count');
});

it('a scrape omits only the resident memory when the system cannot report it', async () => {
  const url = await LISTENERS['metrics']!();
  vi.spyOn(process.memoryUsage, 'rss').mockImplementation(fail);
  const text = await (await fetch(url)).text();
  expect(text).toContain('\nbellwether_memory_max_bytes{');
  expect(text).not.toContain('\nbellwether_memory_bytes{');
});

it('envi works after the working directory was removed', async () => {
  vi.spyOn(process, 'cwd').mockImplementation(fail);
  expect(await askFourLetterWord(`127.0.0.1:${node.port}`, 'envi')).toContain('user.dir=<NA>\n');
});
