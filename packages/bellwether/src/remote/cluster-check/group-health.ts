/* The quorum of every named group, judged by the rules of the default group. */
import type { GroupReport } from '../reports/group-report.ts';
import type { RelayedReport } from '../reports/node-view.ts';
import type { ServerAnswer } from '../server-answer.ts';
import { lagByHearsay, type NodeHealth, type Participant } from './node-health.ts';
import { type AppliedIndexes, appliedIndexes } from './group-progress.ts';
import { type Quorum, quorumOf } from './quorum.ts';
import { because, NO_REASON, type Reason, reasonOf } from './reasons.ts';

/** A node's replica of a group. */
export interface GroupMember extends Participant {
  readonly node: number;
  readonly role: 'voter' | 'learner';
}

export interface GroupHealth extends Quorum {
  readonly name: string;
  /**
   * - healthy: every member serves and is current
   * - degraded: it accepts writes, but a member is missing, lags or differs
   * - down: it accepts no writes
   * - unknown: a majority of its nodes is up, but none of them could be asked
   */
  readonly state: 'healthy' | 'degraded' | 'down' | 'unknown';
  readonly leader: number | null;
  /** In order of their ids. */
  readonly members: readonly GroupMember[];
  /** The members of the cluster that hold it, or that it is moving to. */
  readonly nodes: readonly number[];
  /** The connection string, in the order of `nodes`. */
  readonly servers: string;
  /** It runs on chosen nodes, and does not follow the members of the cluster. */
  readonly isPinned: boolean;
  /** A `groups move` is incomplete. */
  readonly isMoving: boolean;
  /** null if no replica reports them. */
  readonly sessions: number | null;
  /** The highest applied index, which grows with every write; null if no replica reports it. */
  readonly applied: number | null;
  /** Absent for a tree. An application's group has no members while no replica opens it. */
  readonly kind?: GroupReport['kind'];
  /** The size of a database on its best informed replica. */
  readonly bytes?: number;
  readonly votersWanted?: number;
  readonly divergence?: GroupReport['divergence'];
  /** Why one of its two voters does not continue alone, as a sentence that names the node. */
  readonly refusal?: string;
  /** The nodes whose program cannot use it, each with a sentence that says why. */
  readonly unusable?: readonly { readonly node: number; readonly problem: string }[];
}

/** A group as one node sees it, with the verdict of all nodes if it was asked for. */
export interface ListedGroup extends GroupReport {
  readonly health?: GroupHealth | undefined;
}

/** A node of the cluster, with its reports by group; undefined if it gave none. */
interface Host {
  readonly health: NodeHealth;
  /** It serves, and its witness works. */
  readonly usesWitness: boolean;
  readonly reports: ReadonlyMap<string, GroupReport> | undefined;
}

type Hosts = ReadonlyMap<number, Host>;

/**
 * Judges every named group, in time proportional to the number of replicas.
 *
 * @param targets the index that each group's replicas should have reached
 * @returns the groups in order of creation; undefined if no node reports its groups
 */
export function groupsHealth(
  nodes: readonly { readonly health: NodeHealth; readonly answer: ServerAnswer | undefined }[],
  relayed: readonly RelayedReport[],
  targets?: AppliedIndexes,
): readonly GroupHealth[] | undefined {
  const answers = nodes.flatMap(({ health, answer }) => {
    return isForeign(health) ? [] : ((health.role && answer) ?? []);
  });
  const catalogue = newestCatalogue(answers);
  const hosts = new Map<number, Host>();
  for (const { health, answer } of nodes) {
    const groups = answer?.groups ?? relayed.find(({ node }) => node === health.node)?.groups;
    const reports =
      groups && !isForeign(health) ? new Map(groups.map((it) => [it.name, it])) : undefined;
    if (health.node === null || hosts.has(health.node)) continue;
    const witness = health.state === 'serving' ? answer?.view?.witness : undefined;
    const usesWitness = witness !== undefined && witness.problem === undefined;
    hosts.set(health.node, { health, usesWitness, reports });
  }
  const indexes = targets ?? appliedIndexes([...answers, ...relayed]);
  return catalogue?.map((group) => groupHealth(group, hosts, indexes.get(group.name)));
}

/** Its groups may have the same names, but they are not the cluster's. */
const isForeign = ({ reasonCode }: NodeHealth): boolean => reasonCode === 'otherHistory';

/** A node without a leader may have applied more entries, but of another history. */
function newestCatalogue(answers: readonly ServerAnswer[]): readonly GroupReport[] | undefined {
  const applied = ({ view }: ServerAnswer): number => view?.applied ?? 0;
  const listing = answers.filter(({ groups }) => groups).sort((a, b) => applied(b) - applied(a));
  return (listing.find(({ state }) => state === 'serving') ?? listing[0])?.groups;
}

