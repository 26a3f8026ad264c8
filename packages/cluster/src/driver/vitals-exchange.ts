import { NO_NODE, type Message, type NodeId } from '@bellwether/raft';
import { DETECTOR_LIMITS } from '../detection/limits.ts';
import { fasterOf } from '../detection/stall.ts';
import type { PeerVitals, Vitals } from '../detection/vitals.ts';
import { participants } from '../membership/members.ts';
import type { VitalsMessage } from '../wire/peer-message.ts';
import type { LocalNode } from './local-node.ts';

interface Owner extends LocalNode {
  /** How this node is now. */
  readonly vitals: Vitals;
  /** What time it is in the cluster, as far as it knows. */
  readonly timeMs: number | undefined;
}

/**
 * Tells the peers how this node is, and knows of each the newest that it said. Vitals go beside heartbeats
 * and their answers, in the same write, so that they wake nobody up; to peers with whom none are
 * exchanged, now and then. Times in running time.
 */
export class VitalsExchange {
  readonly #owner: Owner;
  readonly #beatTicks: number;
  readonly #sentTick = new Map<NodeId, number>();
  readonly #received = new Map<NodeId, { readonly vitals: Vitals; readonly atMs: number }>();
  /** When those were heard last whose connection is gone. */
  readonly #lastHeardMs = new Map<NodeId, number>();
  #tick = 0;

  constructor(owner: Owner, beatTicks: number) {
    this.#owner = owner;
    this.#beatTicks = beatTicks;
  }

  tick(): void {
    this.#tick += 1;
    const { id, core } = this.#owner;
    // A candidate reads in them whether the votes are still being flushed.
    const ticks = core.leaderId === NO_NODE ? this.#beatTicks : DETECTOR_LIMITS.vitalsTicks;
    if (this.#tick % ticks !== 0) return;
    for (const peer of participants(core.membership)) if (peer !== id) this.#send(peer, ticks);
  }

  /** The lowest usual flush time among the other voters; 0 when none has reported one. */
  get fastestFlushMs(): number {
    let fastestMs = 0;
    for (const voter of this.#owner.core.membership.voters) {
      fastestMs = fasterOf(fastestMs, this.#received.get(voter)?.vitals.usualFlushMs);
    }
    return fastestMs;
  }

  /** Says at once how this node is. */
  tell(peer: NodeId): void {
    this.#send(peer, 0);
  }

  /** `message` is being sent. Rounds of heartbeats may come more often than beats: reads make them. */
  beside(message: Message): void {
    const isBeat = message.type === 'Heartbeat' || message.type === 'HeartbeatResponse';
    if (isBeat) this.#send(message.to, this.#beatTicks - 1);
  }

  onVitals({ from, vitals }: VitalsMessage, nowMs: number): void {
    this.#received.set(from, { vitals, atMs: nowMs });
  }

  /** What a process said does not hold for the next one. */
  onDisconnected(peer: NodeId): void {
    const received = this.#received.get(peer);
    if (received !== undefined) this.#lastHeardMs.set(peer, received.atMs);
    this.#received.delete(peer);
  }

  /** Undefined when it has said nothing. */
  of(peer: NodeId, nowMs: number): PeerVitals | undefined {
    const received = this.#received.get(peer);
    return received && { vitals: received.vitals, ageMs: nowMs - received.atMs };
  }

  /** Since it last said how it is, over whichever connection; undefined when it never has. */
  silentMs(peer: NodeId, nowMs: number): number | undefined {
    const heardMs = this.#received.get(peer)?.atMs ?? this.#lastHeardMs.get(peer);
    return heardMs === undefined ? undefined : nowMs - heardMs;
  }

  #send(to: NodeId, ticksMin: number): void {
    const { id: from, transport, vitals, timeMs } = this.#owner;
    const sentTick = this.#sentTick.get(to);
    if (sentTick !== undefined && this.#tick - sentTick < ticksMin) return;
    this.#sentTick.set(to, this.#tick);
    transport.send({ type: 'Vitals', from, to, vitals, timeMs });
  }
}
