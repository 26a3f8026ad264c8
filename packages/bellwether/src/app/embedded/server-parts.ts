import type { AssembledNode } from '../../node/assembled-node.ts';
import type { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { AppGroups } from '../groups/app-groups.ts';
import type { AppSettings } from '../options.ts';

/** What the routes and backups of an embedded server work on. */
export interface ServerParts {
  readonly node: AssembledNode<ZookeeperServer>;
  /** Undefined without a `dataDir`. */
  readonly groups: AppGroups | undefined;
  readonly settings: AppSettings;
  /** The voters that the application's declared size asks for. */
  readonly votersDeclared: number | undefined;
}
