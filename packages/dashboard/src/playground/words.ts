import type { Role } from '@bellwether/raft';
import type { SimulatedNode } from '@bellwether/simulator/parts';
import type { Cluster } from './model/cluster.ts';

const ROLES: Readonly<Record<Role, string>> = {
  follower: 'follower',
  preCandidate: 'pre-vote',
  candidate: 'candidate',
  leader: 'leader',
};

/** Returns a node's state, for styling, and its label. */
export function roleOf(
  cluster: Cluster,
  { id, process }: SimulatedNode,
): { state: string; text: string } {
  if (process === undefined) return { state: 'dead', text: 'killed' };
  if (process.consensus.isPaused) return { state: 'frozen', text: 'frozen' };
  const { role, leaderId } = process.driver.core;
  // A deposed leader that has not noticed yet.
  if (role === 'leader' && cluster.leader?.id !== id)
    return { state: 'former', text: 'old leader' };
  if (role === 'follower' && leaderId === 0) return { state: 'leaderless', text: 'no leader' };
  return { state: role, text: ROLES[role] };
}

/** "74 ms", "1.2 s". */
export const duration = (ms: number): string =>
  ms < 999.5 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
