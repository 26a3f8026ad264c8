import type { NodeId } from '@bellwether/raft';
import type { LinkStatus } from '../../shared/transport/transport.ts';
import { ROUTING_LIMITS } from './limits.ts';
import { encodeReport, type LinkReport, type Reach } from './packets.ts';
import type { RoutingNode } from './routing-node.ts';

/** The part of a report that describes the route between the two nodes. */
type RouteReport = Pick<LinkReport, 'directEpoch' | 'relayedEpoch' | 'isRecovered' | 'mayRest'>;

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
  /** True while both ends agree that they do not need the link, so that silence is usual. */
  isResting = false;
  /** True if this node's latest report has agreed to that. */
  offersRest = false;
  readonly #peer: NodeId;
  readonly #node: RoutingNode;
  readonly #roundTrips: number[] = [];
  #heardTick: number;
  /** The last heartbeat, while heartbeats use the link and a short silence is thus unusual. */
  #beatTick: number | undefined;
  #neededTick: number;
  /** When a request was first sent since the peer was heard. */
  #askedTick = Infinity;
  #reportedTick = 0;
  /** When the peer last echoed a report, which shows that both directions work. */
  #echoedTick = -Infinity;
  #reportedReach: Reach | undefined;
  /** When `report` arrived; undefined once it has been echoed. */
  #receivedMs: number | undefined;

  constructor(peer: NodeId, claim: string | undefined, node: RoutingNode) {
    this.claim = claim;
    this.isPlaintext = node.direct.peersInClear?.()?.includes(peer) ?? true;
    this.#heardTick = node.tick;
    this.#neededTick = node.tick;
    this.#peer = peer;
    this.#node = node;
  }

  get roundTrips(): Pick<LinkStatus, 'roundTripMs' | 'usualRoundTripMs'> {
    const sorted = this.#roundTrips.toSorted((one, other) => one - other);
    return { roundTripMs: sorted[0], usualRoundTripMs: sorted[sorted.length >> 1] };
  }

  get silentTicks(): number {
    return this.isResting ? 0 : this.#node.tick - this.#heardTick;
  }

  get unechoedTicks(): number {
    return this.#node.tick - this.#echoedTick;
  }

  get unreportedTicks(): number {
    return this.#node.tick - this.#reportedTick;
  }

  /** True if the peer should have been heard by now. */
  get isOverdue(): boolean {
    const { probeAfter, report } = this.#node.ticks;
    if (this.#node.tick - this.#askedTick > probeAfter) return true;
    return this.silentTicks >= probeAfter + (this.#beatTick === undefined ? report : 0);
  }

  get hasMissedRestReport(): boolean {
    const { tick, ticks } = this.#node;
    return tick - this.#heardTick > 2 * ROUTING_LIMITS.reportsPerRest * ticks.report;
  }

  onHeard(): void {
    this.#heardTick = this.#node.tick;
    this.#askedTick = Infinity;
  }

  onBeat(): void {
    this.#beatTick = this.#node.tick;
  }

  /** If no heartbeat has ended the silence, the link is idle from now on. */
  onSilenceEnded(): void {
    const { tick, ticks } = this.#node;
    if (tick - (this.#beatTick ?? tick) >= ticks.probeAfter) this.#beatTick = undefined;
  }

  /** A message that the peer answers at once has been sent. */
  onAsked(): void {
    this.#askedTick = Math.min(this.#askedTick, this.#node.tick);
  }

  /** The next few reports do not offer to rest. */
  onNeeded(): void {
    this.#neededTick = this.#node.tick;
  }

  onReport(report: LinkReport): void {
    const nowMs = this.#node.clock.nowMs();
    this.report = report;
    this.#checkRest();
    if (report.reach !== undefined) {
      this.reach = report.reach;
      this.detours = [...report.reach].flatMap(([to, via]) => (via.length > 0 ? { to, via } : []));
    }
    this.#receivedMs = nowMs;
    const roundTripMs = nowMs - report.echoMs - report.heldMs;
    if (report.heldMs < 0 || !(roundTripMs > 0)) return;
    this.#echoedTick = this.#node.tick;
    if (this.#roundTrips.push(roundTripMs) > ROUTING_LIMITS.roundTripSamples) {
      this.#roundTrips.shift();
    }
  }

  sendReport({ directEpoch, relayedEpoch, isRecovered, mayRest }: RouteReport): void {
    const { id, run, tick, ticks, clock, histories, reach, direct } = this.#node;
    const stampMs = clock.nowMs();
    const isUnused = tick - this.#neededTick >= ROUTING_LIMITS.reportsToRest * ticks.report;
    this.offersRest = mayRest && isUnused && !this.isOverdue;
    this.#checkRest();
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
      mayRest: this.offersRest,
    });
    this.#reportedReach = reach;
    this.#reportedTick = tick;
    this.#receivedMs = undefined;
    direct.send({ type: 'LinkReport', from: id, to: this.#peer, bytes });
  }

  #checkRest(): void {
    const isResting = this.offersRest && this.report?.mayRest === true;
    if (isResting === this.isResting) return;
    this.isResting = isResting;
    // The silence of a rest says nothing about the link.
    this.onHeard();
    this.#node.direct.expectSilence?.(this.#peer, isResting);
  }
}
