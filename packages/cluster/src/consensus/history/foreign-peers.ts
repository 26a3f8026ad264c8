import type { NodeId } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { describeClaim, type Claim } from './claims.ts';
import type { ForeignPeer } from '../../shared/history/history-status.ts';

/** The nodes that were recently refused because they hold a different history. */
export class ForeignPeers {
  readonly #refused = new Map<NodeId, { readonly peer: ForeignPeer; readonly atMs: number }>();
  readonly #nowMs: () => number;
  readonly #onEvent: OnEvent;

  constructor(nowMs: () => number, onEvent: OnEvent) {
    this.#nowMs = nowMs;
    this.#onEvent = onEvent;
  }

  /** @param theirs undefined for a node of an older release */
  add(nodeId: NodeId, own: Claim, theirs: Claim | undefined): void {
    this.#expire();
    const description = describeClaim(theirs);
    const before = this.#refused.get(nodeId)?.peer;
    if (before === undefined && this.#refused.size >= LIMITS.unidentifiedConnectionsMax) return;
    const identity = theirs?.state === 'named' ? theirs.identity : undefined;
    const met = theirs?.hasMetCallee && { hasMetThisNode: true as const, identity };
    const peer = { nodeId, id: identity?.id, description, ...met };
    this.#refused.set(nodeId, { peer, atMs: this.#nowMs() });
    if (before?.description === description) return;
    const text = `node ${nodeId} has ${description}, and this node has ${describeClaim(own)}: they refuse each other`;
    this.#onEvent(text, { event: 'historyConflict', peer: nodeId });
  }

  delete(nodeId: NodeId): void {
    this.#refused.delete(nodeId);
  }

  /** A node without peers lists all, since it may have started empty beside its grown cluster. */
  among(peers: readonly NodeId[]): ForeignPeer[] {
    this.#expire();
    if (peers.length === 0) return [...this.#refused.values()].map(({ peer }) => peer);
    return peers.flatMap((id) => this.#refused.get(id)?.peer ?? []);
  }

  /** Entries can expire, because a refused node that is still running keeps retrying. */
  #expire(): void {
    const oldestMs = this.#nowMs() - LIMITS.foreignPeerMs;
    for (const [id, { atMs }] of this.#refused) if (atMs < oldestMs) this.#refused.delete(id);
  }
}
