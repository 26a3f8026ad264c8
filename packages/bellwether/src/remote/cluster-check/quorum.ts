import type { NodeHealth, NodeState } from './node-health.ts';

/** How many failures a cluster bears. */
export interface Quorum {
  readonly voters: number;
  /** Voters that can decide together. */
  readonly votersAlive: number;
  /** How many more of them may fail; below 0 nothing can be decided. */
  readonly tolerance: number;
  /** The same with every voter alive. */
  readonly toleranceMax: number;
}

/** A voter that nobody can ask may be well. */
export const ALIVE: ReadonlySet<NodeState> = new Set<NodeState>(['serving', 'heard', 'unknown']);

/**
 * @param phase led: who follows no leader is of no use, and a majority is there whatever can be seen of it from here;
 *   electing: whoever answers can elect one
 */
export function quorumOf(nodes: readonly NodeHealth[], phase: 'led' | 'electing'): Quorum {
  const voters = nodes.filter(({ role }) => role === 'voter');
  const isAlive = ({ state }: NodeHealth): boolean =>
    ALIVE.has(state) || (phase === 'electing' && state === 'waiting');
  const majority = Math.floor(voters.length / 2) + 1;
  const votersSeen = voters.filter(isAlive).length;
  const votersAlive = phase === 'led' ? Math.max(votersSeen, majority) : votersSeen;
  return {
    voters: voters.length,
    votersAlive,
    tolerance: votersAlive - majority,
    toleranceMax: voters.length - majority,
  };
}
