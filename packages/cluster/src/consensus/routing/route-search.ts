import type { NodeId } from '@bellwether/raft';
import { ROUTING_LIMITS } from './limits.ts';
import type { Reply } from './packets.ts';
import type { Relays, RoutingNode } from './routing-node.ts';

/** A path that has answered. */
export interface FoundRoute {
  readonly relays: Relays;
  readonly reply: Reply;
}

/**
 * Looks for another path to a silent peer. The peer answers a probe on the probe's path and on the
 * current route. Only if the first answer arrives, and the second does not, is the route at fault:
 * a peer that is dead, paused or busy is equally silent on every path.
 */
export class RouteSearch {
  readonly #peer: NodeId;
  readonly #node: RoutingNode;
  readonly #isLinkSilent: () => boolean;
  /** Replies to the probes of an earlier silence are ignored. */
  #round = 0;
  #probedTick: number | undefined;
  /** The wait after that, in multiples of the usual one. */
  #backoff = 1;
  #found: (FoundRoute & { readonly tick: number }) | undefined;
  /** When another path last answered while the link stayed silent. */
  #lagTick = -Infinity;
  #isDecided = false;

  /** @param isLinkSilent true while the route is the direct link, and that is overdue */
  constructor(peer: NodeId, node: RoutingNode, isLinkSilent: () => boolean) {
    this.#isLinkSilent = isLinkSilent;
    this.#peer = peer;
    this.#node = node;
  }

  get isActive(): boolean {
    return this.#probedTick !== undefined;
  }

  /** True if the link is to be replaced even if its silence ends. */
  get isDecided(): boolean {
    return this.#isDecided;
  }

  /**
   * Call this on every tick of a silence, and while `isDecided`.
   *
   * @returns the path that answered first, once the current route has had its chance
   */
  continue(candidates: () => readonly Relays[]): FoundRoute | undefined {
    const { tick, ticks } = this.#node;
    const found = this.#found;
    if (this.#isDecided) return found;
    // Two ticks span at least one whole tick, in which the input is read.
    if (found !== undefined)
      return tick - found.tick >= Math.max(2, ticks.grace) ? found : undefined;
    const waitTicks = this.#backoff * ticks.probeAfter;
    if (tick - (this.#probedTick ?? -Infinity) >= waitTicks) this.#probe(candidates());
    return undefined;
  }

  onReply(relays: Relays, reply: Reply): void {
    if (reply.round !== this.#round || !this.isActive || this.#found !== undefined) return;
    const { tick, clock } = this.#node;
    this.#found = { relays, reply, tick };
    // Between two such calls, every socket is polled.
    clock.soon(() => clock.soon(() => this.#checkLag(reply.round)));
  }

  end(): void {
    if (!this.isActive) return;
    this.#round += 1;
    this.#probedTick = undefined;
    this.#found = undefined;
    this.#isDecided = false;
  }

  /** A link that drops packets stalls again and again, and each stall may end within the grace. */
  #checkLag(round: number): void {
    if (round !== this.#round || !this.#isLinkSilent()) return;
    const { tick, ticks } = this.#node;
    this.#isDecided = tick - this.#lagTick <= ticks.of(ROUTING_LIMITS.repeatedLagMs);
    this.#lagTick = tick;
  }

  /** Picks at random among many paths, so that each is tried sooner or later. */
  #probe(candidates: readonly Relays[]): void {
    const { run, tick, histories, random } = this.#node;
    const paths = [...candidates];
    const { large } = ROUTING_LIMITS;
    const isLarge = paths.length >= large.pathsMin;
    const { probesMax } = isLarge ? large : ROUTING_LIMITS;
    this.#backoff = isLarge && this.isActive ? Math.min(2 * this.#backoff, large.backoffMax) : 1;
    while (paths.length > probesMax) {
      paths.splice(Math.floor(random() * paths.length), 1);
    }
    this.#probedTick = tick;
    for (const relays of paths) {
      this.#node.sendPacket(this.#peer, relays, {
        kind: 'probe',
        originRun: run,
        targetRun: 0,
        round: this.#round,
        history: histories?.claim(),
      });
    }
  }
}