function groupHealth(group: GroupReport, hosts: Hosts, target: number | undefined): GroupHealth {
  const { name, nodes, placedOn, leaving } = group;
  const replicas = replicasOf(name, hosts);
  const [best] = replicas;
  const members = rolesOf(group, best, hosts).map(({ node, role }): GroupMember => {
    return { node, role, ...conditionOf(group, hosts.get(node), best, target) };
  });
  const isLed = members.some(({ state }) => state === 'serving');
  const quorum = quorumOf(
    members,
    isLed && (best === undefined || serves(best)) ? 'led' : 'electing',
    pairOf(best, hosts),
  );
  const applied = replicas.flatMap(({ replica }) => replica?.applied ?? []);
  const state = group.kind && members.length === 0 ? 'unknown' : stateOf(members, quorum);
  const memberCount = [...hosts.values()].filter(({ health }) => isStaying(health)).length;
  const divergence = replicas.find((it) => it.divergence)?.divergence;
  return {
    name,
    state: divergence && state === 'healthy' ? 'degraded' : state,
    ...(divergence && { divergence }),
    ...(state === 'down' && refusalIn(name, hosts)),
    ...unusableIn(name, hosts),
    leader: state === 'down' ? null : (best?.leader ?? null),
    ...quorum,
    members,
    nodes,
    servers: group.kind === undefined ? serversOf(group, hosts) : '',
    isPinned: placedOn !== undefined || nodes.length < memberCount,
    isMoving: leaving !== undefined,
    sessions: best?.sessions ?? null,
    applied: applied.length === 0 ? null : Math.max(...applied),
    ...(group.kind && { kind: best?.kind ?? group.kind }),
    ...(best?.bytes !== undefined && { bytes: best.bytes }),
    ...(best?.votersWanted !== undefined && { votersWanted: best.votersWanted }),
  };
}

/** If no replica could be asked, one of two voters may have continued alone. */
function pairOf(best: GroupReport | undefined, hosts: Hosts): { readonly isArmed: boolean } {
  if (best !== undefined) return { isArmed: serves(best) && best.replica?.isArmed === true };
  return { isArmed: [...hosts.values()].some(({ usesWitness }) => usesWitness) };
}

function refusalIn(name: string, hosts: Hosts): Pick<GroupHealth, 'refusal'> {
  for (const [node, { reports }] of hosts) {
    const reason = reports?.get(name)?.replica?.refusal;
    if (reason !== undefined) return { refusal: `node ${node} may not lead: ${reason}` };
  }
  return {};
}

function unusableIn(name: string, hosts: Hosts): Pick<GroupHealth, 'unusable'> {
  const unusable = [...hosts].flatMap(([node, { reports }]) => {
    const problem = reports?.get(name)?.problem;
    return problem === undefined ? [] : [{ node, problem }];
  });
  return unusable.length === 0 ? {} : { unusable };
}

/** A node may have to guess the ports of its peers, but it knows its own. */
function serversOf({ name, nodes, servers }: GroupReport, hosts: Hosts): string {
  const guesses = servers.split(',');
  const addresses = nodes.map((node, at) => {
    const own = hosts.get(node)?.reports?.get(name);
    return own?.servers.split(',')[own.nodes.indexOf(node)] ?? guesses[at];
  });
  return addresses.join(',');
}

const isStaying = ({ role, phase }: NodeHealth): boolean => role !== null && phase !== 'leaves';

const serves = ({ state, leader }: GroupReport): boolean =>
  leader !== null && (state === 'serving' || state === 'moving');

/** The reports of the open replicas, the best informed first. */
function replicasOf(name: string, hosts: Hosts): readonly GroupReport[] {
  const open = [...hosts].flatMap(([node, { reports }]) => {
    const report = reports?.get(name);
    if (report === undefined || report.sessions === null) return [];
    const { term = 0, applied = 0 } = report.replica ?? {};
    return [
      { report, rank: [Number(serves(report)), term, Number(report.leader === node), applied] },
    ];
  });
  const order = (a: readonly number[], b: readonly number[]): number =>
    b.map((value, at) => value - (a[at] ?? 0)).find((difference) => difference !== 0) ?? 0;
  return open.sort((a, b) => order(a.rank, b.rank)).map(({ report }) => report);
}

