import type { CallOptions } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import type { AppGroupHost } from '@bellwether/cluster/internal';

/** A backend's access to the application's databases and state machines. */
export interface GroupHost extends AppGroupHost {
  /** @returns whether the group existed */
  remove(name: string, options: CallOptions): Promise<boolean>;
}

const NO_DISK =
  'a database or a group needs a disk: set `dataDir` of joinCluster, or BELLWETHER_DATA_DIR';
const NO_NODE =
  'a database or a group needs a cluster inside the replicas, but this application uses ' +
  '`servers`: give it its own `dataDir` and `discovery`, without `app`';

/** For a backend that cannot have groups. */
export function refusingHost({ hasServers }: { readonly hasServers?: boolean }): GroupHost {
  const refuse = (): Promise<never> =>
    Promise.reject(new ClusterError('BAD_OPTIONS', hasServers === true ? NO_NODE : NO_DISK));
  return { attach: refuse, remove: refuse };
}
