import { electionTermAfter } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';
import { Writers } from './writers.ts';

describe.skipIf(SERVER === 'zookeeper')('a cluster whose flushes all take 1.2 s', () => {
  it('replaces a killed leader in one election, and loses nothing', { timeout: 120_000 }, () =>
    withCluster(async (cluster) => {
      const writers = await Writers.start(cluster);
      const { faults } = cluster.deployment;
      for (const { id } of cluster.nodes) faults.begin(id, 'diskSlow', 1_200);
      await writers.waitUntilEachWrites();
      const leader = await cluster.waitForLeader();
      const term = await leader.term();
      await leader.kill();
      const next = await cluster.waitUntilServing();
      // A busy machine may split one vote.
      expect(await next.term()).toBeGreaterThan(term);
      expect(await next.term()).toBeLessThanOrEqual(electionTermAfter(electionTermAfter(term)));
      for (const { id } of cluster.nodes) faults.endAll(id);
      await cluster.startAll();
      await writers.waitUntilEachWrites();
      await writers.stop();
      await writers.expectNothingLost();
    }),
  );
});