/** The group's own membership if a replica reports it, or else what the catalogue implies. */
function rolesOf(
  { nodes, placedOn = [], leaving = [], kind }: GroupReport,
  best: GroupReport | undefined,
  hosts: Hosts,
): readonly Pick<GroupMember, 'node' | 'role'>[] {
  const { voters: reported = [], learners = [] } = best?.replica ?? {};
  const holders = [...nodes, ...leaving];
  const voting = holders.filter((node) => hosts.get(node)?.health.role === 'voter');
  // A group keeps its last voters when the cluster demotes or removes them.
  const voters = [reported, voting, holders].find(({ length }) => length > 0) ?? placedOn;
  // A learner that has stopped gracefully stays a member for a while.
  const others = [...learners, ...nodes].filter((node) => kind === undefined || hosts.has(node));
  return [...new Set([...voters, ...others])]
    .sort((a, b) => a - b)
    .map((node) => ({ node, role: voters.includes(node) ? 'voter' : 'learner' }));
}

type Condition = Pick<Participant, 'state' | 'behind'> & Reason;

const condition = (state: Condition['state'], reason = NO_REASON): Condition => ({
  state,
  behind: null,
  ...reasonOf(reason),
});

const WAITS_FOR: Partial<Record<GroupReport['state'], Reason>> = {
  catchingUp: because('catchingUp'),
  noPort: because('portInUse'),
};
const NOT_OPEN = condition('waiting', because('notOpen'));
const WITHOUT = condition('silent', because('notOpened'));
const DISK_FULL = condition('waiting', because('diskFull'));

/** A replica votes also without a leader or a client port. */
export const canVote = ({ state, reasonCode }: GroupMember): boolean =>
  state !== 'silent' &&
  reasonCode !== 'notOpen' &&
  reasonCode !== 'diskFull' &&
  reasonCode !== 'otherHistory';

export const votersOf = ({ members }: GroupHealth): readonly number[] =>
  members.filter(({ role }) => role === 'voter').map(({ node }) => node);

function conditionOf(
  { name, kind }: GroupReport,
  host: Host | undefined,
  best: GroupReport | undefined,
  target: number | undefined,
): Condition {
  if (host === undefined) return condition('silent', because('notMember'));
  if (isForeign(host.health)) return condition('waiting', host.health);
  if (host.reports === undefined) return conditionByHearsay(host.health, best, kind);
  const report = host.reports.get(name);
  if (kind !== undefined && report?.state === 'elsewhere') return WITHOUT;
  if (host.health.repair?.cause === 'diskFull') return DISK_FULL;
  if (report === undefined || report.sessions === null) return NOT_OPEN;
  if (host.health.groupsBlocked?.includes(name) === true) {
    return condition('waiting', because('repairBlocked'));
  }
  if (!serves(report)) return condition('waiting', WAITS_FOR[report.state]);
  const applied = report.replica?.applied;
  const isCompared = applied !== undefined && target !== undefined;
  return {
    state: 'serving',
    behind: isCompared ? Math.max(0, target - applied) : null,
    reason: null,
  };
}

/** For a node that is unreachable from here, or whose release does not report its groups. */
function conditionByHearsay(
  health: NodeHealth,
  best: GroupReport | undefined,
  kind: GroupReport['kind'],
): Condition {
  const { node, state, mode, groupsWaiting } = health;
  if (state === 'silent') return condition(state, health);
  // Such a release counts the groups that it does not serve.
  if (kind === undefined && mode !== null && groupsWaiting === undefined) {
    return condition('serving');
  }
  if (health.hasStuckDisk === true) return DISK_FULL;
  const replica = best?.replica;
  if (replica === undefined) return condition('unknown', health);
  if (replica.disconnected?.some((id) => id === node) === true) return kind ? WITHOUT : NOT_OPEN;
  if (state !== 'heard') return condition('unknown', health);
  const index = replica.trailing?.find((one) => one.node === node)?.index;
  const behind = index === undefined ? health.behind : lagByHearsay(replica.applied, index);
  return { state, behind, ...reasonOf(health) };
}

function stateOf(
  members: readonly GroupMember[],
  { tolerance, toleranceMax }: Quorum,
): GroupHealth['state'] {
  if (tolerance < 0) return 'down';
  if (members.some(({ state }) => state === 'serving')) {
    return members.some(isImpaired) ? 'degraded' : 'healthy';
  }
  const voters = members.filter(({ role }) => role === 'voter');
  const unasked = voters.filter(({ state }) => state === 'heard' || state === 'unknown');
  return unasked.length >= voters.length - toleranceMax ? 'unknown' : 'down';
}

const isImpaired = ({ state, behind }: GroupMember): boolean =>
  state === 'silent' || state === 'waiting' || (behind ?? 0) > 0;
