import { nodeIdOf } from '../../common/server-id.ts';
import { readMemberList } from '../../remote/cluster-check/configuration-text.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import type { DiscoveryConfig, MemberConfig, NodeConfig } from '../node-config.ts';
import type { NamedNode } from './named-nodes.ts';

/** What `peers` and `join` say where people write them. */
export type Beginning = Pick<NodeConfig, 'start' | 'members'>;

/** The node cannot decide yet. */
export interface Waiting {
  readonly waitsFor: string;
  /** The founders, when this node founds the cluster as soon as all of them answer. */
  readonly proposes?: readonly MemberConfig[];
}

/** What a node knows when it starts for the first time. */
export interface Surroundings {
  /** Its own, as people call it. */
  readonly id: number;
  readonly discovery: DiscoveryConfig;
  /** In order of their ids. */
  readonly named: readonly NamedNode[];
  /** The views of the others that answer. */
  readonly views: readonly NodeView[];
  /** A node that has not said whether it is a member, with the reason. */
  readonly unclear: string | undefined;
  /** Its directory has a log or a snapshot. */
  readonly hasData: boolean;
  /** Of an import, a restore or a recovery in its directory, on which no cluster has run yet. */
  readonly initialIndex?: number | undefined;
}

/**
 * Decides whether a node founds a cluster, joins one, or can't know yet.
 *
 * Two nodes may get different answers from DNS, and two lists of founders could become two clusters. So one node
 * alone, that with the lowest id, makes a list out of the records; all others take the list of a node that has one.
 * It does so only after every other node has answered, because a silent node may be a member with data.
 *
 * Nodes of earlier releases open no port until they have a list. The lowest node therefore proposes its
 * list while it waits: they take it and start, and then they answer.
 */
export function firstStart(known: Surroundings): Beginning | Waiting {
  const { id, discovery, named, hasData, initialIndex = 0 } = known;
  if (named.every((node) => node.id !== id)) {
    return { waitsFor: `${discovery.name} does not name node ${id}, only ${idsOf(named)}` };
  }
  // A node that waits to be added knows no voters, and a proposal is not a cluster.
  const views = known.views
    .filter((view) => view.voters.length > 0 && view.waitsFor === undefined)
    // A cluster that is below the initial snapshot is the one that the snapshot replaces.
    .filter((view) => view.term === 0 || view.applied >= initialIndex);
  const [newest] = views.sort((a, b) => b.term - a.term || b.applied - a.applied);
  if (newest === undefined) return founding(known);
  // It may have lost what it acknowledged. The consensus sees to that, unless a peer is too old.
  const hasOlderPeer = views.some(({ history }) => history === undefined);
  const isEmptyVoter = !hasData && newest.voters.includes(id) && hasOlderPeer;
  const isLed = views.some(({ mode }) => mode === 'leader');
  if (isEmptyVoter && !isLed && discovery.emptyVoter === 'waits') {
    if (newest.term > 0) {
      return { waitsFor: `node ${id} is a voter without data, and the others have no leader` };
    }
    // The nodes that answer have seen no election, but a silent one may have.
    if (known.unclear !== undefined) return { waitsFor: known.unclear };
  }
  const founders = foundersIn(newest);
  return founders.some((member) => member.id === nodeIdOf(id))
    ? { start: 'founds', members: founders }
    : { start: 'joins', members: membersOf(known) };
}

function founding(known: Surroundings): Beginning | Waiting {
  const { id, named, discovery, unclear } = known;
  const { name, founders } = discovery;
  if (founders === undefined) return { waitsFor: `no member answers among ${idsOf(named)}` };
  if (named.length !== founders) {
    const count = `${name} names ${named.length} nodes where discovery.founders is ${founders}`;
    return { waitsFor: `no member answers, and ${count}` };
  }
  const first = named[0]!.id;
  if (first !== id) {
    return { waitsFor: unclear ?? `no member answers: node ${first} founds the cluster` };
  }
  const members = membersOf(known);
  if (unclear !== undefined) return { waitsFor: unclear, proposes: members };
  return { start: 'founds', members };
}

/** None once the members have changed: from then on the log tells them. */
function foundersIn({ configuration }: NodeView): readonly MemberConfig[] {
  const list = readMemberList(configuration);
  if (list?.version !== '0') return [];
  const members = list.members.map(({ id, role, host, port, clientPort }) => {
    return { id: nodeIdOf(id), role, host, port, clientPort };
  });
  return members.sort(byId);
}

function membersOf({ named, discovery }: Surroundings): readonly MemberConfig[] {
  const members = named.map(({ id, host, port }): MemberConfig => {
    return { id: nodeIdOf(id), role: 'voter', host, port: discovery.peerPort, clientPort: port };
  });
  return members.sort(byId);
}

const byId = (a: MemberConfig, b: MemberConfig): number => a.id - b.id;
const idsOf = (named: readonly NamedNode[]): string => named.map(({ id }) => id).join(', ');
