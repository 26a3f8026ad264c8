import type { SnapshotMetadata } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';

/**
 * Detects that this node started from an imported state, but a majority of the initial members
 * elected a leader without it. Following would lose the import, and leading would lose their data.
 */
export function foreignLeader(
  message: PeerMessage,
  { index, membership }: SnapshotMetadata,
): ClusterError | undefined {
  // A leader with the same import starts its log after it.
  if (message.type !== 'AppendEntries' || message.prevIndex >= index) return undefined;
  if (membership.voters.length > 0) return undefined;
  return new ClusterError(
    'wrongCluster',
    `this node has an imported state, and node ${message.from} leads a cluster without it. Nothing was changed. ` +
      'Stop all nodes; give each initial member a copy of the import, or set "join: true" on those that have none, ' +
      'and empty the data directories of the others (docs/migrating/import.md)',
  );
}
