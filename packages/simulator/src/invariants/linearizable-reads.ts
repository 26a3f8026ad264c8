import type { LogIndex, NodeId, RequestId } from '@bellwether/raft';
import { Violation } from './violation.ts';

/**
 * A read index covers everything that was committed anywhere before it was requested (dissertation
 * 6.4), so a later read sees every acknowledged write.
 */
export class LinearizableReads {
  readonly #asked = new Map<RequestId, LogIndex>();
  readonly #nodeId: NodeId;

  /** One instance covers one incarnation of a node. */
  constructor(nodeId: NodeId) {
    this.#nodeId = nodeId;
  }

  /** `committedIndex`: the newest entry that is committed anywhere at this moment. */
  onAsked(requestId: RequestId, committedIndex: LogIndex): void {
    this.#asked.set(requestId, committedIndex);
  }

  onAnswered(requestId: RequestId, index: LogIndex): void {
    const committedIndex = this.#asked.get(requestId);
    this.#asked.delete(requestId);
    const what = `node ${this.#nodeId}'s read ${requestId} is answered with ${index}`;
    if (committedIndex === undefined) {
      throw new Violation('linearizableReads', `${what}, but was not pending`);
    }
    if (index < committedIndex) {
      const than = `although ${committedIndex} was committed before it was asked`;
      throw new Violation('linearizableReads', `${what}, ${than}`);
    }
  }
}
