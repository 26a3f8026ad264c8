import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { withCluster } from './cluster-fixture.ts';
import { AGENTS, agents, titleOf } from './requirements.ts';

interface Reading {
  readonly values: Readonly<Record<string, unknown>>;
  readonly complaints: readonly string[];
}

/** What each agent reads from a server. */
type Readings = Readonly<Record<'telegraf' | 'opentelemetry', Reading>>;

async function readingsOf(servers: readonly string[]): Promise<readonly Readings[]> {
  const { stdout } = await promisify(execFile)(AGENTS, servers);
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Readings);
}

describe.skipIf(agents.missing !== undefined)(titleOf(agents), () => {
  it('read a leader and a follower, and complain of nothing', { timeout: 60_000 }, () =>
    withCluster(async (cluster) => {
      const leader = await cluster.waitForLeader();
      const [follower] = await cluster.followers();
      const [ofLeader, ofFollower] = await readingsOf([leader.address, follower!.address]);
      for (const readings of [ofLeader!, ofFollower!]) {
        expect(Object.values(readings).flatMap(({ complaints }) => complaints)).toEqual([]);
        expect(readings.telegraf.values).toMatchObject({
          znode_count: expect.any(Number),
          stale_requests: 0,
        });
      }
      expect(ofLeader!.telegraf.values).toMatchObject({ state: 'leader', synced_followers: 2 });
      expect(ofFollower!.telegraf.values).toMatchObject({ state: 'follower' });
      expect(ofLeader!.opentelemetry.values).toMatchObject({
        'server.state': 'leader',
        'zookeeper.follower.count': 'Sum',
        'zookeeper.ruok': 'Gauge',
      });
      expect(ofFollower!.opentelemetry.values).toMatchObject({ 'server.state': 'follower' });
    }),
  );
});
