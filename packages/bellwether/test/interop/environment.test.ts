import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PRODUCTION, titled, TRAIT_NAMES, whyNot } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { GROUP } from './cluster-config.ts';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';
import { Writers } from './writers.ts';

const isInstalled = process.env['npm_lifecycle_event'] === 'proof';
const missing = isInstalled
  ? TRAIT_NAMES.map(whyNot).find(Boolean)
  : 'only npm run proof installs the package';

it.skipIf(missing !== undefined || SERVER !== 'bellwether')(
  titled('a cluster in the whole production-like environment restarts from its snapshots', missing),
  { timeout: 120_000 },
  () =>
    withCluster(async (cluster) => {
      expect(cluster.deployment.environment).toEqual(PRODUCTION);
      const writers = await Writers.start(cluster);
      for (const { dataDirectory } of cluster.nodes) {
        await expect
          .poll(() => readdirSync(dataDirectory).join())
          .toMatch(/snapshot-\w+\.state(,|$)/);
      }
      await writers.waitUntilEachWrites();
      await cluster.killAll();
      await cluster.startAll();
      await writers.waitUntilEachWrites();
      await writers.stop();
      await writers.expectNothingLost();

      for (const { pid, configFile, dataDirectory, output } of cluster.nodes) {
        expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toMatch(/^Uid:\s+[1-9]/m);
        const volume = dirname(dataDirectory);
        expect(statSync(volume).dev).not.toBe(statSync(dirname(volume)).dev);
        expect(statSync(join(volume, 'lost+found')).uid).toBe(0);
        expect(readFileSync(configFile, 'utf8')).toContain('server.1=node-1.bellwether.test:');
        expect(output).toContain('TLS between nodes: call=tls accept=tls');
      }
      const groups = async () =>
        (await outcomeOf('groups', 'list', '--server', cluster.connectString)).out;
      await expect.poll(groups).toMatch(new RegExp(`${GROUP} +serving`));
    }),
);
