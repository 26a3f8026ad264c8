import type { PeerStatus } from '@bellwether/cluster';
import { type NodeResources, Usage } from './node-resources.ts';

/** One group's part of its node's usage. Each change updates the node's total. */
export class GroupAccount {
  readonly #resources: NodeResources;
  readonly #isNamed: boolean;
  readonly #own = new Usage();
  /** The node's total; after `close`, one that nothing reads. */
  #total: Usage;
  /** The data of the named groups on the fullest other member of this group. */
  #namedElsewhere = 0;

  constructor(resources: NodeResources, groupName: string | undefined) {
    this.#resources = resources;
    this.#total = resources.usage;
    this.#isNamed = groupName !== undefined;
  }

  /** The bytes by which the group may grow, not counting what is pending. Negative above the quota. */
  get room(): number {
    const { limits, usage } = this.#resources;
    const data = usage.data + Math.max(0, this.#namedElsewhere - usage.named);
    return Math.min(limits.data - data, limits.heap - usage.heap);
  }

  /** The resource that determines `room`. */
  get scarcest(): 'data' | 'heap' {
    const { limits, usage } = this.#resources;
    return this.room < limits.heap - usage.heap ? 'data' : 'heap';
  }

  /** If so, ticks return the reserve when other groups make room. */
  get usesReserve(): boolean {
    return this.#own.reserve > 0;
  }

  setState(data: number, heap: number, sessions: number): void {
    const own = this.#own;
    const total = this.#total;
    const named = this.#isNamed ? data : 0;
    total.data += data - own.data;
    total.named += named - own.named;
    total.heap += heap - own.heap;
    total.sessions += sessions - own.sessions;
    own.data = data;
    own.named = named;
    own.heap = heap;
    own.sessions = sessions;
  }

  setWatches(bytes: number): void {
    this.#total.watches += bytes - this.#own.watches;
    this.#own.watches = bytes;
  }

  /** @param reserveBytes the part of `bytes` that comes from the reserve */
  addPending(bytes: number, reserveBytes: number): void {
    this.#own.pending += bytes;
    this.#total.pending += bytes;
    this.#own.pendingReserve += reserveBytes;
    this.#total.pendingReserve += reserveBytes;
  }

  /** The use of the reserve stays between 0 and the excess over the quota. */
  addToReserve(bytes: number): void {
    const reserve = Math.max(0, Math.min(this.#own.reserve + bytes, -this.room));
    this.#total.reserve += reserve - this.#own.reserve;
    this.#own.reserve = reserve;
  }

  /** The usage of a disconnected peer is ignored, because no deletion could lower it. */
  tick(peers: readonly PeerStatus[]): void {
    this.#namedElsewhere = 0;
    for (const { nodeId, connected } of peers) {
      const named = connected ? (this.#resources.peers.get(nodeId)?.named ?? 0) : 0;
      this.#namedElsewhere = Math.max(this.#namedElsewhere, named);
    }
    this.addToReserve(0);
  }

  /** Returns the group's part to the node. */
  close(): void {
    for (const key of Object.keys(this.#own) as (keyof Usage)[]) this.#total[key] -= this.#own[key];
    this.#total = new Usage();
  }
}
