import type { LogIndex, NodeId } from '@bellwether/raft';
import type { IdentityOrigin } from '@bellwether/storage';

/** The history that a node holds. */
export interface HistoryStatus {
  /** The cluster's identity. Undefined before the first commit, and until an upgrade is complete. */
  readonly id: string | undefined;
  readonly origin: IdentityOrigin | undefined;
  /** For people: `history 3f2a9c01d4e7b655 (bootstrap)`. */
  readonly description: string;
  /** The peers that are refused because they hold another history. */
  readonly foreign: readonly ForeignPeer[];
}

export interface ForeignPeer {
  readonly nodeId: NodeId;
  readonly id: string | undefined;
  readonly description: string;
}

/** A repair that a node is doing by itself. */
export interface RepairStatus {
  readonly cause: 'emptyDisk' | 'damage' | 'diverged' | 'diskFull';
  /**
   * - waiting: for its peers, or for space on its disk.
   * - copying: from a peer.
   * - rewriting: a damaged file, from the state in memory. The node serves meanwhile.
   * - blocked: no safe repair exists, and an operator has to act.
   */
  readonly phase: 'waiting' | 'copying' | 'rewriting' | 'blocked';
  /** What the node is doing, or what the operator can do. */
  readonly message: string;
  /** While it copies: the node is repaired when its log reaches this index. */
  readonly targetIndex?: LogIndex | undefined;
}
