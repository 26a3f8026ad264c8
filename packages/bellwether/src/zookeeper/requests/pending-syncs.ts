import type { LogIndex, RequestId } from '@bellwether/raft';
import type { WaitingRequest } from '../connections/waiting-request.ts';

/** The outstanding syncs. Each waits for its read index, then until that index is applied here. */
export class PendingSyncs {
  readonly #asked = new Map<RequestId, WaitingRequest>();
  #confirmed: WaitingRequest[] = [];

  /** Includes the syncs of closed connections until their read index arrives. */
  get size(): number {
    return this.#asked.size + this.#confirmed.length;
  }

  push(request: WaitingRequest): void {
    this.#asked.set(request.readRequestId, request);
  }

  /** Records a read index. Returns undefined if no sync has requested it. */
  confirm(requestId: RequestId, index: LogIndex): WaitingRequest | undefined {
    const request = this.#asked.get(requestId);
    if (request === undefined) return undefined;
    this.#asked.delete(requestId);
    request.readIndex = index;
    return request;
  }

  waitForApply(request: WaitingRequest): void {
    this.#confirmed.push(request);
  }

  /** Removes the syncs whose read index is applied, and passes them to `onReady`. */
  applied(index: LogIndex, onReady: (request: WaitingRequest) => void): void {
    if (this.#confirmed.length === 0) return;
    const confirmed = this.#confirmed;
    this.#confirmed = confirmed.filter((request) => request.readIndex > index);
    for (const request of confirmed) if (request.readIndex <= index) onReady(request);
  }
}
