import type { InstallSnapshot, LogIndex, NodeId } from '@bellwether/raft';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import { lastResort } from '../history/last-resort.ts';
import { participants } from '../../shared/membership/members.ts';
import type { SnapshotSink } from '../../shared/transport/transport.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import type { RepairedNode } from './repaired-node.ts';

/** The reason why a node's state must be replaced, and the peers that may provide it. */
export interface RebuildReason {
  readonly cause: 'damage' | 'diverged';
  readonly reason: string;
  /** Default: any peer. */
  readonly donors?: readonly NodeId[] | undefined;
  readonly isNamedGroup?: boolean;
}

/**
 * Fetches a peer's snapshot for a node whose state is lost or wrong. Its log and votes are intact,
 * so it keeps replicating. The snapshot must lie within the range that it knows to be committed,
 * because the core is never informed.
 */
export class Rebuild {
  readonly cause: RebuildReason['cause'];
  readonly #node: RepairedNode;
  readonly #why: RebuildReason;
  readonly #onStored: () => void;
  /** No entry is delivered twice, and the damaged ones are skipped. */
  readonly #indexMin: LogIndex;
  readonly #beganMs: number;
  #askedMs = -Infinity;
  #nowMs: number;
  /** The peer whose snapshot is arriving, or being restored. */
  #source: NodeId | undefined;

  /** @param onStored called when a peer's snapshot has become the log's newest */
  constructor(node: RepairedNode, why: RebuildReason, nowMs: number, onStored: () => void) {
    this.cause = why.cause;
    this.#node = node;
    this.#why = why;
    this.#onStored = onStored;
    this.#indexMin = node.delivery.committedIndex;
    this.#beganMs = nowMs;
    this.#nowMs = nowMs;
  }

  get status(): RepairStatus {
    const { cause, reason } = this.#why;
    const targetIndex = this.#indexMin;
    if (this.#source !== undefined) {
      const message = `${reason}; copying the state of node ${this.#source}`;
      return { cause, phase: 'copying', message, targetIndex };
    }
    if (this.#nowMs - this.#beganMs < REPAIR_LIMITS.blockedMs) {
      return { cause, phase: 'waiting', message: `${reason}; waiting for a peer's snapshot` };
    }
    const message =
      `${reason}; no peer has sent its snapshot. Start the other nodes. If no node has an intact ` +
      `state, ${lastResort(this.#why)}`;
    return { cause, phase: 'blocked', message };
  }

  /** Asks the peers in turn, and repeats the request because they do not remember it. */
  tick(nowMs: number): void {
    const { id: from, transport, snapshots } = this.#node;
    this.#nowMs = nowMs;
    // The snapshot in progress may be the copy of the diverged state that is kept as evidence.
    if (this.#source !== undefined || snapshots.isUnderWay) return;
    if (nowMs - this.#askedMs < REPAIR_LIMITS.askMs) return;
    const donors = this.#donors.filter((id) => transport.isConnected(id));
    const turn = Math.floor((nowMs - this.#beganMs) / REPAIR_LIMITS.donorMs);
    const to = donors[turn % donors.length];
    if (to === undefined) return;
    this.#askedMs = nowMs;
    const range = { indexMin: this.#lowestIndex, indexMax: this.#highestIndex };
    transport.send({ type: 'SnapshotRequest', from, to, ...range });
  }

  /** @returns undefined if the snapshot is unsuitable */
  onOffer({ from, snapshot }: InstallSnapshot): SnapshotSink | undefined {
    const { log } = this.#node;
    const fits = snapshot.index >= this.#lowestIndex && snapshot.index <= this.#highestIndex;
    if (this.#source !== undefined || !fits || !this.#donors.includes(from)) return undefined;
    const writer = log.beginSnapshot(snapshot);
    this.#source = from;
    return {
      write: (chunk) => writer.write(chunk),
      abort: () => {
        this.#source = undefined;
        writer.abort();
      },
      commit: (onCommitted) =>
        writer.commit((error) => {
          onCommitted(error);
          if (error === undefined && log.snapshot() === writer.metadata) this.#onStored();
          else this.#source = undefined;
        }),
    };
  }

  get #lowestIndex(): LogIndex {
    return Math.max(this.#indexMin, this.#node.log.snapshot().index);
  }

  /** No snapshot is ahead of the log on disk. */
  get #highestIndex(): LogIndex {
    const { delivery, log } = this.#node;
    return Math.min(delivery.committedIndex, log.persistedIndex);
  }

  /** The leader comes last, since it has the most to do. */
  get #donors(): readonly NodeId[] {
    const { id, core } = this.#node;
    const peers = [...(this.#why.donors ?? participants(core.membership))];
    const isLeader = (peer: NodeId): number => Number(peer === core.leaderId);
    return peers.filter((peer) => peer !== id).sort((a, b) => isLeader(a) - isLeader(b));
  }
}
