import type { Given } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { NodeSettings } from '../service/node-settings.ts';
import { silenceBoundsFor } from '../shared/detection/limits.ts';
import { EMBEDDING_LIMITS } from '../shared/embedding/limits.ts';
import type { Divergence } from './embedding/replica-comparison.ts';
import type { ClusterError } from '../shared/errors.ts';
import { LIMITS } from '../shared/limits.ts';
import type { Leadership } from '../shared/service.ts';
import type { AnyStateMachine } from '../shared/state-machine.ts';
import type { ConsensusMember, ConsensusTiming } from '../shared/consensus-options.ts';
import type { PeerTls } from '../shared/transport/peer-tls.ts';
import type { HistoryBounds } from '@bellwether/storage';
import { historyBoundsOf, type RecoveryOptions } from '../service/backup/settings.ts';
import { databaseFactsOf } from './database-facts.ts';

/**
 * Options for starting a node of an embedded cluster. `nodeId` and `join: true` are aliases for
 * `id` and `start: 'joins'`.
 */
export interface ClusterOptions<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
>
  extends NodeSettings, RecoveryOptions {
  /** This node's id. Must be in `peers`. */
  readonly id: NodeId;
  /**
   * The initial members and their peer addresses, including this node. A new cluster starts once
   * all voters among them run. From then on, the membership stored in the log takes precedence (see
   * `addNode`).
   */
  readonly peers: readonly ConsensusMember[];
  /**
   * 'founds' (the default) bootstraps a new cluster. Use 'joins' to enter a running one: the node
   * starts empty and waits until `addNode` is called for it on another node.
   */
  readonly start?: 'founds' | 'joins';
  /** A fresh instance. Unless it is durable, its state is rebuilt from the snapshot and the log. */
  readonly stateMachine: AnyStateMachine<Command, Result, Query, Answer>;
  /** Guards against joining the wrong cluster. The same on all nodes. Default: 'bellwether'. */
  readonly clusterId?: string;
  /** TLS between the nodes. Beyond loopback, a node needs this, `secret` or `allowPlaintext`. */
  readonly tls?: PeerTls | undefined;
  /**
   * Instead of `tls`: a random string of at least 16 characters, which authenticates the nodes and
   * encrypts their traffic. To rotate it, restart the nodes with `[old, new]`, and then with `new`.
   */
  readonly secret?: string | readonly string[] | undefined;
  /**
   * Allows a port for peers beyond loopback that accepts them without a secret or a certificate.
   * With 'migrating', a node that has a secret also works with peers that have none, so that a running
   * cluster can get its first one. Default: false.
   */
  readonly allowPlaintext?: boolean | 'migrating' | undefined;
  /** Heartbeat and failure detection timing. The same on all nodes. Default: DEFAULT_TIMING. */
  readonly timing?: Partial<ConsensusTiming>;
  /**
   * Allows reads with consistency 'lease'. Must be the same on all nodes. Slows failover: no new
   * leader is elected until the old leader's lease has expired (`electionTicksMin`, one second by
   * default).
   */
  readonly leaseReads?: boolean;
  /**
   * Detects non-deterministic state machines. With 'results', nodes compare command results, or a
   * sample if all would take more than 5% of the time. With 'state', they compare all results, and
   * the whole state every 64 entries, which suits tests and small states.
   * A node that differs from the majority rebuilds its state; it stops with DIVERGED if
   * that keeps happening or `selfRepair` is false. Default: 'results'.
   */
  readonly compareReplicas?: 'off' | 'results' | 'state';
  /**
   * Tests `snapshot` and `restore` at startup and a few times during the first commands of a new
   * log, so that a bug in them shows early. Default: true. Durable
   * state machines are not checked.
   *
   * It tries the empty state, and that after 1, 4, 16 and up to 1,024 commands while a snapshot is
   * at most 1 MiB. It compares the snapshot or `digest`, and the answers to the latest queries. A
   * difference stops the node with STATE_MACHINE_FAILED, and leaves the log intact. A changed
   * public field, or 16 commands without effect on the snapshot, causes a `SnapshotWarning`.
   */
  readonly checkSnapshots?: boolean | undefined;
  /**
   * The default `timeoutMs` of every call. If it is not set, calls wait until a quorum is available.
   */
  readonly requestTimeoutMs?: number | undefined;
  /**
   * The longest time that the program may block its event loop and remain the leader. After that,
   * leadership moves to a responsive node. Default: 5,000.
   */
  readonly eventLoopBlockMsMax?: number | undefined;
  /**
   * Log entries to skip, by the ids that STATE_MACHINE_FAILED reports. Use it for an entry that
   * crashes every node. Must be the same on all nodes.
   */
  readonly skipEntries?: readonly string[] | undefined;
  /**
   * Limits on this node's pending requests. Further requests fail with OVERLOADED. Default:
   * DEFAULT_LIMITS.
   */
  readonly limits?: Partial<EmbeddingLimits>;
  /**
   * Called when this node becomes the leader, starts serving or steps down; when another leader
   * starts serving; and when there is still no leader two ticks after one was lost.
   */
  readonly onLeadership?: (leadership: Leadership) => void;
  /** Called when replicas differ. Default: emits a process warning. */
  readonly onDivergence?: (divergence: Divergence) => void;
  /**
   * Receives log messages. Without it, the process gets a `ClusterDataWarning` for damage at
   * startup, a blocked repair, a peer with another history, or a lack of disk space or file
   * descriptors.
   */
  readonly onEvent?: ((text: string) => void) | undefined;
  /**
   * Called when a fatal error has stopped the node and rejected its promises. The process should
   * exit. Without this callback or an `error` listener, the error is an uncaught exception.
   */
  readonly onFatal?: (error: ClusterError) => void;
}

/** Limits on the pending requests of one node. */
export interface EmbeddingLimits {
  /** Pending commands. Default: 65,536. */
  readonly proposalsMax: number;
  /** Total size of pending commands. Default: 64 MiB. */
  readonly proposalBytesMax: number;
  /** Pending reads. Default: 65,536. */
  readonly readsMax: number;
}

export const DEFAULT_LIMITS: EmbeddingLimits = {
  proposalsMax: EMBEDDING_LIMITS.proposalsMax,
  proposalBytesMax: EMBEDDING_LIMITS.proposalBytesMax,
  readsMax: EMBEDDING_LIMITS.readsMax,
};

/** Fills in defaults. The silence bounds are derived from the heartbeat interval. */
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

/** Only a database's history can be read, so other nodes keep none unless they are asked to. */
export function historyOf(
  options: RecoveryOptions & { readonly stateMachine: object },
): HistoryBounds | undefined {
  const isKept = options.history !== undefined || databaseFactsOf(options.stateMachine);
  return isKept ? historyBoundsOf(options) : undefined;
}
