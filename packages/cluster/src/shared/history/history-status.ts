import type { LogIndex, NodeId } from '@bellwether/raft';
import type { Identity, IdentityOrigin } from '@bellwether/storage';

/** The history that a node holds. */
export interface HistoryStatus {
  /** The cluster's identity. Undefined before the first commit, and until an upgrade is complete. */
  readonly id: string | undefined;
  readonly origin: IdentityOrigin | undefined;
  /** A readable form: `history 3f2a9c01d4e7b655 (bootstrap)`. */
  readonly description: string;
  /** The peers that are refused because they hold a different history. */
  readonly foreign: readonly ForeignPeer[];
  /** Absent on a node without a disk. */
  readonly disk?: DiskStatus | undefined;
  /** Set if the cluster has other voters, but this node would bootstrap alone on an empty disk. */
  readonly mayStartAlone?: true;
}

/** The identity of a node's data directory. */
export interface DiskStatus {
  readonly id: string;
  /** Rises each time that the node copies its data from its peers. */
  readonly generation: number;
  /** The last time that it did so in place of data that it once had. */
  readonly repair?: DiskRepair | undefined;
}

export interface DiskRepair {
  /** The state of the directory at that time. */
  readonly found: 'empty' | 'damaged' | 'outdated';
  /** In ms since 1970. */
  readonly atMs: number;
}

export interface ForeignPeer {
  readonly nodeId: NodeId;
  readonly id: string | undefined;
  readonly description: string;
  /** Set if that peer has dialled this node as a member that has taken part in its history. */
  readonly hasMetThisNode?: true;
  /** @internal The committed identity of such a peer. */
  readonly identity?: Identity | undefined;
}

/** An automatic repair in progress. */
export interface RepairStatus {
  readonly cause: 'emptyDisk' | 'damage' | 'diverged' | 'diskFull' | 'filesLost';
  /**
   * - outdatedDisk: the `emptyDisk` has data, but was replaced or went back in time.
   * - conflict: the node has `diverged` in its committed entries, and keeps them.
   * - noDescriptors: the `diskFull` node lacks file descriptors, and not space.
   */
  readonly finding?: 'outdatedDisk' | 'conflict' | 'noDescriptors' | undefined;
  /**
   * - waiting: for its peers, or for space on its disk.
   * - copying: from a peer.
   * - rewriting: a damaged file, from the state in memory. The node keeps serving. Or lost files,
   *   from their open descriptors, while the node's writes wait.
   * - blocked: no safe repair exists, and an operator has to act.
   */
  readonly phase: 'waiting' | 'copying' | 'rewriting' | 'blocked';
  /** Describes the current step, or the operator's options. */
  readonly message: string;
  /** While copying: the repair is complete when the log reaches this index. */
  readonly targetIndex?: LogIndex | undefined;
}
