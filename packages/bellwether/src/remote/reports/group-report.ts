import type { DivergenceStatus, GroupKind } from '@bellwether/cluster/internal';
import type { PairReport } from './node-view.ts';

/**
 * A named group as one node sees it. `leader` and `sessions` are null on a node without a replica.
 * Older releases report only the fields up to `sessions`. Node ids are server ids.
 */
export interface GroupReport {
  readonly name: string;
  /** The members of the cluster that hold it, or that it is moving to. */
  readonly nodes: readonly number[];
  /** The connection string: host:port,host:port, in the order of `nodes`. */
  readonly servers: string;
  readonly state:
    'serving' | 'moving' | 'noLeader' | 'catchingUp' | 'noPort' | 'opening' | 'elsewhere';
  readonly leader: number | null;
  readonly sessions: number | null;
  /** The nodes that it was placed on, members or not. Absent if it runs on all members. */
  readonly placedOn?: readonly number[];
  /** The nodes that it is moving away from. Present until a move is complete. */
  readonly leaving?: readonly number[];
  /** Absent unless the group is open on this node. */
  readonly replica?: ReplicaReport;
  /** The state of a repair of its replica on this node; absent without one. */
  readonly repair?: string;
  /** Present while its replicas differ. */
  readonly divergence?: DivergenceStatus;
  /**
   * Absent for a tree. A group with a kind has no `servers`. It is 'elsewhere' unless the program on
   * this node has opened it, and then has 0 `sessions`.
   */
  readonly kind?: GroupKind;
  /** The size of a database's files on this node. */
  readonly bytes?: number;
  /** The voters that give an application's group its minimum of copies. */
  readonly votersWanted?: number | undefined;
  /** Why the program on this node cannot use the group, as a sentence that names the group. */
  readonly problem?: string | undefined;
  /** In an application: the program has it open, and it serves. */
  readonly isInUse?: boolean;
}

/** Empty lists are left out, because a node may report thousands of groups. */
export interface ReplicaReport extends PairReport {
  readonly term: number;
  /** The index of the last applied entry. */
  readonly applied: number;
  /** The current voters; empty until the replica has joined. */
  readonly voters: readonly number[];
  readonly learners?: readonly number[];
  /** The members whose replicas are not connected to this one. */
  readonly disconnected?: readonly number[];
  /** On the leader: the followers that lack committed entries, with their last index. */
  readonly trailing?: readonly { readonly node: number; readonly index: number }[];
}
