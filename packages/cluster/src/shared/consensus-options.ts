import type { Given } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { HistorySettings, ScrubPace } from '@bellwether/storage';
import type { DetectionTiming } from './detection/limits.ts';
import type { LogRetention } from './retention.ts';
import type { PartitionTable } from './transport/partition-table.ts';
import type { PeerTls } from './transport/peer-tls.ts';
import type { ListenAddress } from './transport/transport.ts';
import type { PeerAddress } from './transport/transport.ts';

/**
 * 'spread' moves leaders away from slow or badly connected nodes, and balances those of named
 * groups. With 'manual', a node keeps what it leads for as long as it works.
 */
export type Placement = 'spread' | 'manual';

/** Startup options of the consensus. Plain data, so that it can be sent to another process. */
export interface ConsensusOptions {
  readonly id: NodeId;
  readonly clusterId: string;
  /**
   * The initial members, including this node. Once the log has a membership, these are only
   * addresses to try.
   */
  readonly members: readonly ConsensusMember[];
  /** 'joins': this node starts empty and waits to be added to an existing cluster. */
  readonly start: 'founds' | 'joins';
  /** 'starts': a node without data votes at once, at the risk of losing acknowledged writes. */
  readonly emptyVoter?: 'waits' | 'starts' | undefined;
  /** The listen address for peers; undefined if this node is the only member. */
  readonly listenOn: ListenAddress | undefined;
  /** TLS for peer connections. Default: plaintext. */
  readonly tls?: PeerTls | undefined;
  /**
   * An alternative to `tls`: TLS with a key derived from a shared secret. Two nodes connect if
   * their lists have a secret in common.
   */
  readonly secrets?: readonly string[] | undefined;
  /** See `SecurityOptions.isMigrating`. */
  readonly isMigrating?: boolean | undefined;
  /** Lets `bellwether/testing` partition nodes. */
  readonly partitionTable?: PartitionTable | undefined;
  /**
   * With 'memory' the node uses no files, and `dataDirectory` is only a label in messages. It
   * forgets its votes when it stops, so its id must never be used again. Default: 'disk'.
   */
  readonly storage?: 'disk' | 'memory' | undefined;
  readonly dataDirectory: string;
  /** A separate directory for the log, for example on its own disk. Default: `dataDirectory`. */
  readonly logDirectory?: string | undefined;
  readonly incarnation: number;
  readonly timing: ConsensusTiming & DetectionTiming;
  /** Enables lease reads. Default: false. */
  readonly leaseReads?: boolean | undefined;
  readonly retention?: LogRetention | undefined;
  /** Keeps old snapshots and segments for point-in-time recovery. Default: none are kept. */
  readonly history?: HistorySettings | undefined;
  /** Also takes snapshots while idle, before `retention` requires them: see QuietSnapshots. */
  readonly snapshotsWhenQuiet?: boolean;
  /** Removes a voter that is down this long, if at least three others exist and all are up. */
  readonly removeDeadAfterMs?: number | undefined;
  /** Swaps the roles of a voter that is down this long and a learner in its zone. */
  readonly replaceDeadAfterMs?: number | undefined;
  /** Checks, 100 ms apart, at which a new voter must keep up. Default: LIMITS.promotionChecks. */
  readonly promotionChecks?: number | undefined;
  /** If false, the node stops or refuses to start instead of repairing itself. Default: true. */
  readonly selfRepair?: boolean | undefined;
  /** Default: 'spread'. */
  readonly placement?: Placement | undefined;
  /** Defaults to DEFAULT_SCRUB, field by field. */
  readonly scrub?: Given<ScrubPace> | undefined;
  /** This node's zone. Default: the zone of its entry in `members`. */
  readonly zone?: string | undefined;
  /** True if the service talks to a witness. */
  readonly hasWitness?: boolean | undefined;
  /** The version that this node's state machine declares. */
  readonly stateMachineVersion?: number | undefined;
  /** True if the service keeps its state on disk: see DurableEvents. */
  readonly isDurable?: boolean | undefined;
}

/** A configured member and its peer address. */
export interface ConsensusMember extends PeerAddress {
  /** Default: 'voter'. A learner receives the log but never votes. */
  readonly role?: 'voter' | 'learner';
  /** Election priority. Default: 1. A node with priority 0 never seeks leadership. */
  readonly priority?: number;
  /** Free text that the member's service shares with the other nodes. */
  readonly note?: string;
  /** The member's zone. Once the member runs, its own settings take precedence. */
  readonly zone?: string | undefined;
}

/** Heartbeat and election timing. Must be the same on all nodes. */
export interface ConsensusTiming {
  /** Length of one tick in ms. */
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  /** The election timeout is drawn from [min, min + spread). */
  readonly electionTicksMin: number;
  readonly electionTicksSpread: number;
  /**
   * Bounds in ms of the silence after which a leader is suspected. The actual timeout adapts to how
   * regularly the leader's messages have been arriving. `Infinity` means never. Default: 200 and
   * 800.
   */
  readonly silenceMsMin: number;
  readonly silenceMsMax: number;
}
