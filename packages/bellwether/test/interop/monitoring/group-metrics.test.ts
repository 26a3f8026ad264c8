import { findFreePortBlock, findFreePorts } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { outcomeOf } from '../../support/outcome.ts';
import { GROUP } from '../cluster-config.ts';
import { withCluster } from '../cluster-fixture.ts';
import { SERVER } from '../server-command.ts';

const PATIENTLY = { timeout: 30_000 };
const PROVIDER = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
const SOLO = '{group="solo"}';
const BESIDE = `{group="${GROUP}"}`;
const OTHERS = '{group="(others)"}';

it.skipIf(SERVER === 'zookeeper')(
  'the metrics follow groups through the failure and the restart of a node',
  { timeout: 120_000 },
  async () => {
    const ports = await findFreePorts(3);
    const configOf = (id: number): readonly string[] => [
      `metricsProvider.className=${PROVIDER}`,
      'metricsProvider.httpHost=127.0.0.1',
      `metricsProvider.httpPort=${ports[id - 1]}`,
      'metricsProvider.groupsMax=1',
    ];
    /** By series, without the prefix `bellwether_`. */
    const scrape = async (id: number): Promise<Record<string, number>> => {
      const text = await (await fetch(`http://127.0.0.1:${ports[id - 1]}/metrics`)).text();
      const samples = [...text.matchAll(/^(?:bellwether_)?(\w\S*) (\S+)$/gm)];
      return Object.fromEntries(samples.map(([, series, value]) => [series, Number(value)]));
    };
    const until = (id: number, wanted: Record<string, number>): Promise<void> =>
      expect.poll(() => scrape(id), PATIENTLY).toMatchObject(wanted);

    await withCluster(
      async (cluster) => {
        const [first, , last] = cluster.nodes;
        const span = last!.clientPort - first!.clientPort;
        const port = await findFreePortBlock(span + 1);
        const add = ['groups', 'add', 'solo', '--nodes=3', `--port=${port}`];
        expect(await outcomeOf(...add, `--server=${first!.address}`)).toMatchObject({ code: 0 });
        await until(3, { [`group_is_serving${SOLO}`]: 1, 'groups{state="healthy"}': 2 });
        const before = await scrape(3);
        const solo = `--server=${last!.address.replace(/\d+$/, `${port + span}`)}`;
        expect(await outcomeOf('create', '/a', 'x', solo)).toMatchObject({ code: 0 });
        const znodes = before[`group_znodes${OTHERS}`]! + 1;
        await until(3, {
          [`group_znodes${OTHERS}`]: znodes,
          [`group_znodes${BESIDE}`]: before[`group_znodes${BESIDE}`]!,
          znode_count: before['znode_count']!,
        });
        const series = Object.keys(await scrape(3));
        expect(series.filter((name) => name.includes(`"${GROUP}"`))).toHaveLength(32);
        expect(series.filter((name) => name.includes('"solo"'))).toHaveLength(4);

        await last!.kill();
        for (const id of [1, 2]) {
          await until(id, {
            [`group_is_down${SOLO}`]: 1,
            [`group_is_down${BESIDE}`]: 0,
            [`group_is_degraded${BESIDE}`]: 1,
            [`group_failures_tolerated${BESIDE}`]: 0,
          });
        }
        await cluster.startAll();
        await until(1, { 'groups{state="down"}': 0, [`group_failures_tolerated${BESIDE}`]: 1 });
        await until(3, { 'groups{state="healthy"}': 2, [`group_znodes${OTHERS}`]: znodes });
      },
      { configOf },
    );
  },
);
