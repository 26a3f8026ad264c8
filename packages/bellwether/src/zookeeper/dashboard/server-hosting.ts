import { fileURLToPath } from 'node:url';
import { coversMembers, observe } from '../../remote/cluster-check/observation.ts';
import type { NodeGroups } from '../../node/groups/node-groups.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import type { Hosting } from './dashboard.ts';

/** The output of `npm run build`, which is part of the package. */
const PAGES_DIRECTORY = fileURLToPath(new URL('../../../pages/', import.meta.url));

/** The dashboard on a server's admin port, which asks the other nodes at their client ports. */
export function serverHosting(groups?: NodeGroups<ZookeeperServer>): Hosting {
  return {
    groups,
    pagesDirectory: PAGES_DIRECTORY,
    observe: async ({ clientAddress }, timeoutMs) => {
      // The copy reads the TLS keys once.
      return clientAddress && (await observe([{ ...clientAddress }], timeoutMs, coversMembers));
    },
  };
}
