import { realTime } from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import type { ComparisonRecord } from '../../service/comparison-file.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';

/** The two hashes of a `CheckedPart`. */
export type PartHashes = readonly [index: LogIndex, contents: number, outcomes: number];

/**
 * The body of a `replicaNotice` message. It precedes each report of a database's hashes, and is
 * repeated while replicas differ. Unknown fields are ignored.
 */
export interface Notice extends ComparisonRecord {
  /** Its present engine has executed the entries after this one. */
  readonly startIndex: LogIndex;
  /** True while its state is being replaced, or is about to be. */
  readonly isCopying: boolean;
  readonly parts: readonly PartHashes[];
}

/** The latest notice of each peer. */
export class PeerNotices {
  readonly #peers = new Map<NodeId, { readonly notice: Notice; readonly heardMs: number }>();

  /** The peers that were heard a moment ago. */
  get live(): ReadonlyMap<NodeId, Notice> {
    const sinceMs = realTime.nowMs() - EMBEDDING_LIMITS.noticeMs;
    const heard = [...this.#peers].filter(([, { heardMs }]) => heardMs > sinceMs);
    return new Map(heard.map(([id, { notice }]) => [id, notice]));
  }

  of(peer: NodeId): Notice | undefined {
    return this.#peers.get(peer)?.notice;
  }

  add(peer: NodeId, notice: Notice): void {
    this.#peers.set(peer, { notice, heardMs: realTime.nowMs() });
  }

  keepOnly(peers: readonly NodeId[]): void {
    for (const id of this.#peers.keys()) if (!peers.includes(id)) this.#peers.delete(id);
  }
}
