import type { NodeId } from '@bellwether/raft';
import type { LinkStatus } from '../../shared/transport/transport.ts';
import { ROUTING_LIMITS } from './limits.ts';
import type { RoutingNode } from './routing-node.ts';

/** Logs when the route to a peer starts and stops using relays, at a bounded rate. */
export class RouteLog {
  readonly #peer: NodeId;
  readonly #node: RoutingNode;
  /** The relays that were last logged; empty for the direct link. */
  #logged = '';
  #loggedTick = -Infinity;

  constructor(peer: NodeId, node: RoutingNode) {
    this.#peer = peer;
    this.#node = node;
  }

  /** A process that has just started may be too busy to connect, which is no fault of the link. */
  onUntried(): void {
    this.#loggedTick = this.#node.tick;
  }

  /** Call this on every tick. */
  note(state: LinkStatus['state'], via: readonly NodeId[]): void {
    const { tick, ticks, onEvent } = this.#node;
    if (state === 'down' || (state === 'direct' && this.#logged === '')) return;
    const relays = via.map((id) => `node ${id}`).join(' and ');
    if (relays === this.#logged) return;
    if (tick - this.#loggedTick < ticks.of(ROUTING_LIMITS.logIntervalMs)) return;
    this.#logged = relays;
    this.#loggedTick = tick;
    const peer = this.#peer;
    const link = `the link to node ${peer}`;
    if (state === 'direct') onEvent(`${link} works again`, { event: 'linkRecovered', peer });
    else onEvent(`${link} is bad: relaying through ${relays}`, { event: 'linkRelayed', peer });
  }
}
