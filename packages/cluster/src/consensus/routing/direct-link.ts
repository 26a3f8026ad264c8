import type { NodeId } from '@bellwether/raft';
import type { LinkStatus } from '../../shared/transport/transport.ts';
import { ROUTING_LIMITS } from './limits.ts';
import { encodeReport, type LinkReport, type Reach } from './packets.ts';
import type { RoutingNode } from './routing-node.ts';

/** The part of a report that describes the route between the two nodes. */
type RouteReport = Pick<LinkReport, 'directEpoch' | 'relayedEpoch' | 'isRecovered'>;

/** One direct connection to a peer: exchanges reports, and measures silence and round trips. */
export class DirectLink {
  /** The history that the peer claimed in the handshake. */
  readonly claim: string | undefined;
  readonly isPlaintext: boolean;
  /** The peer's latest report on this connection. */
  report: LinkReport | undefined;
  reach: Reach | undefined;
  /** The part of `reach` that uses relays. */
  detours: NonNullable<LinkStatus['detours']> = [];
  heardTick: number;
  /** True if heartbeats use the link, so that a short silence is unusual. */
  isBusy = false;
  readonly #peer: NodeId;
  readonly #node: RoutingNode;
  readonly #roundTrips: number[] = [];
  #reportedTick = 0;
  #reportedReach: Reach | undefined;
  /** When `report` arrived; undefined once it has been echoed. */
  #receivedMs: number | undefined;

  constructor(peer: NodeId, claim: string | undefined, node: RoutingNode) {
    this.claim = claim;
    this.isPlaintext = node.direct.peersInClear?.()?.includes(peer) ?? true;
    this.heardTick = node.tick;
    this.#peer = peer;
    this.#node = node;
  }

  get roundTrips(): Pick<LinkStatus, 'roundTripMs' | 'usualRoundTripMs'> {
    const sorted = this.#roundTrips.toSorted((one, other) => one - other);
    return { roundTripMs: sorted[0], usualRoundTripMs: sorted[sorted.length >> 1] };
  }

  get silentTicks(): number {
    return this.#node.tick - this.heardTick;
  }

  get unreportedTicks(): number {
    return this.#node.tick - this.#reportedTick;
  }

  /** True if the peer should have been heard by now. */
  get isOverdue(): boolean {
    const { probeAfter, report } = this.#node.ticks;
    return this.silentTicks >= probeAfter + (this.isBusy ? 0 : report);
  }

  onReport(report: LinkReport): void {
    const nowMs = this.#node.clock.nowMs();
    this.report = report;
    if (report.reach !== undefined) {
      this.reach = report.reach;
      this.detours = [...report.reach].flatMap(([to, via]) => (via.length > 0 ? { to, via } : []));
    }
    this.#receivedMs = nowMs;
    const roundTripMs = nowMs - report.echoMs - report.heldMs;
    if (report.heldMs < 0 || !(roundTripMs > 0)) return;
    if (this.#roundTrips.push(roundTripMs) > ROUTING_LIMITS.roundTripSamples) {
      this.#roundTrips.shift();
    }
  }

  sendReport({ directEpoch, relayedEpoch, isRecovered }: RouteReport): void {
    const { id, run, tick, clock, histories, reach, direct } = this.#node;
    const stampMs = clock.nowMs();
    const bytes = encodeReport({
      run,
      directEpoch,
      relayedEpoch,
      isRecovered,
      stampMs,
      echoMs: this.report?.stampMs ?? 0,
      heldMs: this.#receivedMs === undefined ? -1 : stampMs - this.#receivedMs,
      history: histories?.claim(),
      reach: reach === this.#reportedReach ? undefined : reach,
    });
    this.#reportedReach = reach;
    this.#reportedTick = tick;
    this.#receivedMs = undefined;
    direct.send({ type: 'LinkReport', from: id, to: this.#peer, bytes });
  }
}
