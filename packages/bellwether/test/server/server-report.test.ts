import type { Leadership, NodeStatus } from '@bellwether/cluster';
import type { Membership, ProgressStatus } from '@bellwether/raft';
import { afterEach, describe, expect, it } from 'vitest';
import type { MemberConfig } from '../../src/node/node-config.ts';
import { modeOf } from '../../src/node/reports/node-report.ts';
import { type ServerReport, serverReportOf } from '../../src/zookeeper/reports/server-report.ts';
import { TestServer } from './support/test-server.ts';

const THREE: Membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [4] };

function progress(nodeId: number, change: Partial<ProgressStatus> = {}): ProgressStatus {
  const seen = { match: 1, next: 2, state: 'replicate', recentlyActive: true } as const;
  return { nodeId, ...seen, isLearner: false, ...change };
}

describe('the report', () => {
  let server: TestServer | undefined;
  afterEach(() => server?.stop());

  async function reportFor(
    leadership: Leadership,
    raft: Partial<NodeStatus['raft']> = {},
    roleOfFourth: MemberConfig['role'] = 'learner',
  ): Promise<ServerReport> {
    server = await TestServer.start();
    const before = server.consensus.status;
    const status: NodeStatus = {
      ...before,
      leadership,
      raft: { ...before.raft, membership: THREE, ...raft },
    };
    const members = [{ id: 4, host: 'zk4', port: 2888, clientPort: 2181, role: roleOfFourth }];
    const mode = modeOf(status, members);
    const node = { ...server.replica.report(), status, members, mode, leaderUptimeMs: 7 };
    const { coordinator, stats } = server.server;
    return serverReportOf(node, { coordinator, stats, localSessions: 0, pendingSyncs: 5 });
  }

  it('counts followers, synced followers and observers separately', async () => {
    const leadership = { role: 'leader', term: 1, leaderId: 1, isServing: true } as const;
    const report = await reportFor(leadership, {
      progress: [
        progress(1),
        progress(2),
        progress(3, { recentlyActive: false }),
        progress(4, { isLearner: true }),
      ],
    });
    expect(report.mode).toBe('leader');
    expect(report.quorumSize).toBe(3);
    expect(report.learners).toMatchObject({
      learners: 2,
      followers: 1,
      syncedFollowers: 1,
      syncedObservers: 1,
      pendingSyncs: 5,
      leaderUptimeMs: 7,
    });
  });

  it('distinguishes a follower from an observer', async () => {
    const leadership = { role: 'follower', term: 1, leaderId: 2, isServing: true } as const;
    expect(await reportFor(leadership)).toMatchObject({ mode: 'follower', learners: undefined });
    await server?.stop();
    expect((await reportFor(leadership, { id: 4 })).mode).toBe('observer');
  });

  it('calls a participant that has yet to get its vote a follower', async () => {
    const leadership = { role: 'follower', term: 1, leaderId: 2, isServing: true } as const;
    expect((await reportFor(leadership, { id: 4 }, 'voter')).mode).toBe('follower');
  });

  it('counts that participant neither as an observer nor towards the quorum', async () => {
    const leadership = { role: 'leader', term: 1, leaderId: 1, isServing: true } as const;
    const raft = { progress: [progress(1), progress(2), progress(4, { isLearner: true })] };
    expect((await reportFor(leadership, raft, 'voter')).learners).toMatchObject({
      syncedFollowers: 1,
      syncedNonVotingFollowers: 1,
      syncedObservers: 0,
    });
  });

  it('has no mode until the entries of earlier terms are applied', async () => {
    const leadership = { role: 'leader', term: 1, leaderId: 1, isServing: false } as const;
    expect((await reportFor(leadership)).mode).toBeUndefined();
  });
});
