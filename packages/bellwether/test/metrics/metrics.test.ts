import { expect, it, onTestFinished } from 'vitest';
import { METRICS_DEFAULT } from '../../src/config/defaults.ts';
import { TestServer } from '../server/support/test-server.ts';

async function scrape(prefix = ''): Promise<string> {
  const server = await TestServer.start();
  onTestFinished(() => server.stop());
  const client = await server.client();
  await client.create('/a', 'x');
  await client.getData('/a');
  const config = { ...METRICS_DEFAULT, address: '127.0.0.1', port: 0, prefix };
  const metrics = server.metrics(config);
  const { port } = await metrics.listen();
  onTestFinished(() => metrics.close());
  const response = await fetch(`http://127.0.0.1:${port}/metrics`);
  expect(response.headers.get('content-type')).toContain('version=0.0.4');
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(404);
  return response.text();
}

it("exports ZooKeeper's metrics with their names and types, and its own", async () => {
  const text = await scrape();
  expect(text).toMatch(/# TYPE znode_count gauge\nznode_count [1-9]/);
  expect(text).toContain('# TYPE packets_received gauge\n');
  expect(text).toContain('# TYPE connection_request_count counter\nconnection_request_count 1\n');
  expect(text).toMatch(/# TYPE readlatency summary\nreadlatency\{quantile="0.5"\} \d/);
  expect(text).toMatch(/\nupdatelatency_count 1\nupdatelatency_sum \d/);
  expect(text).toContain('jvm_memory_bytes_used{area="heap"} ');
  // Dashboards identify the leader by it.
  expect(text).not.toContain('leader_uptime');
});

it('every line is valid for Prometheus, and no name is duplicated', async () => {
  const lines = (await scrape('zk_')).trimEnd().split('\n');
  const value = /^[a-z_]\w*(\{\w+="[^"]*"(,\w+="[^"]*")*\})? (-?[\d.]+(e[+-]?\d+)?|NaN|\+Inf)$/;
  expect(lines.filter((line) => !line.startsWith('#') && !value.test(line))).toEqual([]);
  const names = lines.flatMap((line) => /^# TYPE (\w+)/.exec(line)?.[1] ?? []);
  expect(names.length).toBeGreaterThan(75);
  expect(new Set(names).size).toBe(names.length);
  expect(names).toContain('zk_znode_count');
});
