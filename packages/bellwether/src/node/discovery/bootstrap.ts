import { nodeIdOf } from '../../common/server-id.ts';
import { readMemberList } from '../../remote/cluster-check/configuration-text.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import type { DiscoveryConfig, MemberConfig, NodeConfig } from '../node-config.ts';
import type { NamedNode } from './named-nodes.ts';

/** The values that `join` and `peers` have in a static configuration. */
export type InitialMembership = Pick<NodeConfig, 'start' | 'members'>;

/** The node cannot decide yet. */
export interface Waiting {
  readonly waitsFor: string;
  /** The initial members, if this node will bootstrap the cluster once all of them answer. */
  readonly proposes?: readonly MemberConfig[];
}

/** The inputs of the decision at a node's first start. */
export interface Inputs {
  /** This node's server id. */
  readonly id: number;
  readonly discovery: DiscoveryConfig;
  /** Sorted by id. */
  readonly named: readonly NamedNode[];
  /** The views of the others that answer. */
  readonly views: readonly NodeView[];
  /** Names a node whose membership is unknown, with the reason. */
  readonly unclear: string | undefined;
  /** Its directory has a log or a snapshot. */
  readonly hasData: boolean;
  /** The index of an imported, restored or recovered snapshot on which no cluster has run yet. */
  readonly initialIndex?: number | undefined;
}

/**
 * Decides whether a node bootstraps a cluster, joins one, or has to wait.
 *
 * Two nodes may get different answers from DNS, and two lists of initial members could become two
 * clusters. So only the node with the lowest id builds a list from the records, and the others copy
 * the list of a node that has one. The lowest node does so only after every other node has
 * answered, because a silent node may be a member with data.
 *
 * Nodes of earlier releases open no port until they have a list. The lowest node therefore proposes
 * its list while it waits: they adopt it, start, and then answer.
 */
export function firstStart(known: Inputs): InitialMembership | Waiting {
  const { id, discovery, named, hasData, initialIndex = 0 } = known;
  if (named.every((node) => node.id !== id)) {
    return { waitsFor: `${discovery.name} does not name node ${id}, only ${idsOf(named)}` };
  }
  // A node that waits to be added knows no voters, and a proposal is not a cluster.
  const views = known.views
    .filter((view) => view.voters.length > 0 && view.waitsFor === undefined)
    // A cluster whose log ends before the initial snapshot is the one that the snapshot replaces.
    .filter((view) => view.term === 0 || view.applied >= initialIndex);
  const [newest] = views.sort((a, b) => b.term - a.term || b.applied - a.applied);
  if (newest === undefined) return founding(known);
  // An empty voter may have lost acknowledged entries. The consensus handles that, unless a peer is
  // too old.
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
  const founders = initialMembersIn(newest);
  return founders.some((member) => member.id === nodeIdOf(id))
    ? { start: 'founds', members: founders }
    : { start: 'joins', members: membersOf(known) };
}

function founding(known: Inputs): InitialMembership | Waiting {
  const { id, named, discovery, unclear } = known;
  const { name, founders } = discovery;
  if (founders === undefined) return { waitsFor: `no member answers among ${idsOf(named)}` };
  if (named.length !== founders) {
    const count = `${name} names ${named.length} nodes, but discovery.initialMembers is ${founders}`;
    return { waitsFor: `no member answers, and ${count}` };
  }
  const first = named[0]!.id;
  if (first !== id) {
    return { waitsFor: unclear ?? `no member answers: node ${first} bootstraps the cluster` };
  }
  const members = membersOf(known);
  if (unclear !== undefined) return { waitsFor: unclear, proposes: members };
  return { start: 'founds', members };
}

/** Empty once the membership has changed, because the log then provides it. */
function initialMembersIn({ configuration }: NodeView): readonly MemberConfig[] {
  const list = readMemberList(configuration);
  if (list?.version !== '0') return [];
  const members = list.members.map(({ id, role, host, port, clientPort }) => {
    return { id: nodeIdOf(id), role, host, port, clientPort };
  });
  return members.sort(byId);
}

function membersOf({ named, discovery }: Inputs): readonly MemberConfig[] {
  const members = named.map(({ id, host, port }): MemberConfig => {
    return { id: nodeIdOf(id), role: 'voter', host, port: discovery.peerPort, clientPort: port };
  });
  return members.sort(byId);
}

const byId = (a: MemberConfig, b: MemberConfig): number => a.id - b.id;
const idsOf = (named: readonly NamedNode[]): string => named.map(({ id }) => id).join(', ');
