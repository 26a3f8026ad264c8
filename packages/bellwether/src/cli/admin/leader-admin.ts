import { UserError } from '../../common/user-error.ts';
import { type AdminEndpoint, reportedEndpoint } from '../../remote/admin/admin-endpoint.ts';
import {
  type ClusterHealth,
  healthIn,
  whyDown,
} from '../../remote/cluster-check/cluster-health.ts';
import { leaderAmong, observe } from '../../remote/cluster-check/observation.ts';
import type { AdminOptions } from './admin-options.ts';

/** The leader's admin server, and the health of its cluster. */
export interface LeaderAdmin {
  readonly health: ClusterHealth;
  readonly endpoint: AdminEndpoint;
}

/** @throws UserError when there is no leader, or its admin server is unreachable */
export async function findLeaderAdmin(options: AdminOptions): Promise<LeaderAdmin> {
  const observation = await observe(options.server, options.timeout);
  const health = await healthIn(observation);
  if (health.status === 'down') throw new UserError(whyDown(health));
  const leader = leaderAmong(observation.answers);
  if (leader === undefined) {
    const who = health.leader?.node;
    throw new UserError(
      `${who === null || who === undefined ? 'the leader' : `node ${who} leads, and`} can't be asked from here: ` +
        'name all servers with --server',
    );
  }
  if (leader.view === undefined) {
    throw new UserError(
      'the leader does not say where its admin server is (Apache ZooKeeper has none that can do this): ' +
        'name it with --admin',
    );
  }
  const { admin, node } = leader.view;
  if (admin === null) {
    throw new UserError(
      `node ${node} leads and has no admin server: give it one (admin: { port: 8080 }), ` +
        'or stop the node with SIGTERM, which hands over too',
    );
  }
  const endpoint = await reportedEndpoint(admin, leader.server, options);
  if (endpoint !== undefined) return { health, endpoint };
  throw new UserError(
    `node ${node} leads, and its admin server is for its own machine only: run this on ` +
      `${leader.server.host}, or see admin.address and admin.changes in docs/reference/configuration.md`,
  );
}
