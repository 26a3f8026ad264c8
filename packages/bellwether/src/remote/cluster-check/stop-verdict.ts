import { digits } from '../../common/text/digits.ts';
import type { ClusterHealth } from './cluster-health.ts';
import type { NodeHealth } from './node-health.ts';
import { nodeName, waitingGroups } from './problems.ts';

/** Whether a node can be stopped now, and what else somebody has to know who restarts a whole cluster. */
export interface StopVerdict {
  /** null for a server that does not say who it is. */
  readonly node: number | null;
  /** Where clients reach it. */
  readonly clients: string | null;
  readonly canStop: boolean;
  /** It hands over when it is stopped. Taken last, that happens once. */
  readonly leads: boolean;
  /** What stands in the way; null when nothing does. */
  readonly reason: string | null;
  readonly advice: string | null;
  /** The members as they are best taken: learners, followers, the leader. */
  readonly order: readonly number[];
}

export interface Obstacle {
  readonly reason: string;
  readonly advice: string;
}

/**
 * Judges whether the cluster does without `node`.
 *
 * @param node undefined where nobody knows it, because nobody answers
 * @param spare how many more voters must be able to fail meanwhile; undefined: as many as when all the others
 *   are well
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
  const flaws = others.flatMap((one) => flawOf(one) ?? []);
  return others.length - flaws.length >= majority + spare ? undefined : flaws[0];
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
    advice: 'add nodes until there are three voters, or stop it when a pause does no harm',
  };
}

function tooMuchSpare(voters: number, spareMax: number): Obstacle {
  const most = spareMax === 0 ? 'none' : `${spareMax} at most`;
  return {
    reason: `while one of ${voters} voters is down, ${most} may fail`,
    advice: `ask with --spare ${spareMax}`,
  };
}

const SOON = 'wait, and ask again';
const unknownFlaw = (name: string): Obstacle => ({
  reason: `nobody can say how ${name} is`,
  advice: 'name all servers with --server, and the one that is to stop with --node',
});

/** What keeps a voter from standing in for another; undefined when nothing does. */
export function flawOf(voter: NodeHealth): Obstacle | undefined {
  const name = nodeName(voter);
  const { state, behind, reason } = voter;
  const [groups] = waitingGroups(voter);
  if (groups !== undefined) return { reason: groups.what, advice: groups.advice };
  switch (state) {
    case 'serving':
    case 'heard':
      if (behind === 0 || (behind === null && state === 'serving')) return undefined;
      if (behind === null) return unknownFlaw(name);
      return { reason: `${name} lags by ${digits(behind)} entries`, advice: SOON };
    case 'waiting':
      return { reason: `${name} follows no leader yet`, advice: SOON };
    case 'silent': {
      const why = reason === null ? '' : `: ${reason}`;
      return {
        reason: `${name} does not answer${why}`,
        advice: 'start it, or wait until it is up',
      };
    }
    case 'unknown':
      return unknownFlaw(name);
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
