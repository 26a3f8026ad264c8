import type { NodeId } from '@bellwether/raft';
import { LIMITS } from '../limits.ts';
import type { RemotePeer } from './remote-peer.ts';

const CALLERS_KEPT = 16;
/** The node may have died with its machine and restarted. That becomes clear shortly. */
const STILL_OPEN = 'an earlier connection of this node is still open';

/**
 * Distinguishes a restarted node from a second node with the same id. Both connect while a
 * connection is open, but a node that died without closing it stays silent. Two nodes with one id
 * would keep displacing each other, and both would vote. So the second is refused for as long as
 * the first keeps sending.
 */
export class DuplicateIdWatch {
  /** By run: the value of `heard` when that run first tried to connect. */
  readonly #heardBefore = new Map<string, number>();
  #heard = -1;
  #heardMs = 0;

  /**
   * @param present the connected node
   * @param heard counts the input from the connected node
   * @returns the reason to refuse `caller`, if any
   */
  refusalOf(
    id: NodeId,
    { caller, present }: { readonly caller: RemotePeer; readonly present: RemotePeer },
    heard: number,
    nowMs: number,
  ): string | undefined {
    const isKnown = caller.run !== undefined && present.run !== undefined;
    if (!isKnown || caller.run === present.run) return undefined;
    if (heard !== this.#heard) {
      this.#heard = heard;
      this.#heardMs = nowMs;
    }
    if (nowMs - this.#heardMs > LIMITS.duplicateSilentMsMax) return undefined;
    if (heard === this.#heardWhenCame(caller.run, heard)) return STILL_OPEN;
    return (
      `two nodes have the id ${id}: the one at ${present.address} is connected, the one at ` +
      `${caller.address} is refused. Give each node its own id (nodeId, or the file myid)`
    );
  }

  #heardWhenCame(run: string, heard: number): number {
    const before = this.#heardBefore.get(run);
    if (before !== undefined) return before;
    if (this.#heardBefore.size >= CALLERS_KEPT) this.#heardBefore.clear();
    this.#heardBefore.set(run, heard);
    return heard;
  }
}
