import type { SnapshotMetadata } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import type { PeerMessage } from '../wire/peer-message.ts';

/**
 * A node that begins with a state from elsewhere has found founders who have not: a majority of
 * them has elected one without it. To follow would be to lose the state, and to lead them would
 * lose theirs.
 */
export function foreignLeader(
  message: PeerMessage,
  { index, membership }: SnapshotMetadata,
): ClusterError | undefined {
  // Whoever has the same state begins behind it.
  if (message.type !== 'AppendEntries' || message.prevIndex >= index) return undefined;
  if (membership.voters.length > 0) return undefined;
  return new ClusterError(
    'wrongCluster',
    `this node has an imported state, and node ${message.from} leads a cluster without it. Nothing was changed. ` +
      'Stop all nodes; give each founder a copy of the import, or set "join: true" on those that have none, ' +
      'and empty the data directories of the others (docs/migrating/import.md)',
  );
}
