import { bothWays, type Loss, type Network } from '@bellwether/testbed';
import type { Ensemble } from '../ensemble.ts';
import type { Repair } from './faults.ts';

export type LinkCaseName =
  | 'link-followers'
  | 'link-leader'
  | 'link-from-leader'
  | 'link-to-leader'
  | 'node-cut'
  | 'node-mute'
  | 'node-deaf'
  | 'node-behind';

/** The position of the server in each role. */
export interface Roles {
  readonly leader: number;
  /** The follower affected by the fault. */
  readonly affected: number;
  /** The other follower. */
  readonly healthy: number;
}

/** A fault that leaves the leader with a quorum. */
export interface LinkCase {
  readonly name: LinkCaseName;
  /** The label in result tables. */
  readonly title: string;
  /** Whether clients can still reach the affected follower. */
  readonly isReachable: boolean;
  readonly inject: (network: Network, ensemble: Ensemble, roles: Roles) => Promise<Repair>;
}

export const LINK_CASES: readonly LinkCase[] = [
  lossy('link-followers', 'link between two followers cut', ({ affected, healthy }) =>
    bothWays(affected, healthy),
  ),
  lossy('link-leader', 'link between leader and follower cut', ({ leader, affected }) =>
    bothWays(leader, affected),
  ),
  lossy('link-from-leader', 'the same, only from the leader', ({ leader, affected }) => [
    { from: leader, to: affected },
  ]),
  lossy('link-to-leader', 'the same, only to the leader', ({ leader, affected }) => [
    { from: affected, to: leader },
  ]),
  {
    ...lossy('node-cut', 'follower isolated', ({ affected }) => bothWays(affected, 'everywhere')),
    isReachable: false,
  },
  lossy('node-mute', "follower's outgoing packets dropped", ({ leader, affected, healthy }) => [
    { from: affected, to: leader },
    { from: affected, to: healthy },
  ]),
  lossy('node-deaf', "follower's incoming packets dropped", ({ leader, affected, healthy }) => [
    { from: leader, to: affected },
    { from: healthy, to: affected },
  ]),
  {
    name: 'node-behind',
    title: 'follower killed and restarted',
    isReachable: false,
    inject: (_network, ensemble, { affected }) => {
      ensemble.signal(affected, 'SIGKILL');
      return Promise.resolve(() => ensemble.restart(affected));
    },
  },
];

function lossy(
  name: LinkCaseName,
  title: string,
  losses: (ids: Roles) => readonly Loss[],
): LinkCase {
  return {
    name,
    title,
    isReachable: true,
    inject: (network, ensemble, { leader, affected, healthy }) => {
      const ids = [leader, affected, healthy].map((position) => ensemble.idOf(position));
      return network.lose(losses({ leader: ids[0]!, affected: ids[1]!, healthy: ids[2]! }));
    },
  };
}
