import { once } from 'node:events';
import { connect } from 'node:net';
import { BUILT_COMMAND, Ensemble, findFreePorts, runToEnd, titled } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { TestClient } from '../server/support/test-client.ts';

const LIMIT = 256;
const missing = process.platform === 'linux' ? undefined : 'the limit is known only on Linux';

it.skipIf(missing !== undefined)(
  titled('keeps descriptors for the log, probes and health while every port is flooded', missing),
  async () => {
    const ports = await findFreePorts(3);
    const [health, admin, metrics] = ports;
    const ensemble = await Ensemble.start({
      count: 2,
      config: (own, all) => {
        if (own.id === 1) ports.push(own.clientPort, own.peerPort);
        const http = [
          `bellwether.healthPort=${health}`,
          `admin.serverPort=${admin}`,
          `metricsProvider.httpPort=${metrics}`,
          'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
        ];
        return [
          `dataDir=${own.dataDirectory}`,
          'maxClientCnxns=0',
          'bellwether.retention.segmentBytes=65536',
          ...all.map(
            (it) =>
              `server.${it.id}=127.0.0.1:${it.peerPort}:${it.electionPort};127.0.0.1:${it.clientPort}`,
          ),
          ...(own.id === 1 ? http : []),
        ];
      },
      command: (file) => [
        'sh',
        '-c',
        `ulimit -n ${LIMIT} && exec "$@"`,
        'sh',
        process.execPath,
        BUILT_COMMAND,
        'serve',
        file,
      ],
    });
    onTestFinished(() => ensemble.stop());
    const node = ensemble.servers[0]!;
    const open = (): Promise<TestClient> => TestClient.open(node.port, { timeoutMs: 60_000 });
    const client = await open();
    await Promise.allSettled(Array.from({ length: LIMIT }, open));
    await expect(open()).rejects.toThrow(/closed/);
    const idle = ports.flatMap((port) =>
      Array.from({ length: LIMIT }, () => connect(port, '127.0.0.1').on('error', () => undefined)),
    );
    onTestFinished(() => idle.forEach((socket) => socket.destroy()));
    await Promise.allSettled(idle.map((socket) => once(socket, 'connect')));

    for (let i = 0; i < 5; i++)
      expect((await client.create(`/${i}`, 'x'.repeat(60_000))).error).toBe(0);
    expect((await fetch(`http://127.0.0.1:${health}/live`)).status).toBe(200);
    const scrape = await (await fetch(`http://127.0.0.1:${metrics}/metrics`)).text();
    expect(scrape).toMatch(/bellwether_quota_refusals_total\{resource="descriptors",?\} [1-9]/);
    expect(scrape).toMatch(/bellwether_memory_bytes\{process="consensus",?\} [1-9]/);
    const { output } = await runToEnd([
      process.execPath,
      BUILT_COMMAND,
      'health',
      '--server',
      node.address,
    ]);
    expect(output).toMatch(/node 1 uses .* of the file descriptors for clients.*ulimit/s);
    expect(node.output).toMatch(/descriptors=256.*event=limitReached/s);
    expect(node.output).not.toContain('EMFILE');
  },
  60_000,
);
