import { completeCommands } from '../../common/printed-commands.ts';
import { digits } from '../../common/text/digits.ts';
import { cutOff, linkProblem } from './bad-links.ts';
import type { ClusterHealth } from './cluster-health.ts';
import type { GroupHealth, GroupMember } from './group-health.ts';
import { problemsOfGroups } from './group-problems.ts';
import type { NodeHealth, Participant } from './node-health.ts';
import type { Problem } from './problem.ts';
import { waitingGroups } from './problems.ts';
import { ALIVE, type Quorum } from './quorum.ts';
import { isMeantToVote } from './witness-health.ts';
import { BLOCKED_ADVICE, WITNESS_ADVICE } from './wording/advice.ts';
import { groupNames, nodeName } from './wording/voice.ts';
import { worded } from './wording/worded.ts';

/** With fewer voters and no witness, every stop causes an outage, so waiting is pointless. */
export const VOTERS_FOR_RESTARTS = 3;

/** The result of `upgrade-check`. */
export interface StopVerdict {
  /** null if the server does not report its id. */
  readonly node: number | null;
  /** Its client address. */
  readonly clients: string | null;
  readonly canStop: boolean;
  /** A leader transfers leadership when it stops. Stopping it last avoids a second transfer. */
  readonly leads: boolean;
  /** The kind of obstacle; null if there is none. */
  readonly code: Obstacle['code'] | null;
  /** The reason why it cannot be stopped; null if it can. */
  readonly reason: string | null;
  readonly advice: string | null;
  /** The recommended restart order: learners, followers, the leader. */
  readonly order: readonly number[];
  /** The named groups that are down, or cannot do without the node. Absent if there are none. */
  readonly groups?: readonly string[];
  /** Present if waiting cannot help: the only obstacle is that groups have too few voters. */
  readonly isPermanent?: true;
}

export interface Obstacle {
  /** A problem of the cluster, or a limit of the operation itself. */
  readonly code:
    | Problem['code']
    | 'tooFewVoters'
    | 'tooMuchSpare'
    | 'notArmed'
    | 'stateUnknown'
    | 'groupPrevents'
    | 'stillVoting';
  readonly reason: string;
  readonly advice: string;
}

export const obstacleFrom = ({ code, what, advice }: Problem): Obstacle => ({
  code,
  reason: what,
  advice,
});

/** The groups whose outage is acceptable: by name, or `true` for all with too few voters. */
export type AllowedOutages = readonly string[] | true;

/**
 * Decides whether every group can do without `node`.
 *
 * @param node undefined if no server answers
 * @param spare further failures to tolerate while it is down; by default, as many as with all other
 *   voters healthy. A named group need not tolerate more than its size allows.
 */
export function stopVerdict(
  health: ClusterHealth,
  node: NodeHealth | undefined,
  spare?: number,
  allowed: AllowedOutages = [],
): StopVerdict {
  const isSmall = (group: GroupHealth): boolean => hasTooFewVoters(health, group);
  const judged = (health.groups ?? []).filter((group) =>
    allowed === true ? !isSmall(group) : !allowed.includes(group.name),
  );
  const own =
    node === undefined || health.leader === null
      ? leaderless(health)
      : (unidentified(node) ??
        obstacleTo(health, { ...health, members: health.nodes }, node, spare));
  const down = judged.filter(({ state }) => state === 'down');
  const replicas = judged.flatMap((group) => {
    const replica = group.members.find((member) => member.node === node?.node);
    return replica?.role === 'voter' && group.state !== 'down' ? [{ group, replica }] : [];
  });
  const small = replicas.map(({ group }) => group).filter(isSmall);
  const unready = replicas.flatMap(({ group, replica }) => {
    return isSmall(group) ? [] : (unreadyVoter(health, group, replica, spare) ?? []);
  });
  const passing = withOutages(own, down) ?? obstacleAmong(unready);
  const obstacle = passing ?? tooSmall(small);
  const groups = [...down, ...unready.map(({ group }) => group), ...small].map(({ name }) => name);
  return {
    node: node?.node ?? null,
    clients: node?.clients ?? null,
    canStop: obstacle === undefined,
    leads: node !== undefined && isLeader(health, node),
    code: obstacle?.code ?? null,
    reason: obstacle?.reason ?? null,
    advice: obstacle === undefined ? null : completeCommands(obstacle.advice),
    order: orderOf(health),
    ...(groups.length > 0 && { groups }),
    ...(obstacle !== passing && { isPermanent: true }),
  };
}

/** A server that reports no id may be any of the voters. */
function unidentified({ node, role, state, mode, clients }: NodeHealth): Obstacle | undefined {
  if (node !== null || role !== null || state === 'silent' || mode === 'observer') return undefined;
  return {
    code: 'stateUnknown',
    reason: `it is unknown which member ${clients} is`,
    advice: 'give its id with --node, or add view to its fourLetterWords',
  };
}

