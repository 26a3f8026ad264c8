import type { NodeId } from '@bellwether/raft';
import type { ClusterError } from '../../shared/errors.ts';
import type { MembersChange } from '../../shared/membership/members.ts';
import type { WitnessPort } from '../witness/record-client.ts';
import type { WitnessedNode } from '../witness/record-keeper.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import type { Address, Announcement, ClusterName, ProbeResult } from './announcement.ts';

/** The settings of one replica's formation. */
export interface FormationSettings {
  readonly name: string;
  readonly address: Address;
  /** True if the addresses come from DNS, whose answers may lag. */
  readonly isDynamic: boolean;
  /** A bootstrap needs a majority of this many replicas. */
  readonly expectedReplicas: number;
  /** True if `expectedReplicas` is the length of a list of hosts that each run several replicas. */
  readonly countsHosts?: boolean | undefined;
  /** The addresses that other replicas on this host may have, although discovery does not list them. */
  readonly siblings?: readonly Address[] | undefined;
  readonly maxVoters: 3 | 5;
  readonly minCopies?: number | undefined;
  readonly probationMs?: number | undefined;
  /** True if replicas keep their log, and with it their id, over a restart. */
  readonly isDurable: boolean;
  /** True if the environment has a witness. */
  readonly hasWitness?: boolean | undefined;
  /** With a witness: 16 bits of each secret's hash, which tell deployments of one name apart. */
  readonly secretTags?: readonly number[] | undefined;
  /** True if the data directory is the output of a restore or a recovery. */
  readonly isRestored?: boolean | undefined;
  readonly recoverAfterMs?: number | undefined;
  readonly holdMs?: HoldTimes | undefined;
  /** The cluster of other replicas in the same `dataDir`. A new replica may only join that one. */
  readonly storedCluster?: { readonly id: string; readonly paths: string } | undefined;
}

/** How long a replica may rely on a lock after the last commit. */
export interface HoldTimes {
  /** With and without its peers. */
  readonly connected: number;
  readonly cutOff: number;
  /** On a patient one, unless `endPatientHolds` is called. Default: it has none. */
  readonly patient?: number;
}

/** A replica's place in its cluster. A durable replica stores it beside its log. */
export interface ReplicaRecord {
  readonly id: NodeId;
  readonly cluster: ClusterName;
  readonly start: 'founds' | 'joins';
}

/** How to start a node. */
export interface NodePlan extends ReplicaRecord {
  /** The consensus addresses of this node and of the members that it knows. */
  readonly members: readonly PeerAddress[];
  /** A node that bootstraps starts its fencing tokens above this. */
  readonly tokenFloor?: number | undefined;
}

/** The counter from which a cluster derives its fencing tokens. */
export interface FencingTokens {
  readonly highest: number;
  /** More than it advances in a few seconds. */
  readonly margin: number;
  /** Requests a higher value, and that all holders start again. The outcome shows in `highest`. */
  raiseAbove(floor: number): void;
}

/** A running node, as the formation controls it. */
export interface ManagedNode extends WitnessedNode {
  readonly tokens: FencingTokens;
  /** The time for which a learner must keep up before it can vote. */
  readonly promotionMs: number;
  /** Requests a change. Its outcome shows in `status`. */
  changeMembers(change: MembersChange): void;
  setAddresses(addresses: readonly PeerAddress[]): void;
  /** True while a named group needs this node to follow the members; undefined if it has none. */
  isMovingVotes?(): boolean | undefined;
  /** The entries that its open named groups have committed. */
  groupEntries?(): number;
  /** True if all its groups are known to hold no data. */
  isBlank?(): boolean;
  /** A suspended node leads no group, and its holds end. */
  setSuspended(isSuspended: boolean): void;
  /** Called repeatedly while a survivor may be about to restart the cluster. */
  endPatientHolds?(): void;
  /** Writes the state to a file, and passes on its path. A node without a disk must have this. */
  saveState?(done: (result: string | Error) => void): void;
}

/** Everything that a formation needs from outside. The simulator supplies its own. */
export interface FormationEnvironment {
  readonly witness?: WitnessPort | undefined;
  /** Monotonic. */
  nowMs(): number;
  /** Returns an id that no replica has ever had. */
  newNodeId(): NodeId;
  newClusterId(): string;
  /** Resolves the discovery setting to addresses, or to the reason why that failed. */
  lookUp(done: (result: readonly Address[] | string) => void): void;
  probe(address: Address, request: Announcement, done: (result: ProbeResult) => void): void;
  /**
   * Starts a node in place of the current one, if any. A node that bootstraps a cluster which
   * replaces another starts with the state of the current node.
   */
  startNode(plan: NodePlan, done: (node: ManagedNode) => void): void;
  /** With a witness: stores that the cluster which this replica has bootstrapped may serve. */
  establish?(done: () => void): void;
  /** Stops the current node, whose state is no longer needed. */
  stopNode(): void;
  onEvent(text: string, level: 'info' | 'warn'): void;
  /** The formation continues. WRONG_SECRET and DATA_DIR_FAILED should end a start. */
  onError(error: ClusterError): void;
}
