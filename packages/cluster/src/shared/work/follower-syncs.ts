import type { NodeId } from '@bellwether/raft';

/** Counts the followers that caught up with this leader, from the log or from a snapshot. */
export class FollowerSyncs {
  byEntries = 0;
  bySnapshot = 0;
  readonly inProgress = new Map<NodeId, 'entries' | 'snapshot'>();

  /** The peer is being probed, because it has just connected or the leader is new. */
  onAsked(peer: NodeId): void {
    this.inProgress.set(peer, 'entries');
  }

  /** The peer needs entries that the log no longer has. */
  onSnapshotSent(peer: NodeId): void {
    this.inProgress.set(peer, 'snapshot');
  }

  /** The peer's log matches the leader's. */
  onAgreed(peer: NodeId): void {
    if (this.inProgress.size === 0) return;
    const by = this.inProgress.get(peer);
    if (by === 'entries') this.byEntries += 1;
    if (by === 'snapshot') this.bySnapshot += 1;
    this.inProgress.delete(peer);
  }

  /** Called when this node gains or loses leadership. */
  reset(): void {
    this.inProgress.clear();
  }
}