/** With a witness, two voters are enough, even if one of them has yet to regain its vote. */
function hasTooFewVoters({ witness, nodes }: ClusterHealth, group: GroupHealth): boolean {
  if (witness === undefined) return group.voters < VOTERS_FOR_RESTARTS;
  const holders = nodes.filter(({ node }) => node !== null && group.nodes.includes(node));
  return Math.max(group.voters, holders.filter(isMeantToVote).length) < 2;
}

/** An obstacle, with the voter that causes it if there is one. */
interface Cause<P extends Participant> extends Obstacle {
  readonly voter?: P;
}

/** The rule for every group. `node` is one of its members. */
function obstacleTo<P extends Participant>(
  health: ClusterHealth,
  { members, toleranceMax }: Quorum & { readonly members: readonly P[] },
  node: P,
  wantedSpare: number | undefined,
): Cause<P> | undefined {
  if (node.role !== 'voter') return undefined;
  const voters = members.filter(({ role }) => role === 'voter');
  if (toleranceMax === 0) return unarmedPair(health, members) ?? tooFewVoters(voters.length);
  const spareMax = toleranceMax - 1;
  const spare = wantedSpare ?? spareMax;
  if (spare > spareMax) return tooMuchSpare(voters.length, spareMax);
  const causes = voters.flatMap((voter) => {
    const obstacle = voter === node ? undefined : obstacleOf(health, voter);
    return obstacle === undefined ? [] : [{ ...obstacle, voter }];
  });
  const healthy = voters.filter((one) => !causes.some(({ voter }) => voter === one));
  const all = [...causes, ...linkObstacles(health, healthy, [node])];
  return all.length <= spareMax - spare ? undefined : all[0];
}

/** Returns an obstacle for each voter that bad links would cut off once `stopped` are gone. */
export function linkObstacles(
  { nodes, badLinks }: ClusterHealth,
  voters: readonly Participant[],
  stopped: readonly Participant[],
): readonly Obstacle[] {
  const remaining = (all: readonly Participant[]): readonly number[] =>
    all.flatMap(({ node }) => (stopped.some((one) => one.node === node) ? [] : (node ?? [])));
  const running = remaining(nodes.filter(({ state }) => ALIVE.has(state)));
  return cutOff(remaining(voters), running, badLinks).flatMap((node) => {
    const link = badLinks.find(
      (one) => one.nodes.includes(node) && one.nodes.every((id) => running.includes(id)),
    );
    if (link === undefined) return [];
    const { code, what, advice } = worded(linkProblem(link));
    return [{ code, reason: `node ${node} would be cut off: ${what}`, advice }];
  });
}

type Unready = Cause<GroupMember> & { readonly group: GroupHealth };

function unreadyVoter(
  health: ClusterHealth,
  group: GroupHealth,
  replica: GroupMember,
  spare = Infinity,
): Unready | undefined {
  const possible = Math.min(spare, group.toleranceMax - 1);
  const cause = obstacleTo(health, group, replica, possible);
  return cause && { ...cause, group };
}

/** Describes the first cause, with all groups that share it. */
function obstacleAmong(unready: readonly Unready[]): Obstacle | undefined {
  const [first] = unready;
  if (first === undefined) return undefined;
  const { code, reason, advice, voter } = first;
  const alike = unready.filter(
    (one) =>
      one.code === code &&
      one.voter?.node === voter?.node &&
      one.voter?.reasonCode === voter?.reasonCode,
  );
  const names = groupNames(alike.map(({ group }) => group.name));
  if (voter?.state !== 'waiting') return { code, reason: `${names}: ${reason}`, advice };
  const what = `node ${voter.node} does not serve ${digits(alike.length)} of its groups`;
  return {
    code: code === 'repairBlocked' ? code : 'replicaNotServing',
    reason: `${what} (${names}): ${voter.reason ?? 'it has no leader yet'}`,
    advice,
  };
}

/** The default group's obstacle comes first, since it usually is the cause of the outages. */
function withOutages(
  own: Obstacle | undefined,
  down: readonly GroupHealth[],
): Obstacle | undefined {
  const [outage] = problemsOfGroups(down);
  if (outage === undefined) return own;
  if (own === undefined) return obstacleFrom(worded(outage));
  const names = groupNames(down.map(({ name }) => name));
  return { ...own, reason: `${own.reason}; ${names} ${down.length === 1 ? 'is' : 'are'} down` };
}

function tooSmall(groups: readonly GroupHealth[]): Obstacle | undefined {
  const [first, ...others] = groups;
  if (first === undefined) return undefined;
  const names = groupNames(groups.map(({ name }) => name));
  const [has, name, flag] =
    others.length === 0 ? ['has', first.name, ` ${first.name}`] : ['have', 'NAME', ''];
  return {
    code: 'tooFewVoters',
    reason: `${names} ${has} fewer than three voters, and would be down while this node is`,
    advice:
      `spread the voters with "bellwether groups move ${name} --nodes ID,...", ` +
      `or accept the outage with --allow-outage${flag}`,
  };
}

export function leaderless({ problems }: ClusterHealth): Obstacle {
  const [first] = problems;
  if (first !== undefined) return obstacleFrom(first);
  return { code: 'noLeader', reason: 'no leader', advice: 'see the logs of the nodes' };
}

