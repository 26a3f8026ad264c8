import { UserError } from '../../common/user-error.ts';
import { type AdminEndpoint, reportedEndpoint } from '../../remote/admin/admin-endpoint.ts';
import {
  type ClusterHealth,
  healthIn,
  describeOutage,
} from '../../remote/cluster-check/cluster-health.ts';
import { leaderAmong, observe } from '../../remote/cluster-check/observation.ts';
import type { ServerAnswer } from '../../remote/server-answer.ts';
import type { AdminOptions } from './admin-options.ts';

/** The leader's admin server, and the health of its cluster. */
export interface LeaderAdmin {
  readonly health: ClusterHealth;
  readonly endpoint: AdminEndpoint;
}

/** @throws UserError when there is no leader, or its admin server is unreachable */
export async function findLeaderAdmin(options: AdminOptions): Promise<LeaderAdmin> {
  const hasLeader = (answers: readonly ServerAnswer[]) => leaderAmong(answers) !== undefined;
  const observation = await observe(options.server, options.timeout, hasLeader);
  const health = await healthIn(observation);
  if (health.leader === null) throw new UserError(describeOutage(health));
  const leader = leaderAmong(observation.answers);
  if (leader === undefined) {
    const who = health.leader.node;
    throw new UserError(
      `${who === null ? 'the leader' : `the leader, node ${who},`} is unreachable from here: ` +
        'list all servers in --server',
    );
  }
  if (leader.view === undefined) {
    throw new UserError(
      'the leader does not report its admin address (Apache ZooKeeper does not support this command): ' +
        'specify it with --admin',
    );
  }
  const { admin, node } = leader.view;
  if (admin === null) {
    throw new UserError(
      `the leader, node ${node}, has no admin server: configure one (admin: { port: 8080 }), ` +
        'or stop the node with SIGTERM, which also transfers leadership',
    );
  }
  const endpoint = await reportedEndpoint(admin, leader.server, options);
  if (endpoint !== undefined) return { health, endpoint };
  throw new UserError(
    `the admin server of the leader, node ${node}, accepts only local connections: run this on ` +
      `${leader.server.host}, or see admin.address and admin.changes in docs/reference/configuration.md`,
  );
}
