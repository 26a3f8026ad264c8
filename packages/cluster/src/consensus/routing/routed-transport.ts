import type { InstallSnapshot, NodeId, Random } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { SnapshotOutcome } from '../../shared/transport/snapshot-stream.ts';
import type {
  AddressCheck,
  DirectTransport,
  LinkStatus,
  PeerAddress,
  PeerHistories,
  SnapshotSource,
  Transport,
  TransportHandler,
} from '../../shared/transport/transport.ts';
import type { PeerMessage, RelayedMessage } from '../../shared/wire/peer-message.ts';
import { ROUTING_LIMITS, routingTicksFor, type RoutingTicks } from './limits.ts';
import {
  decodePacket,
  decodeReport,
  encodePacket,
  type LinkReport,
  type Packet,
  type Reach,
} from './packets.ts';
import { PeerRoute } from './peer-route.ts';
import type { Relays, RoutingNode } from './routing-node.ts';

export interface RoutedTransportOptions {
  readonly id: NodeId;
  readonly timing: { readonly tickMs: number; readonly heartbeatTicks: number };
  readonly clock: Clock;
  readonly random: Random;
  readonly histories?: PeerHistories | undefined;
  readonly onEvent?: OnEvent | undefined;
  /** Creates the direct connections. */
  readonly connect: (
    handler: TransportHandler,
    histories: PeerHistories | undefined,
  ) => DirectTransport;
}

const NO_LINK: LinkStatus = { state: 'down', via: [], roundTripMs: undefined };

/**
 * A transport that reaches a peer through other nodes while the direct link is bad, and relays for
 * the others in turn. See docs/internals/routing.md. The same class runs in production and in the
 * simulator.
 */
export class RoutedTransport implements Transport, RoutingNode {
  readonly id: NodeId;
  readonly run: number;
  readonly ticks: RoutingTicks;
  readonly clock: Clock;
  readonly random: Random;
  readonly direct: DirectTransport;
  readonly handler: TransportHandler;
  readonly histories: PeerHistories | undefined;
  readonly onEvent: OnEvent;
  tick = 0;
  readonly #routes = new Map<NodeId, PeerRoute>();
  #members: ReadonlySet<NodeId> = new Set();
  /** The claim of the connection that is being opened. */
  #claim: string | undefined;
  /** Cached until a route changes. */
  #reach: Reach | undefined;
  #isReportDue = false;
  #relayedTick = -Infinity;
  #isClosed = false;

