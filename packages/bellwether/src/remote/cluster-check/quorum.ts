import { votersNeeded } from '@bellwether/cluster/internal';
import type { NodeState, Participant } from './node-health.ts';

/** The failure tolerance of a group. */
export interface Quorum {
  readonly voters: number;
  /** Voters that count towards a quorum now. */
  readonly votersAlive: number;
  /** The number of further failures tolerated; negative without a quorum. */
  readonly tolerance: number;
  /** The tolerance with every voter up. */
  readonly toleranceMax: number;
}

/** A voter whose address is unknown is assumed to be up. */
export const ALIVE: ReadonlySet<NodeState> = new Set<NodeState>(['serving', 'heard', 'unknown']);

/**
 * @param phase led: a node without a leader does not count, and a majority is up even if it cannot
 *   be seen from here. electing: every reachable node counts, since it can vote.
 * @param pair whether a witness lets either of two voters continue alone
 */
export function quorumOf(
  nodes: readonly Participant[],
  phase: 'led' | 'electing',
  pair: { readonly isArmed?: boolean } = {},
): Quorum {
  const voters = nodes.filter(({ role }) => role === 'voter');
  const isAlive = ({ state, reasonCode }: Participant): boolean =>
    reasonCode !== 'otherHistory' &&
    (ALIVE.has(state) || (phase === 'electing' && state === 'waiting'));
  const needed = votersNeeded(voters.length, pair);
  const writable = voters.filter((it) => it.hasStuckDisk !== true && it.reasonCode !== 'diskFull');
  const votersSeen = writable.filter(isAlive).length;
  // A node with a full disk answers heartbeats, so it may be part of the leader's majority.
  const votersImplied = phase === 'led' ? needed - (voters.length - writable.length) : 0;
  const votersAlive = Math.max(votersSeen, votersImplied);
  return {
    voters: voters.length,
    votersAlive,
    tolerance: votersAlive - needed,
    toleranceMax: voters.length - needed,
  };
}

type Voting = Quorum & { readonly nodes: readonly Participant[] };

/** A voter that runs is up, even if it does not count towards a quorum. */
export function votersUp({ nodes, votersAlive }: Voting): number {
  const running = nodes.filter(({ role, state }) => role === 'voter' && state !== 'silent');
  return Math.max(running.length, votersAlive);
}

export function votersText(health: Voting): string {
  const { voters, votersAlive } = health;
  const up = votersUp(health);
  if (up === votersAlive) return `${votersAlive} of ${voters} voters up`;
  return `${up} of ${voters} voters up, ${votersAlive} of them working`;
}

export function toleranceText(tolerance: number): string {
  if (tolerance <= 0) return 'no further failure tolerated';
  return `${tolerance} more ${tolerance === 1 ? 'failure' : 'failures'} tolerated`;
}
