import { setTimeout as sleep } from 'node:timers/promises';
import { bothWays, type Loss } from '@bellwether/testbed';
import type { Ensemble } from '../ensemble.ts';
import type { Repair } from '../failover/faults.ts';
import { ADAPTATION_MS, NODES } from '../limits.ts';
import { keptLock, lastChange, latency, pause, type Figure } from './figures.ts';
import type { Roles } from './result.ts';
import { delaysAround, FLUSH_MS, LINK_MS, type GraySite, type Modelled } from './site.ts';

const SLOWDOWN = 20;
const LOSS_SHARE = 0.3;
/** The time for which a hub is isolated, so that its log falls behind. */
const BEHIND_MS = 1_000;

interface Scene extends Roles {
  readonly site: GraySite;
  readonly ensemble: Ensemble;
}

/** A failure after which a majority of the servers can still communicate. */
export interface GrayCase {
  readonly name: string;
  /** The label in result tables. */
  readonly title: string;
  readonly nodes: number;
  readonly modelled?: Modelled;
  /**
   * - `pause`: the fault ends as soon as writes are steady again.
   * - `stability`: the fault lasts its full time.
   * - `latency`: likewise, and the servers are warmed up first.
   */
  readonly observes: 'pause' | 'stability' | 'latency';
  /** Latencies are recorded from this time after the fault began. Default: 0. */
  readonly adaptationMs?: number;
  /** The servers that have a client: those with a two-way path to a majority. */
  readonly clientsAt: (roles: Roles) => readonly number[];
  /** The client knows all servers and holds a lock, instead of being tied to one server. */
  readonly hasRoamingClient?: true;
  readonly figures: readonly Figure[];
  /** A fault that precedes the measured one, and is repaired once that one is in place. */
  readonly prepare?: (scene: Scene) => Promise<Repair>;
  readonly inject: (scene: Scene) => Promise<Repair>;
}

const everyNode = ({ leader, chosen, others }: Roles): number[] => [leader, chosen, ...others];
const followers = ({ chosen, others }: Roles): number[] => [chosen, ...others];
const allButChosen = ({ leader, others }: Roles): number[] => [leader, ...others];
const theChosen = ({ chosen }: Roles): number[] => [chosen];
const theLeader = ({ leader }: Roles): number[] => [leader];

const linksFrom = (from: number, ids: readonly number[]): Loss[] => ids.map((to) => ({ from, to }));
const linksTo = (to: number, ids: readonly number[]): Loss[] => ids.map((from) => ({ from, to }));
const between = (id: number, ids: readonly number[]): Loss[] => ids.flatMap((o) => bothWays(id, o));
const among = (ids: readonly number[]): Loss[] => ids.flatMap((id) => linksFrom(id, ids));

function freezing(pick: (roles: Roles) => number): GrayCase['inject'] {
  return (scene) => {
    const position = pick(scene) - 1;
    scene.ensemble.servers[position]!.signal('SIGSTOP');
    return Promise.resolve(() =>
      Promise.resolve(scene.ensemble.servers[position]!.signal('SIGCONT')),
    );
  };
}

/** A case with three servers, whose figure is the longest pause of any client. */
function pausing(
  name: string,
  title: string,
  clientsAt: GrayCase['clientsAt'],
  inject: GrayCase['inject'],
): GrayCase {
  const figures = [pause('pause, ms', clientsAt)];
  return { name, title, nodes: NODES, observes: 'pause', clientsAt, figures, inject };
}

function cutting(
  name: string,
  title: string,
  clientsAt: GrayCase['clientsAt'],
  losses: (roles: Roles) => readonly Loss[],
): GrayCase {
  return pausing(name, title, clientsAt, (scene) => scene.site.network.lose(losses(scene)));
}

/** A case with five servers, of which only the chosen follower reaches all others. */
function withHub(name: string, title: string, losses: (roles: Roles) => readonly Loss[]): GrayCase {
  return {
    ...cutting(name, title, everyNode, losses),
    nodes: 5,
    observes: 'stability',
    figures: [
      pause('pause at the hub, ms', theChosen),
      pause('pause at any other node, ms', allButChosen),
      lastChange,
    ],
  };
}

