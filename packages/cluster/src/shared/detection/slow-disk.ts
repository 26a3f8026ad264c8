import type { NodeId } from '@bellwether/raft';
import { quorumValue } from './quorum-value.ts';
import type { RankingEvidence } from './ranking.ts';

/** Waiting for the others costs a round trip, so the gain must be clear. */
const SLOW_FACTOR = 1.5;

/** True if a node's flush takes clearly longer than a round trip to a majority and their flushes. */
export function hasSlowDisk(
  id: NodeId,
  voters: readonly NodeId[],
  evidence: Pick<RankingEvidence, 'standingOf'>,
): boolean {
  const own = evidence.standingOf(id);
  if (own?.flush === undefined || voters.length === 0) return false;
  // A node has no link to itself, so its own vote does not count.
  const timesMs = voters.map((voter) => {
    const roundTripMs = own.links.get(voter)?.usualMs ?? Infinity;
    return roundTripMs + (evidence.standingOf(voter)?.flush?.usualMs ?? Infinity);
  });
  return own.flush.lowMs > SLOW_FACTOR * quorumValue(timesMs);
}
