import type { Given } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { HistoryBounds, ScrubPace } from '@bellwether/storage';
import type { DetectionTiming } from './detection/limits.ts';
import type { LogRetention } from './driver/snapshot-taker.ts';
import type { PartitionTable } from './transport/partition-table.ts';
import type { PeerTls } from './transport/peer-tls.ts';
import type { ListenAddress } from './transport/transport.ts';
import type { PeerAddress } from './transport/transport.ts';

/** Everything that the consensus is started with; plain data. */
export interface ConsensusOptions {
  readonly id: NodeId;
  readonly clusterId: string;
  /**
   * The members, this node among them, with which the cluster is founded. Once the log says who they
   * are, these are only addresses to try.
   */
  readonly members: readonly ConsensusMember[];
  /** 'joins': the cluster exists; this node begins with nothing and waits until it is made a member. */
  readonly start: 'founds' | 'joins';
  /** 'starts': a node without data votes at once, at the risk of losing acknowledged writes. */
  readonly emptyVoter?: 'waits' | 'starts' | undefined;
  /** The founders that must be heard before an empty one is elected; 'majority' when absent. */
  readonly firstElection?: 'majority' | 'all' | undefined;
  /** Where to listen for the peers; undefined when this is the only member. */
  readonly listenOn: ListenAddress | undefined;
  /** How it speaks with its peers; in clear when absent. */
  readonly tls?: PeerTls | undefined;
  /** Lets `bellwether/testing` separate nodes. */
  readonly partitionTable?: PartitionTable | undefined;
  readonly dataDirectory: string;
  /** For the log alone, perhaps on a disk of its own; in `dataDirectory` when absent. */
  readonly logDirectory?: string | undefined;
  readonly incarnation: number;
  readonly timing: ConsensusTiming & DetectionTiming;
  /** Whether the cluster has leases; false when absent. */
  readonly leaseReads?: boolean | undefined;
  readonly retention?: LogRetention | undefined;
  /** Keeps retired snapshots and segments for point-in-time recovery; none when absent. */
  readonly history?: HistoryBounds | undefined;
  /** Also takes snapshots before `retention` asks for them: see QuietSnapshots. */
  readonly snapshotsWhenQuiet?: boolean;
  /** After this long a dead voter is removed, if all others live and they are three at least; never when absent. */
  readonly removeDeadAfterMs?: number | undefined;
  /** After so long a dead voter changes roles with a learner of its zone; never when absent. */
  readonly replaceDeadAfterMs?: number | undefined;
  /** False: the node stops, or refuses to start, instead of repairing itself. True when absent. */
  readonly selfRepair?: boolean | undefined;
  /** DEFAULT_SCRUB for what is absent. */
  readonly scrub?: Given<ScrubPace> | undefined;
  /** This node's; that of its entry in `members` when absent. */
  readonly zone?: string | undefined;
  /** The version that this node's state machine declares. */
  readonly stateMachineVersion?: number | undefined;
}

/** A member as settings name it, and where it listens for its peers. */
export interface ConsensusMember extends PeerAddress {
  /** 'voter' when absent. A learner receives the log and never votes. */
  readonly role?: 'voter' | 'learner';
  /** Election priority, 1 when absent; 0 never leads of its own accord. */
  readonly priority?: number;
  /** What its service wants the others to know; nothing when absent. */
  readonly note?: string;
  /** Its zone, until it runs: from then on its own settings count. */
  readonly zone?: string | undefined;
}

/** How fast a node beats, and how soon it loses its patience; the same on all nodes. */
export interface ConsensusTiming {
  /** Length of one tick in ms. */
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  /** An election time-out is drawn from [electionTicksMin, electionTicksMin + electionTicksSpread). */
  readonly electionTicksMin: number;
  readonly electionTicksSpread: number;
  /**
   * A silent leader is suspected after a time within these bounds, which depends on how regularly it was
   * heard before. In ms.
   */
  readonly silenceMsMin: number;
  readonly silenceMsMax: number;
}