  constructor(options: RoutedTransportOptions, handler: TransportHandler) {
    const { timing, histories } = options;
    this.id = options.id;
    this.run = 1 + Math.floor(options.random() * 2 ** 52);
    this.ticks = routingTicksFor(timing.tickMs, timing.heartbeatTicks);
    this.clock = options.clock;
    this.random = options.random;
    this.handler = handler;
    this.histories = histories;
    this.onEvent = options.onEvent ?? (() => undefined);
    this.direct = options.connect(
      {
        onMessage: (message) => this.#onMessage(message),
        onPart: (peer) => this.#onPart(peer),
        onConnected: (peer) => this.#onConnected(peer),
        onDisconnected: (peer) => this.#onDisconnected(peer),
        mayBeMember: (peer) => handler.mayBeMember(peer),
        onSnapshot: (offer) => handler.onSnapshot(offer),
      },
      histories && {
        claim: (callee) => histories.claim(callee),
        refusalOf: (peer, claim) => histories.refusalOf(peer, claim),
        onConnected: (_peer, claim) => void (this.#claim = claim),
      },
    );
  }

  /** Call this each time that the node's timer fires, and never from inside the handler. */
  onTimer(): void {
    if (this.#isClosed) return;
    this.tick += 1;
    for (const route of this.#routes.values()) {
      if (this.#isGone(route)) this.#forget(route);
      else route.tick();
    }
    if (this.#isReportDue) this.#report();
    this.flush();
  }

  // --- Transport ---

  setPeers(peers: readonly PeerAddress[]): void {
    this.#members = new Set(peers.map(({ id }) => id).filter((id) => id !== this.id));
    for (const id of this.#members) this.#routeTo(id);
    this.onRouteChanged();
    this.direct.setPeers(peers);
  }

  send(message: PeerMessage): void {
    this.#routes.get(message.to)?.send(message);
  }

  flush(): void {
    for (const { circuit } of this.#routes.values()) circuit?.flush();
    this.direct.flush();
  }

  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: SnapshotOutcome) => void,
  ): void {
    const circuit = this.#routes.get(offer.to)?.circuit;
    if (circuit === undefined) return this.direct.streamSnapshot(offer, source, onDone);
    circuit.snapshots.send(offer, source, onDone);
  }

  isConnected(peer: NodeId): boolean {
    const relays = this.#routes.get(peer)?.relays;
    return relays !== undefined && (relays.length > 0 || this.direct.isConnected(peer));
  }

  checkAddress(peer: NodeId): AddressCheck | undefined {
    return this.direct.checkAddress?.(peer);
  }

  linkTo(peer: NodeId): LinkStatus | undefined {
    const route = this.#routes.get(peer);
    if (route?.isOld === true) return undefined;
    const status = route?.status ?? NO_LINK;
    const refusal = this.direct.refusalBy?.(peer);
    return refusal === undefined ? status : { ...status, refusal };
  }

  allowRest(peer: NodeId, isAllowed: boolean): boolean {
    return this.#routes.get(peer)?.allowRest(isAllowed) ?? false;
  }

  breakOff(peer: NodeId, reason: string): void {
    const route = this.#routes.get(peer);
    const circuit = route?.circuit;
    this.direct.breakOff?.(peer, reason);
    if (route === undefined || circuit === undefined) return;
    this.clock.soon(() => (route.circuit === circuit ? route.disconnect() : undefined));
  }

  queuedBytes(peer: NodeId): number {
    return this.#routes.get(peer)?.circuit?.queuedBytes ?? this.direct.queuedBytes?.(peer) ?? 0;
  }

  peersInClear(): readonly NodeId[] | undefined {
    return this.direct.peersInClear?.();
  }

  close(): void {
    this.#isClosed = true;
    for (const route of this.#routes.values()) if (route.circuit !== undefined) route.drop();
    this.direct.close();
  }

  // --- RoutingNode ---

  get reach(): Reach {
    if (this.#reach !== undefined) return this.#reach;
    const reach = new Map<NodeId, Relays>();
    for (const { id, relays } of this.#isEnabled ? this.#routes.values() : []) {
      if (relays !== undefined && this.#members.has(id)) reach.set(id, relays);
    }
    return (this.#reach = reach);
  }

  mayRelayWith(peer: NodeId): boolean {
    if (!this.#isEnabled || this.direct.isRefused?.(peer) === true) return false;
    return this.#members.has(peer) || this.handler.mayBeMember(peer);
  }

  relaysTo(peer: NodeId): readonly Relays[] {
    const paths: Relays[] = [];
    for (const { id, link } of this.#routes.values()) {
      const further = link?.reach?.get(peer);
      if (further === undefined || id === peer || !this.#members.has(id)) continue;
      if (further.includes(this.id) || further.length >= ROUTING_LIMITS.relaysMax) continue;
      paths.push([id, ...further]);
    }
    return paths;
  }

  sendPacket(peer: NodeId, relays: Relays, packet: Packet): void {
    const path = [this.id, ...relays, peer];
    const bytes = encodePacket(packet);
    this.direct.send({ type: 'Relayed', from: this.id, to: relays[0] ?? peer, path, bytes });
    this.direct.flush();
  }

  onRouteChanged(): void {
    this.#reach = undefined;
    this.#isReportDue = true;
  }

  // --- the direct connections ---

  #onMessage(message: PeerMessage): void {
    const route = this.#routes.get(message.from);
    if (route?.link === undefined || this.#isClosed) return;
    route.link.onHeard();
    if (message.type === 'Relayed') this.#onRelayed(message);
    else if (message.type === 'LinkReport') this.#onReport(route, decodeReport(message.bytes));
    else if (route.admits(message)) this.handler.onMessage(message);
  }

  #onPart(peer: NodeId): void {
    const route = this.#routes.get(peer);
    if (route?.link === undefined) return;
    route.link.onHeard();
    if (route.circuit === undefined) this.handler.onPart?.(peer);
  }

  #onConnected(peer: NodeId): void {
    const claim = this.#claim;
    const route = this.#routeTo(peer);
    this.#claim = undefined;
    // The connection of a former member was closed without notice.
    if (route.link !== undefined) route.onLinkClosed();
    route.onLinkOpened(claim);
    this.flush();
  }

  #onDisconnected(peer: NodeId): void {
    if (this.#isClosed) return;
    this.#routes.get(peer)?.onLinkClosed();
    this.#checkCircuitsThrough(peer);
  }

  #onReport(route: PeerRoute, report: LinkReport): void {
    route.onReport(report);
    this.#checkCircuitsThrough(route.id);
  }

  /** The end of a connection travels along the routes that use it, so a crash is noticed at once. */
  #checkCircuitsThrough(relay: NodeId): void {
    const reach = this.#routes.get(relay)?.link?.reach;
    for (const route of this.#routes.values()) {
      const isBroken = route.circuit?.end.relays[0] === relay && reach?.has(route.id) !== true;
      if (isBroken) route.onRelayLost();
    }
    if (this.#isReportDue && this.#isRelaying) this.#report();
    this.flush();
  }

  get #isRelaying(): boolean {
    return this.tick - this.#relayedTick < this.ticks.report;
  }

  /** A resting peer needs the news only if a route of its own passes through this node. */
  #report(): void {
    this.#isReportDue = false;
    for (const route of this.#routes.values()) {
      if (!route.isOld && (route.link?.isResting !== true || this.#isRelaying)) route.sendReport();
    }
  }

  // --- packets ---

  /** Each node checks that a packet comes from the authenticated member before it on the path. */
  #onRelayed(message: RelayedMessage): void {
    const { from, path } = message;
    const at = path.indexOf(this.id);
    const [origin] = path;
    if (origin === undefined || at < 1 || path[at - 1] !== from || !this.#isEnabled) return;
    if (!this.#members.has(from) || new Set(path).size < path.length) return;
    const next = path[at + 1];
    if (next !== undefined) return this.#forward(message, next);
    const packet = decodePacket(message.bytes);
    if (packet === undefined || (packet.kind !== 'probe' && packet.targetRun !== this.run)) return;
    const route = this.mayRelayWith(origin) ? this.#routeTo(origin) : undefined;
    route?.onPacket(path.slice(1, -1).reverse(), packet);
    this.flush();
  }

  /** A packet that was encrypted on one hop is encrypted on all. */
  #forward(message: RelayedMessage, to: NodeId): void {
    const linkOf = (peer: NodeId) => this.#routes.get(peer)?.link;
    const isAlike = linkOf(to)?.isPlaintext === linkOf(message.from)?.isPlaintext;
    const isFull = (this.direct.queuedBytes?.(to) ?? 0) > ROUTING_LIMITS.relayQueueBytesMax;
    if (!isAlike || isFull || !this.#members.has(to)) return;
    this.#relayedTick = this.tick;
    this.direct.send({ ...message, from: this.id, to });
    this.direct.flush();
  }

  // --- routes ---

  /** False while a member runs a release that cannot relay. */
  get #isEnabled(): boolean {
    for (const { id, isOld } of this.#routes.values()) {
      if (isOld && this.#members.has(id)) return false;
    }
    return true;
  }

  #routeTo(peer: NodeId): PeerRoute {
    const route = this.#routes.get(peer) ?? new PeerRoute(peer, this);
    this.#routes.set(peer, route);
    return route;
  }

  /** The connection of a node that is no member is closed without notice. */
  #isGone(route: PeerRoute): boolean {
    if (route.link !== undefined && !this.direct.isConnected(route.id)) {
      if (route.circuit === undefined) route.drop();
      route.onLinkClosed();
    }
    return route.relays === undefined && route.link === undefined && !this.#members.has(route.id);
  }

  #forget({ id }: PeerRoute): void {
    this.#routes.delete(id);
  }
}
