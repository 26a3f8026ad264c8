import type { Coordinator } from './coordinator.ts';
import type { Checkpoint } from './digest-history.ts';
import { decodeDigestReport, encodeDigestReport } from './digest-report.ts';
import { DIGESTS_REPORTED_MAX } from './limits.ts';

/** Describes how this node's state differs from that of other nodes. */
export interface Divergence {
  /** The last index at which the states are known to match; 0 if there is none. */
  readonly sameAt: number;
  /** The first index at which they are known to differ. */
  readonly differsAt: number;
  /** The nodes whose state differs. */
  readonly differing: readonly number[];
  /**
   * `outvoted`: a majority of voters agrees on another state. `undecided`: there is no majority.
   */
  readonly verdict: 'outvoted' | 'undecided';
}

/** The recent reports of one peer. */
interface Peer {
  /** Checkpoints that this node has not reached yet. */
  waiting: readonly Checkpoint[];
  /** The last index at which the digests matched. */
  sameAt: number;
  /** The peer's mismatching digests, oldest first. Cleared when they match again. */
  differing: readonly Checkpoint[];
}

/**
 * Compares this node's digests with its peers' at equal indexes. Every node does this for itself,
 * and concludes that it is wrong if a majority of the voters agrees on a different state.
 */
export class ReplicaWatch {
  private readonly coordinator: Coordinator;
  private readonly voters: () => readonly number[];
  private readonly peers = new Map<number, Peer>();
  /** Digests up to here have been reported. */
  private reportedIndex = 0;

  /** @param voters returns the ids of the current voters, including this node if it is one */
  constructor(coordinator: Coordinator, voters: () => readonly number[]) {
    this.coordinator = coordinator;
    this.voters = voters;
  }

  /**
   * Returns the checkpoints since the last report, or undefined if there are none. It ends with the
   * current digest, so that the last changes before an idle period are compared too.
   */
  report(): Uint8Array | undefined {
    const { lastAppliedIndex, digests } = this.coordinator;
    const now = this.coordinator.digestAt(lastAppliedIndex);
    if (now === undefined || lastAppliedIndex <= this.reportedIndex) return undefined;
    const { a, b } = now;
    const past = digests.between(
      this.reportedIndex,
      lastAppliedIndex - 1,
      DIGESTS_REPORTED_MAX - 1,
    );
    this.reportedIndex = lastAppliedIndex;
    return encodeDigestReport([...past, { index: lastAppliedIndex, a, b }]);
  }

  /** Stores a peer's report. */
  onReport(from: number, bytes: Uint8Array): void {
    const checkpoints = decodeDigestReport(bytes);
    const peer = this.peers.get(from) ?? { waiting: [], sameAt: 0, differing: [] };
    this.peers.set(from, peer);
    peer.waiting = newest([...peer.waiting, ...checkpoints]);
  }

  /** Forgets all findings after the state was restored from another node. */
  onRestore(): void {
    for (const peer of this.peers.values()) {
      peer.differing = [];
      peer.sameAt = 0;
    }
    this.reportedIndex = 0;
  }

  /** Forgets former members. A peer that is ahead may have joined in an entry still to come. */
  keepOnly(members: readonly number[]): void {
    for (const [id, { waiting }] of this.peers) {
      if (waiting.length === 0 && !members.includes(id)) this.peers.delete(id);
    }
  }

  /** Compares the pending checkpoints. Returns a divergence on every call while it lasts. */
  judge(): Divergence | undefined {
    for (const peer of this.peers.values()) this.compare(peer);
    const differing = [...this.peers].filter(([, peer]) => peer.differing.length > 0);
    if (differing.length === 0) return undefined;
    return {
      sameAt: Math.min(...differing.map(([, { sameAt }]) => sameAt)),
      differsAt: Math.min(...differing.map(([, peer]) => peer.differing[0]!.index)),
      differing: differing.map(([id]) => id),
      verdict: this.majorityAgainst().length > 0 ? 'outvoted' : 'undecided',
    };
  }

  private compare(peer: Peer): void {
    const { lastAppliedIndex } = this.coordinator;
    const found: Checkpoint[] = [];
    let hasAgreed = false;
    for (const checkpoint of peer.waiting) {
      const own = this.coordinator.digestAt(checkpoint.index);
      if (own === undefined) continue;
      if (own.a !== checkpoint.a || own.b !== checkpoint.b) {
        found.push(checkpoint);
      } else if (found.length === 0) {
        peer.sameAt = Math.max(peer.sameAt, checkpoint.index);
        hasAgreed = true;
      }
    }
    if (found.length > 0) peer.differing = newest([...peer.differing, ...found]);
    else if (hasAgreed) peer.differing = [];
    peer.waiting = peer.waiting.filter(({ index }) => index > lastAppliedIndex);
  }

  /** Returns the majority of voters that agrees on another state, or an empty list. */
  majorityAgainst(): readonly number[] {
    const voters = this.voters();
    const votes = new Map<string, number[]>();
    for (const [id, { differing }] of this.peers) {
      if (!voters.includes(id)) continue;
      for (const { index, a, b } of differing) {
        const opinion = `${index} ${a} ${b}`;
        votes.set(opinion, [...(votes.get(opinion) ?? []), id]);
      }
    }
    return [...votes.values()].find((ids) => ids.length * 2 > voters.length) ?? [];
  }
}

/** Bounds a list of checkpoints. */
function newest(checkpoints: readonly Checkpoint[]): readonly Checkpoint[] {
  return checkpoints.slice(-DIGESTS_REPORTED_MAX);
}
