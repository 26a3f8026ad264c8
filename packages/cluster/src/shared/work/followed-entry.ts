import { Summary } from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import { type PeerSummaries, summaryOf } from './peer-summaries.ts';

/** The longest wait for a peer's acknowledgement before the next entry is sampled. */
const FOLLOWED_MS_MAX = 1_000;

/**
 * Samples one of the leader's entries at a time: the time until each peer has it on disk, and until
 * it is committed. The next is sampled when all have answered, so that the slowest peer is measured
 * as often as the others.
 */
export class FollowedEntry {
  readonly majorityMs = new Summary();
  readonly peerMs: PeerSummaries = new Map();
  readonly #awaited = new Set<NodeId>();
  /** 0 if no entry is being sampled. */
  #index: LogIndex = 0;
  #isCommitted = true;
  #sinceMs = 0;

  /** Entries up to `index` were sent to `peers`. */
  onSent(index: LogIndex, peers: ReadonlySet<NodeId>, clockMs: () => number): void {
    if (!this.#isCommitted) return;
    const nowMs = clockMs();
    if (this.#awaited.size > 0 && nowMs - this.#sinceMs < FOLLOWED_MS_MAX) return;
    this.#index = index;
    this.#isCommitted = false;
    this.#sinceMs = nowMs;
    this.#awaited.clear();
    for (const peer of peers) this.#awaited.add(peer);
  }

  onCommitted(index: LogIndex, clockMs: () => number): void {
    if (this.#isCommitted || index < this.#index) return;
    this.#isCommitted = true;
    this.majorityMs.add(clockMs() - this.#sinceMs);
  }

  /** The peer has everything up to `index` on disk. */
  onAcknowledged(peer: NodeId, index: LogIndex, clockMs: () => number): void {
    if (index < this.#index || !this.#awaited.delete(peer)) return;
    summaryOf(this.peerMs, peer).add(clockMs() - this.#sinceMs);
  }

  /** Called when this node gains or loses leadership. */
  reset(): void {
    this.#awaited.clear();
    this.#isCommitted = true;
  }
}