function slowLeader(modelled: Modelled, what: string, inject: GrayCase['inject']): GrayCase {
  return {
    ...pausing(`slow-${modelled}`, `leader's ${what} ${SLOWDOWN} times slower`, everyNode, inject),
    modelled,
    observes: 'latency',
    adaptationMs: ADAPTATION_MS,
    figures: [
      latency('p50 at the other nodes, ms', followers, 0.5),
      latency('p50 at the slow node, ms', theLeader, 0.5),
    ],
  };
}

export const GRAY_CASES: readonly GrayCase[] = [
  cutting('link-both', 'leader-follower link cut', everyNode, ({ leader, chosen }) =>
    bothWays(leader, chosen),
  ),
  cutting('link-from-leader', 'the same, only from the leader', everyNode, ({ leader, chosen }) =>
    linksFrom(leader, [chosen]),
  ),
  cutting('link-to-leader', 'the same, only to the leader', everyNode, ({ leader, chosen }) =>
    linksTo(leader, [chosen]),
  ),
  cutting('leader-deaf', 'leader hears no node', followers, (roles) =>
    linksTo(roles.leader, followers(roles)),
  ),
  cutting('leader-mute', 'no node hears the leader', followers, (roles) =>
    linksFrom(roles.leader, followers(roles)),
  ),
  pausing(
    'leader-frozen',
    'leader frozen',
    followers,
    freezing(({ leader }) => leader),
  ),
  cutting('leader-cut', 'leader cut off', followers, (roles) =>
    between(roles.leader, followers(roles)),
  ),
  withHub('hub-star', 'star of five, hub is a follower', (roles) => among(allButChosen(roles))),
  {
    ...withHub('hub-behind', "the same, hub's log is behind", (roles) =>
      among(allButChosen(roles)),
    ),
    prepare: async (scene) => {
      const repair = await scene.site.network.lose(between(scene.chosen, allButChosen(scene)));
      await sleep(BEHIND_MS);
      return repair;
    },
  },
  withHub('hub-bridge', 'leader of five reaches only a hub', ({ leader, others }) =>
    between(leader, others),
  ),
  {
    ...cutting(
      'loss',
      `leader-follower link loses ${100 * LOSS_SHARE} %`,
      everyNode,
      ({ leader, chosen }) =>
        bothWays(leader, chosen).map((loss) => ({ ...loss, share: LOSS_SHARE })),
    ),
    observes: 'latency',
    figures: [latency('p99 at that follower, ms', theChosen, 0.99), pause('pause, ms', everyNode)],
  },
  slowLeader('disks', 'disk', ({ site, leader }) => {
    const disk = site.disks[leader - 1]!;
    disk.setFlushMs(SLOWDOWN * FLUSH_MS);
    return Promise.resolve(() => Promise.resolve(disk.setFlushMs(FLUSH_MS)));
  }),
  slowLeader('links', 'links', ({ site: { network }, leader }) =>
    network.delay(delaysAround(leader, network.hosts, SLOWDOWN * LINK_MS)),
  ),
  {
    ...pausing(
      'own-server',
      "client's own server frozen",
      theChosen,
      freezing(({ chosen }) => chosen),
    ),
    // The freeze outlasts the session's timeout.
    observes: 'stability',
    hasRoamingClient: true,
    figures: [pause('pause, ms', theChosen), keptLock],
  },
];

/** Faults of a follower, which should disturb no other node. They run only when named. */
export const FOLLOWER_CASES: readonly GrayCase[] = [
  cutting('follower-link', 'link between the followers cut', everyNode, ({ chosen, others }) =>
    between(chosen, others),
  ),
  cutting('follower-deaf', 'follower hears no node', allButChosen, (roles) =>
    linksTo(roles.chosen, allButChosen(roles)),
  ),
  cutting('follower-mute', 'no node hears a follower', allButChosen, (roles) =>
    linksFrom(roles.chosen, allButChosen(roles)),
  ),
  cutting('follower-cut', 'follower cut off', allButChosen, (roles) =>
    between(roles.chosen, allButChosen(roles)),
  ),
  pausing('follower-killed', 'follower killed', allButChosen, ({ ensemble, chosen }) => {
    ensemble.servers[chosen - 1]!.signal('SIGKILL');
    return Promise.resolve(() => ensemble.servers[chosen - 1]!.restart());
  }),
].map((grayCase) => ({ ...grayCase, observes: 'stability' }));
