import { digits } from '../../common/text/digits.ts';
import type { ClusterHealth } from './cluster-health.ts';
import type { NodeHealth } from './node-health.ts';
import { nodeName, waitingGroups } from './problems.ts';

/** The result of `upgrade-check`. */
export interface StopVerdict {
  /** null if the server does not report its id. */
  readonly node: number | null;
  /** Its client address. */
  readonly clients: string | null;
  readonly canStop: boolean;
  /** A leader transfers leadership when it stops. Stopping it last avoids a second transfer. */
  readonly leads: boolean;
  /** The reason why it cannot be stopped; null if it can. */
  readonly reason: string | null;
  readonly advice: string | null;
  /** The recommended restart order: learners, followers, the leader. */
  readonly order: readonly number[];
}

export interface Obstacle {
  readonly reason: string;
  readonly advice: string;
}

/**
 * Decides whether the cluster can do without `node`.
 *
 * @param node undefined if no server answers
 * @param spare further failures to tolerate while it is down; by default, as many as with all other
 *   voters healthy
 */
export function stopVerdict(
  health: ClusterHealth,
  node: NodeHealth | undefined,
  spare?: number,
): StopVerdict {
  const obstacle =
    node === undefined || health.leader === null
      ? leaderless(health)
      : obstacleTo(health.nodes, node, spare);
  return {
    node: node?.node ?? null,
    clients: node?.clients ?? null,
    canStop: obstacle === undefined,
    leads: node !== undefined && isLeader(health, node),
    reason: obstacle?.reason ?? null,
    advice: obstacle?.advice ?? null,
    order: orderOf(health),
  };
}

function obstacleTo(
  nodes: readonly NodeHealth[],
  node: NodeHealth,
  wantedSpare: number | undefined,
): Obstacle | undefined {
  if (node.role !== 'voter') return undefined;
  const voters = nodes.filter(({ role }) => role === 'voter');
  const others = voters.filter((one) => one !== node);
  const majority = Math.floor(voters.length / 2) + 1;
  if (others.length < majority) return tooFewVoters(voters.length);
  const spareMax = others.length - majority;
  const spare = wantedSpare ?? spareMax;
  if (spare > spareMax) return tooMuchSpare(voters.length, spareMax);
  const obstacles = others.flatMap((one) => obstacleOf(one) ?? []);
  return others.length - obstacles.length >= majority + spare ? undefined : obstacles[0];
}

export function leaderless({ problems }: ClusterHealth): Obstacle {
  const [first] = problems;
  return {
    reason: first?.what ?? 'no leader',
    advice: first?.advice ?? 'see the logs of the nodes',
  };
}

function tooFewVoters(count: number): Obstacle {
  const what = count === 1 ? 'it is the only voter' : `there are only ${count} voters`;
  return {
    reason: `${what}: nothing can be written while it is down`,
    advice: 'add nodes until there are three voters, or stop it when an outage is acceptable',
  };
}

function tooMuchSpare(voters: number, spareMax: number): Obstacle {
  const most = spareMax === 0 ? 'none' : `${spareMax} at most`;
  return {
    reason: `while one of ${voters} voters is down, ${most} may fail`,
    advice: `use --spare ${spareMax}`,
  };
}

const SOON = 'wait, then try again';
const unknownState = (name: string): Obstacle => ({
  reason: `the state of ${name} is unknown`,
  advice: 'list all servers in --server, and give the one to be stopped with --node',
});

/** Returns why a voter cannot be relied on while another is down; undefined if it is healthy. */
export function obstacleOf(voter: NodeHealth): Obstacle | undefined {
  const name = nodeName(voter);
  const { state, behind, reason } = voter;
  const [groups] = waitingGroups(voter);
  if (groups !== undefined) return { reason: groups.what, advice: groups.advice };
  switch (state) {
    case 'serving':
    case 'heard':
      if (behind === 0 || (behind === null && state === 'serving')) return undefined;
      if (behind === null) return unknownState(name);
      return { reason: `${name} lags by ${digits(behind)} entries`, advice: SOON };
    case 'waiting':
      return { reason: `${name} has no leader yet`, advice: SOON };
    case 'silent': {
      const why = reason === null ? '' : `: ${reason}`;
      return {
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
