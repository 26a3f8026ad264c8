import { Summary } from '@bellwether/basics';
import type { Entry, LogIndex, NodeId, RaftNode, RaftStatus, Ready, Term } from '@bellwether/raft';
import type { Clock } from '../clock.ts';
import { commandTimeMs } from '../command.ts';
import { forgetFormerMembers } from '../membership/former-members.ts';
import type { Transport } from '../transport/transport.ts';
import type { PeerMessage } from '../wire/peer-message.ts';
import type { ConsensusWork } from './consensus-work.ts';
import { FollowedEntry } from './followed-entry.ts';
import { FollowerSyncs } from './follower-syncs.ts';
import { measuredPeers, type PeerSummaries, summaryOf } from './peer-summaries.ts';

interface Owner {
  readonly core: RaftNode;
  readonly transport: Pick<Transport, 'isConnected'>;
  /** `timeMs` is the cluster time, if this node knows it. */
  readonly health: { readonly timeMs: number | undefined };
}

/** Collects the metrics of a node's consensus, per batch. */
export class WorkCounts {
  readonly #owner: Owner;
  readonly #nowMs: () => number;
  readonly #entriesAtStart: number;
  readonly #followed = new FollowedEntry();
  readonly #syncs = new FollowerSyncs();
  readonly #backlog: PeerSummaries = new Map();
  readonly #connected = new Set<NodeId>();
  readonly #flushQueueMs = new Summary();
  readonly #flushMs = new Summary();
  readonly #durableMs = new Summary();
  readonly #flushEntries = new Summary();
  readonly #admissionMs = new Summary();
  readonly #admissionQueue = new Summary();
  readonly #arrivalMs = new Summary();
  readonly #commitMs = new Summary();
  readonly #snapshotMs = new Summary();
  readonly #restoreMs = new Summary();
  #written = 0;
  #proposed = 0;
  #proposalsCommitted = 0;
  #received = 0;
  #commitsReceived = 0;
  /** The newest term that this node has led, or 0. */
  #ledTerm: Term = 0;
  #admissionSinceMs = 0;
  #snapshotSinceMs = 0;
  #restoreSinceMs = 0;

  /**
   * @param snapshotIndex the index of the snapshot from which this node starts, or 0
   * @param lastIndex the end of its log
   */
  constructor(owner: Owner, clock: Clock, snapshotIndex: LogIndex, lastIndex: LogIndex) {
    this.#owner = owner;
    this.#nowMs = () => clock.nowMs();
    this.#entriesAtStart = lastIndex - snapshotIndex;
    // Every start counts, even without a snapshot to restore.
    if (snapshotIndex === 0) this.#restoreMs.add(0);
  }

  onReady({ entries, committedEntries }: Ready): void {
    const { role, term } = this.#owner.core;
    this.#written += entries.length;
    this.#addAge(this.#commitMs, committedEntries.at(-1));
    if (role !== 'leader') {
      this.#received += entries.length;
      this.#commitsReceived += committedEntries.length;
      return this.#addAge(this.#arrivalMs, entries.at(-1));
    }
    if (term !== this.#ledTerm) this.#onElected(term);
    this.#proposed += entries.length;
    this.#proposalsCommitted += committedEntries.length;
    this.#follow(entries.at(-1), committedEntries.at(-1));
  }

  onMessage(message: PeerMessage): void {
    if (message.type !== 'AppendEntriesResponse' || !message.accepted) return;
    this.#followed.onAcknowledged(message.from, message.index, this.#nowMs);
    this.#syncs.onAgreed(message.from);
  }

  onConnected(peer: NodeId): void {
    this.#connected.add(peer);
    if (this.#owner.core.role === 'leader') this.#syncs.onAsked(peer);
  }

  onDisconnected(peer: NodeId): void {
    this.#connected.delete(peer);
  }

  onSnapshotSent(peer: NodeId): void {
    this.#syncs.onSnapshotSent(peer);
  }

  /** Commands have arrived at this leader. */
  onAdmissionBegin(): void {
    this.#admissionSinceMs = this.#nowMs();
  }

  /** The commands were proposed, except for `waiting` of them. */
  onAdmissionEnd(waiting: number): void {
    if (this.#owner.core.role !== 'leader') return;
    this.#admissionMs.add(this.#nowMs() - this.#admissionSinceMs);
    this.#admissionQueue.add(waiting);
  }

  /** A flush of `entries` waited `queuedMs`, and took `flushMs`. */
  onFlushed(entries: number, queuedMs: number, flushMs: number): void {
    this.#flushEntries.add(entries);
    this.#flushQueueMs.add(queuedMs);
    this.#flushMs.add(flushMs);
    this.#durableMs.add(queuedMs + flushMs);
  }

  onSnapshotBegin(): void {
    this.#snapshotSinceMs = this.#nowMs();
  }

  /** The snapshot is durable. */
  onSnapshotEnd(): void {
    this.#snapshotMs.add(this.#nowMs() - this.#snapshotSinceMs);
  }

  onRestoreBegin(): void {
    this.#restoreSinceMs = this.#nowMs();
  }

  onRestoreEnd(tookMs = this.#nowMs() - this.#restoreSinceMs): void {
    this.#restoreMs.add(tookMs);
  }

  /** Returns the current metrics, and samples the followers' backlog. */
  report({ lastIndex, progress, id }: RaftStatus): ConsensusWork {
    const tables = [this.#backlog, this.#followed.peerMs, this.#syncs.inProgress];
    forgetFormerMembers(this.#owner, this.#connected, ...tables);
    for (const { nodeId, match } of progress) {
      if (nodeId !== id) summaryOf(this.#backlog, nodeId).add(Math.max(0, lastIndex - match));
    }
    return {
      entriesWritten: this.#written,
      flushQueueMs: this.#flushQueueMs.measured,
      flushMs: this.#flushMs.measured,
      durableMs: this.#durableMs.measured,
      flushEntries: this.#flushEntries.measured,
      entriesProposed: this.#proposed,
      proposalsCommitted: this.#proposalsCommitted,
      admissionMs: this.#admissionMs.measured,
      admissionQueue: this.#admissionQueue.measured,
      majorityMs: this.#followed.majorityMs.measured,
      peerMs: measuredPeers(this.#followed.peerMs),
      peerBacklog: measuredPeers(this.#backlog),
      syncsByEntries: this.#syncs.byEntries,
      syncsBySnapshot: this.#syncs.bySnapshot,
      entriesReceived: this.#received,
      commitsReceived: this.#commitsReceived,
      arrivalMs: this.#arrivalMs.measured,
      commitMs: this.#commitMs.measured,
      snapshotMs: this.#snapshotMs.measured,
      restoreMs: this.#restoreMs.measured,
      entriesAtStart: this.#entriesAtStart,
    };
  }

  #onElected(term: Term): void {
    this.#ledTerm = term;
    this.#followed.reset();
    this.#syncs.reset();
    for (const peer of this.#connected) this.#syncs.onAsked(peer);
  }

  #follow(newest: Entry | undefined, committed: Entry | undefined): void {
    if (committed !== undefined) this.#followed.onCommitted(committed.index, this.#nowMs);
    if (newest !== undefined) this.#followed.onSent(newest.index, this.#connected, this.#nowMs);
  }

  /** Records the time since the leader stamped the entry. */
  #addAge(summary: Summary, entry: Entry | undefined): void {
    if (entry?.kind !== 'command') return;
    const { timeMs } = this.#owner.health;
    if (timeMs !== undefined) summary.add(Math.max(0, timeMs - commandTimeMs(entry.data)));
  }
}