/** Why the other of two nodes could not continue alone, although the cluster has a witness. */
function unarmedPair(
  { witness, nodes }: ClusterHealth,
  members: readonly Participant[],
): Obstacle | undefined {
  if (witness === undefined) return undefined;
  if (witness.problem !== null)
    return { code: 'witnessUnusable', reason: witness.problem, advice: WITNESS_ADVICE };
  const learners = members.filter(({ role }) => role === 'learner');
  if (members.filter(({ role }) => role === 'voter').length === 2) {
    const advice = 'give both voters the same witness; if they have it, wait and try again';
    return { code: 'notArmed', reason: 'the other voter could not continue alone yet', advice };
  }
  const other = nodes.find(
    (it) => isMeantToVote(it) && learners.some(({ node }) => node === it.node),
  );
  const advice = other ? `wait until ${nodeName(other)} is up and votes` : 'add a second voter';
  return { code: 'oneCopyLeft', reason: 'it has the only copy', advice };
}

function tooFewVoters(count: number): Obstacle {
  const what = count === 1 ? 'it is the only voter' : `there are only ${count} voters`;
  return {
    code: 'tooFewVoters',
    reason: `${what}: nothing can be written while it is down`,
    advice: 'add nodes until there are three voters, or stop it when an outage is acceptable',
  };
}

function tooMuchSpare(voters: number, spareMax: number): Obstacle {
  const most = spareMax === 0 ? 'none' : `${spareMax} at most`;
  return {
    code: 'tooMuchSpare',
    reason: `while one of ${voters} voters is down, ${most} may fail`,
    advice: `use --spare ${spareMax}`,
  };
}

const SOON = 'wait, then try again';
const unknownState = (name: string): Obstacle => ({
  code: 'stateUnknown',
  reason: `the state of ${name} is unknown`,
  advice: 'list all servers in --server, and give the one to be stopped with --node',
});

function isLastingFault(problem: Problem): boolean {
  if (problem.code === 'certificateExpired') return problem.use !== 'trusted';
  if (problem.code === 'diskFull' || problem.code === 'noDescriptors') return !problem.group;
  return ['runsAlone', 'nodeUnresponsive', 'wrongNode', 'handshakeFails'].includes(problem.code);
}

/** Returns why a voter cannot be relied on while another is down; undefined if it is healthy. */
export function obstacleOf(health: ClusterHealth, voter: Participant): Obstacle | undefined {
  const name = nodeName(voter);
  const { state, behind, reason, reasonCode } = voter;
  // An older release only counts the groups that it does not serve.
  const isCounted = health.groups === undefined || state === 'unknown';
  const hosts = isCounted ? health.nodes.filter(({ node }) => node === voter.node) : [];
  const [groups] = hosts.flatMap(waitingGroups);
  if (groups !== undefined) return obstacleFrom(worded(groups));
  const { repair } = health.nodes.find(({ node }) => node === voter.node) ?? {};
  // Such a voter serves no client, or cannot connect to a peer that has restarted.
  const fault = health.problems.find(
    (it) => isLastingFault(it) && 'node' in it && it.node === voter.node,
  );
  if (fault !== undefined) return obstacleFrom(fault);
  if (repair && (state === 'serving' || repair.phase === 'blocked')) {
    const code = repair.phase === 'blocked' ? 'repairBlocked' : 'repairing';
    return { code, reason: `${name} is not repaired yet`, advice: repair.message };
  }
  if (reasonCode === 'repairBlocked') {
    return { code: reasonCode, reason: `${name} needs recovery`, advice: BLOCKED_ADVICE };
  }
  if (reasonCode === 'otherHistory') {
    return { code: 'twoHistories', reason: `${name} has another history`, advice: BLOCKED_ADVICE };
  }
  switch (state) {
    case 'serving':
    case 'heard':
      if (behind === 0 || (behind === null && state === 'serving')) return undefined;
      if (behind === null) return unknownState(name);
      return {
        code: 'nodeLags',
        reason: `${name} lags by ${digits(behind)} entries`,
        advice: SOON,
      };
    case 'waiting':
      return reasonCode === 'catchingUp'
        ? { code: 'nodeCatchingUp', reason: `${name} is catching up`, advice: SOON }
        : { code: 'nodeLeaderless', reason: `${name} has no leader yet`, advice: SOON };
    case 'silent': {
      const why = reason === null ? '' : `: ${reason}`;
      return {
        code: 'nodeSilent',
        reason: `${name} does not answer${why}`,
        advice: 'start it, or wait until it is up',
      };
    }
    case 'unknown':
      return unknownState(name);
  }
}

const isLeader = ({ leader }: ClusterHealth, { node, clients }: NodeHealth): boolean =>
  leader !== null && (leader.node === null ? leader.clients === clients : leader.node === node);

function orderOf(health: ClusterHealth): readonly number[] {
  const rank = (node: NodeHealth): number =>
    node.role === 'learner' ? 0 : isLeader(health, node) ? 2 : 1;
  return health.nodes
    .filter(({ role }) => role !== null)
    .sort((a, b) => rank(a) - rank(b))
    .flatMap(({ node }) => node ?? []);
}
