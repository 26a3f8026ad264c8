import type { NodeId } from '@bellwether/raft';
import { sendNewestSnapshot, type SnapshotSender } from '../driver/snapshot-transfer.ts';
import type { SnapshotRequest } from '../../shared/wire/peer-message.ts';
import type { RepairedNode } from './repaired-node.ts';

/** The term of a snapshot that answers a request. No leader has it, so no core acts on it. */
export const REQUESTED_TERM = 0;

/** Answers the requests of peers that rebuild their state. */
export class Donor {
  readonly #node: RepairedNode & SnapshotSender;
  readonly #sending = new Set<NodeId>();

  constructor(node: RepairedNode & SnapshotSender) {
    this.#node = node;
  }

  /** Sends the newest snapshot if it fits, or takes one that a later request will get. */
  onRequest({ from: to, indexMin, indexMax }: SnapshotRequest): void {
    const { id: from, log, delivery, snapshots } = this.#node;
    const snapshot = log.snapshot();
    if (snapshot.index < indexMin) {
      if (delivery.deliveredIndex >= indexMin) snapshots.begin();
    } else if (snapshot.index <= indexMax && !this.#sending.has(to)) {
      this.#sending.add(to);
      const offer = { type: 'InstallSnapshot', from, to, term: REQUESTED_TERM, snapshot } as const;
      sendNewestSnapshot(this.#node, offer, () => this.#sending.delete(to));
    }
  }
}
