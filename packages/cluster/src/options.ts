import type { Given } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { ScrubPace } from '@bellwether/storage';
import { silenceBoundsFor } from './detection/limits.ts';
import type { LogRetention } from './driver/snapshot-taker.ts';
import { EMBEDDING_LIMITS } from './embedding/limits.ts';
import type { Divergence } from './embedding/replica-comparison.ts';
import type { ClusterError } from './errors.ts';
import { LIMITS } from './limits.ts';
import type { Leadership } from './service.ts';
import type { StateMachine } from './state-machine.ts';
import type { ConsensusMember, ConsensusTiming } from './consensus-options.ts';
import type { PeerTls } from './transport/peer-tls.ts';

/** How a node of an embedded cluster is started. */
export interface ClusterOptions<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> {
  /** This node; one of `peers`. */
  readonly id: NodeId;
  /**
   * The members with which the cluster is founded, this node among them, and the addresses at which
   * they listen for each other. Later the members are those that the log names (see `addNode`).
   */
  readonly peers: readonly ConsensusMember[];
  /**
   * 'joins' on a node that is new in a cluster that runs: it begins with nothing, and waits until
   * `addNode` was called for it elsewhere. 'founds' when absent.
   */
  readonly start?: 'founds' | 'joins';
  /** Where this node keeps its log and snapshots; created when missing. */
  readonly dataDir: string;
  /** For the log alone, so that it can have a disk of its own; it is in `dataDir` when absent. */
  readonly dataLogDir?: string;
  /** New, without any state: what there was comes from the snapshot and the log. */
  readonly stateMachine: StateMachine<Command, Result, Query, Answer>;
  /** Guards against joining the wrong cluster; the same on all nodes. 'bellwether' when absent. */
  readonly clusterId?: string;
  /** TLS between the nodes; they speak in clear when absent. */
  readonly tls?: PeerTls | undefined;
  /** How soon a silent leader is suspected; the same on all nodes. DEFAULT_TIMING for what is absent. */
  readonly timing?: Partial<ConsensusTiming>;
  /**
   * Allows reads with consistency 'lease'; the same on all nodes. It costs failover time: nobody is elected
   * before the lease that the old leader may hold has run out (`electionTicksMin`, a second unless set).
   */
  readonly leaseReads?: boolean;
  /**
   * Catches state machines that are not deterministic: nodes compare what commands return (results), and
   * the whole state every 64 entries besides (state: for tests, and for small states). A node that a
   * majority contradicts rebuilds its state, and stops with DIVERGED if that keeps happening or
   * `selfRepair` is false. Absent: results, unless NODE_ENV is production.
   */
  readonly compareReplicas?: 'off' | 'results' | 'state';
  /**
   * Tries `snapshot` and `restore` at the start, and a few times among the first commands of a new
   * log, so that a broken pair fails at once. True when absent, unless NODE_ENV is production.
   */
  readonly checkSnapshots?: boolean | undefined;
  /**
   * The default `timeoutMs` of every call. If it is not set, calls wait until a quorum is available.
   */
  readonly requestTimeoutMs?: number | undefined;
  /**
   * How long the program may block its event loop and stay the leader; 5,000 when absent. After that,
   * leadership moves to a node that responds.
   */
  readonly eventLoopBlockMsMax?: number | undefined;
  /**
   * Log entries that are not applied, by the ids that STATE_MACHINE_FAILED names. For an entry that
   * stops every node; the same on all nodes.
   */
  readonly skipEntries?: readonly string[] | undefined;
  /**
   * What may be under way at once through this node; more is refused with OVERLOADED. DEFAULT_LIMITS for
   * what is absent.
   */
  readonly limits?: Partial<EmbeddingLimits>;
  /**
   * A voter that has not been there for this long is removed by itself, if all others are and they are
   * three at least; never when absent. The same on all nodes.
   */
  readonly removeDeadAfterMs?: number;
  /**
   * A voter that has not been there for so long changes roles with a standby: a learner of its zone that
   * keeps up, and whose priority is not 0. Never when absent. The same on all nodes.
   */
  readonly replaceDeadAfterMs?: number;
  /**
   * What this node fails together with: a rack, an availability zone. All nodes find it in `members`.
   * That of its entry in `peers` when absent.
   */
  readonly zone?: string | undefined;
  /**
   * When nodes with empty directories bootstrap a new cluster: once a majority of the voters in
   * `peers` is there and has no data, or only once all are. With 'all', two nodes that have lost
   * their disks cannot begin a second history while the third is down. 'majority' when absent.
   */
  readonly firstElection?: 'majority' | 'all' | undefined;
  /**
   * Whether the node repairs a damaged data directory or a diverged state by itself, and waits for
   * space on a full disk. With false it stops, or refuses to start. True when absent.
   */
  readonly selfRepair?: boolean | undefined;
  /** The pace of the background check of this node's files: every 5 minutes, at 1 MiB/s. */
  readonly scrub?: Given<ScrubPace> | undefined;
  /** When snapshots are taken and what of the log is kept; DEFAULT_RETENTION for what is absent. */
  readonly retention?: Partial<LogRetention>;
  /**
   * Called when another node leads and serves, at once when this one leads, serves, or leads no longer, and when two
   * ticks after the loss of a leader there is none.
   */
  readonly onLeadership?: (leadership: Leadership) => void;
  /** Replicas were found to differ; a process warning when absent. */
  readonly onDivergence?: (divergence: Divergence) => void;
  /** A line for the log. */
  readonly onEvent?: ((text: string) => void) | undefined;
  /**
   * The node can't go on: it has stopped, its promises are rejected, and the process should end. Absent,
   * and without a listener for `error`: an uncaught exception.
   */
  readonly onFatal?: (error: ClusterError) => void;
}

/** What may be under way at once through one node. */
export interface EmbeddingLimits {
  /** Commands; 65,536 when absent. */
  readonly proposalsMax: number;
  /** Their bytes; 64 MiB when absent. */
  readonly proposalBytesMax: number;
  /** Reads; 65,536 when absent. */
  readonly readsMax: number;
}

export const DEFAULT_LIMITS: EmbeddingLimits = {
  proposalsMax: EMBEDDING_LIMITS.proposalsMax,
  proposalBytesMax: EMBEDDING_LIMITS.proposalBytesMax,
  readsMax: EMBEDDING_LIMITS.readsMax,
};

/** Fills in what is not given; the bounds of silence follow from the time between two beats. */
export function completeTiming(given: Given<ConsensusTiming> = {}): ConsensusTiming {
  const clock = {
    tickMs: given.tickMs ?? LIMITS.tickMs,
    heartbeatTicks: given.heartbeatTicks ?? LIMITS.heartbeatTicks,
    electionTicksMin: given.electionTicksMin ?? LIMITS.electionTicksMin,
    electionTicksSpread: given.electionTicksSpread ?? LIMITS.electionTicksSpread,
  };
  const bounds = silenceBoundsFor(clock.tickMs * clock.heartbeatTicks);
  const silenceMsMin = given.silenceMsMin ?? bounds.silenceMsMin;
  const silenceMsMax = given.silenceMsMax ?? Math.max(bounds.silenceMsMax, silenceMsMin);
  return { ...clock, silenceMsMin, silenceMsMax };
}

export const DEFAULT_TIMING: ConsensusTiming = completeTiming();
