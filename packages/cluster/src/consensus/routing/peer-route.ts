import type { NodeId } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import type { LinkStatus } from '../../shared/transport/transport.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { Circuit } from './circuit.ts';
import { DirectLink } from './direct-link.ts';
import { ROUTING_LIMITS } from './limits.ts';
import { LinkRecovery } from './link-recovery.ts';
import type { Epoch, LinkReport, Open, Packet, Probe, Run } from './packets.ts';
import { RouteLog } from './route-log.ts';
import { RouteSearch, type FoundRoute } from './route-search.ts';
import type { Relays, RoutingNode } from './routing-node.ts';

const NO_RELAYS: Relays = [];

/** Messages that are answered at once, so that even an idle link soon proves bad. */
const isRequest = ({ type }: PeerMessage): boolean =>
  type === 'Heartbeat' || type === 'RequestPreVote' || type === 'LeaseRenewal';

/**
 * The route to one peer: its direct link, a circuit through other nodes, or none.
 *
 * Either end may choose a new route, and gives it a higher epoch. The other end adopts it. Messages
 * of earlier epochs are dropped, and each end is told of the change before it sends on the new
 * route. So, as with connections, the messages that arrive are a prefix of those sent on a route.
 */
export class PeerRoute {
  readonly id: NodeId;
  /** The direct connection, whether or not it is in use. */
  link: DirectLink | undefined;
  circuit: Circuit | undefined;
  /** True if the peer's release cannot relay. */
  isOld = false;
  readonly #node: RoutingNode;
  readonly #search: RouteSearch;
  readonly #recovery: LinkRecovery;
  readonly #log: RouteLog;
  /** The peer's process; 0 until it has introduced itself. */
  #run: Run = 0;
  /** The highest epoch known. */
  #epoch: Epoch = 0;
  /** The epoch of the direct route; 0 while there is none. */
  #directEpoch: Epoch = 0;
  #relayedEpoch: Epoch = 0;
  #connects = 0;
  #mayRest = false;
  #lostTick = 0;
  /** Consecutive ticks in which the circuit was silent while the unused link worked. */
  #linkOnlyTicks = 0;
  /** Since when the neighbours have been connected to the peer. */
  #offeredTick: number;

  constructor(id: NodeId, node: RoutingNode) {
    this.id = id;
    this.#node = node;
    this.#search = new RouteSearch(id, node, () => this.#directEpoch > 0 && this.#isOverdue());
    this.#recovery = new LinkRecovery(node);
    this.#log = new RouteLog(id, node);
    this.#offeredTick = node.tick;
  }

  /** The relays in use; undefined if there is no route. */
  get relays(): Relays | undefined {
    return this.#directEpoch > 0 ? NO_RELAYS : this.circuit?.end.relays;
  }

  get status(): LinkStatus {
    const state = this.#state;
    const via = state === 'relayed' ? (this.relays ?? NO_RELAYS) : NO_RELAYS;
    const { link } = this;
    const isMeasured = link !== undefined && link.silentTicks < this.#downTicks;
    const status = { state, via, roundTripMs: undefined, ...(isMeasured && link.roundTrips) };
    const detours = isMeasured ? link.detours : [];
    return detours.length > 0 ? { ...status, detours } : status;
  }

  send(message: PeerMessage): void {
    const { link } = this;
    if (this.#directEpoch === 0 || link === undefined) return this.circuit?.send(message);
    this.#node.direct.send(message);
    if (message.type !== 'Vitals') {
      this.#wake(link);
      if (isRequest(message)) link.onAsked();
      return;
    }
    // Reports share a write with the vitals, so they cause no extra wake-ups.
    const { report, beat } = this.#node.ticks;
    if (link.unreportedTicks > report - beat) this.sendReport();
  }

  /** See Transport.allowRest. */
  allowRest(isAllowed: boolean): boolean {
    this.#mayRest = isAllowed;
    if (!isAllowed && this.link !== undefined) this.#wake(this.link);
    return this.link?.isResting === true;
  }

  #wake(link: DirectLink): void {
    link.onNeeded();
    if (link.offersRest) this.sendReport();
  }

  sendReport(): void {
    this.link?.sendReport({
      directEpoch: this.#directEpoch,
      relayedEpoch: this.#relayedEpoch,
      isRecovered: this.#recovery.isRecovered,
      mayRest: this.#mayRest && this.#directEpoch > 0,
    });
  }

  // --- the direct connection ---

  onLinkOpened(claim: string | undefined): void {
    this.link = new DirectLink(this.id, claim, this.#node);
    // The peer's first message shows whether it is the process at the end of the circuit.
    if (this.circuit !== undefined) return this.sendReport();
    this.#run = 0;
    this.#useLink(claim);
  }

  onLinkClosed(): void {
    this.link = undefined;
    if (this.#directEpoch > 0) this.disconnect();
  }

  /** Returns true if a message that arrived on the direct connection belongs to the route. */
  admits({ type }: PeerMessage): boolean {
    const { link } = this;
    if (link === undefined) return false;
    if (type === 'Heartbeat' || type === 'HeartbeatResponse' || type === 'Groups') link.onBeat();
    if (link.report !== undefined) return link.report.directEpoch > this.#relayedEpoch;
    // Every release that can relay starts with a report.
    if (!this.isOld) this.#node.onRouteChanged();
    this.isOld = true;
    if (this.#directEpoch > 0) return true;
    this.disconnect();
    this.#useLink(link.claim);
    return true;
  }

  onReport(report: LinkReport): void {
    const { link } = this;
    if (link === undefined) return;
    link.onReport(report);
    if (this.isOld) this.#node.onRouteChanged();
    this.isOld = false;
    if (this.circuit !== undefined && report.run !== this.#run) this.disconnect();
    this.#run = report.run;
    this.#epoch = Math.max(this.#epoch, report.directEpoch, report.relayedEpoch);
    if (this.#isLinkNeeded(report)) this.#useLink(report.history);
  }

  #isLinkNeeded({ directEpoch, relayedEpoch, isRecovered }: LinkReport): boolean {
    const { circuit } = this;
    if (circuit !== undefined) {
      return directEpoch > circuit.end.epoch || (isRecovered && this.#recovery.isRecovered);
    }
    // In the second case, the peer has used a circuit meanwhile, and drops this node's messages.
    return this.#directEpoch === 0 || (directEpoch > 0 && relayedEpoch >= this.#directEpoch);
  }

  // --- packets through relays ---

  onPacket(relays: Relays, packet: Packet): void {
    if (packet.kind === 'data') {
      const { circuit } = this;
      const isCurrent = circuit?.end.epoch === packet.epoch && packet.originRun === this.#run;
      return isCurrent ? circuit.onData(packet) : undefined;
    }
    if (!this.#node.mayRelayWith(this.id) || this.#isTakenByOther(packet.originRun)) return;
    if (this.#node.histories?.refusalOf(this.id, packet.history) !== undefined) return;
    if (packet.kind === 'probe') this.#onProbe(relays, packet);
    else if (packet.kind === 'reply') this.#search.onReply(relays, packet);
    else if (relays.length > 0 && this.#mayAdopt(packet)) this.#useCircuit(relays, packet);
  }

  /** An id belongs to one process, for as long as that is heard. */
  #isTakenByOther(run: Run): boolean {
    if (run === this.#run || this.relays === undefined) return false;
    return this.#silentTicks < this.#node.ticks.of(LIMITS.duplicateSilentMsMax);
  }

  #mayAdopt({ epoch, originRun, ticket }: Open): boolean {
    if (epoch <= Math.max(this.#directEpoch, this.#relayedEpoch)) return false;
    return originRun === this.#run || ticket === this.#connects;
  }

  #onProbe(relays: Relays, { originRun, round }: Probe): void {
    const { run, histories } = this.#node;
    if (this.circuit === undefined) this.sendReport();
    else this.circuit.ping();
    // The current route gets a head start, even if this thread is preempted.
    this.#node.direct.flush();
    this.#node.sendPacket(this.id, relays, {
      kind: 'reply',
      originRun: run,
      targetRun: originRun,
      round,
      history: histories?.claim(),
      epoch: this.#epoch,
      ticket: this.#connects,
    });
  }

  /** A relay has lost its connection, or this node its connection to the first relay. */
  onRelayLost(): void {
    const { link } = this;
    const isUsable = link?.report !== undefined && !link.isOverdue;
    if (isUsable) this.#useLink(link.report?.history);
    else this.disconnect();
  }

  // --- time ---

  tick(): void {
    const { link, circuit } = this;
    const { ticks } = this.#node;
    if (link?.isResting === true) return this.#tickAtRest(link);
    if (circuit !== undefined) this.#tickCircuit(circuit);
    // An unused link is tested at the rate of heartbeats. An older release gets one report.
    const interval = this.#directEpoch > 0 ? ticks.report + ticks.beat : ticks.beat;
    if (link !== undefined && !this.isOld && link.unreportedTicks >= interval) this.sendReport();
    if (this.#isOverdue() || this.#search.isDecided) this.#continueSearch();
    else this.#endSearch();
    this.#log.note(this.#state, this.relays ?? NO_RELAYS);
  }

  #tickAtRest(link: DirectLink): void {
    const interval = ROUTING_LIMITS.reportsPerRest * this.#node.ticks.report;
    if (this.#directEpoch === 0 || link.hasMissedRestReport) this.#wake(link);
    else if (link.unreportedTicks >= interval) this.sendReport();
  }

  #tickCircuit(circuit: Circuit): void {
    const { ticks } = this.#node;
    if (!this.#node.mayRelayWith(this.id)) return this.onRelayLost();
    if (circuit.silentTicks >= ticks.of(ROUTING_LIMITS.silentMsMax)) return this.disconnect();
    circuit.tick();
    // A pause of the peer silences both paths, and says nothing about the link.
    const lagTicks = (this.link?.silentTicks ?? Infinity) - circuit.silentTicks;
    if (lagTicks >= ticks.probeAfter + ticks.grace) this.#recovery.onBad();
    // Echoes prove what a probe of the link would, without waiting for its round trip.
    const isEchoing = (this.link?.unechoedTicks ?? Infinity) <= ticks.probeAfter;
    const isSilent = circuit.isAnswered && circuit.silentTicks > 1;
    this.#linkOnlyTicks = isEchoing && isSilent ? this.#linkOnlyTicks + 1 : 0;
    if (this.#linkOnlyTicks >= ticks.probeAfter + ticks.grace) this.onRelayLost();
  }

  #isOverdue(): boolean {
    const { tick, ticks } = this.#node;
    if (this.circuit !== undefined) return this.circuit.silentTicks >= ticks.probeAfter;
    if (this.#directEpoch > 0) {
      if (this.link?.report !== undefined) this.#offeredTick = -Infinity;
      return this.link?.isOverdue === true;
    }
    if (this.#node.relaysTo(this.id).length === 0) this.#offeredTick = tick;
    const isNew = tick - this.#offeredTick < ticks.of(ROUTING_LIMITS.newPeerMs);
    return !isNew && this.#silentTicks >= ticks.probeAfter;
  }

  #continueSearch(): void {
    if (!this.#node.mayRelayWith(this.id)) return this.#search.end();
    const found = this.#search.continue(() => {
      const paths = this.#node.relaysTo(this.id);
      const mayReturn = this.circuit !== undefined && this.link !== undefined;
      return mayReturn ? [NO_RELAYS, ...paths] : paths;
    });
    if (found !== undefined) this.#switchTo(found);
  }

  #endSearch(): void {
    if (this.#search.isActive) this.link?.onSilenceEnded();
    this.#search.end();
  }

  get #silentTicks(): number {
    const current = this.#directEpoch > 0 ? this.link : this.circuit;
    return current?.silentTicks ?? this.#node.tick - this.#lostTick;
  }

  get #downTicks(): number {
    return this.#node.ticks.of(ROUTING_LIMITS.downMs);
  }

  get #state(): LinkStatus['state'] {
    if (this.relays === undefined || this.#silentTicks >= this.#downTicks) return 'down';
    return this.circuit === undefined ? 'direct' : 'relayed';
  }

  // --- changes of the route ---

  /** Ends the route, if there is one. The direct connection stays open. */
  disconnect(): void {
    if (this.relays === undefined) return;
    this.drop();
    this.#node.handler.onDisconnected(this.id);
  }

  /** The same without notifying the handler. */
  drop(): void {
    this.#leave();
    this.#lostTick = this.#node.tick;
  }

  #switchTo({ relays, reply }: FoundRoute): void {
    const { run, histories } = this.#node;
    const { originRun: targetRun, ticket } = reply;
    this.#search.end();
    this.#epoch = Math.max(this.#epoch, reply.epoch);
    if (relays.length === 0) return this.onRelayLost();
    const epoch = this.#nextEpoch();
    const history = histories?.claim();
    const open: Open = { kind: 'open', originRun: run, targetRun, epoch, history, ticket };
    this.#node.sendPacket(this.id, relays, open);
    this.#useCircuit(relays, { ...reply, epoch });
  }

  #useLink(claim: string | undefined): void {
    if (this.circuit !== undefined) this.#recovery.onUsed();
    const wasConnected = this.#leave();
    this.#directEpoch = this.#nextEpoch();
    this.sendReport();
    this.#announce(wasConnected ? 'rerouted' : 'connected', claim);
  }

  #useCircuit(relays: Relays, peer: Pick<Open, 'originRun' | 'epoch' | 'history'>): void {
    const { originRun: run, epoch } = peer;
    const { direct } = this.#node;
    if (run !== this.#run) {
      this.disconnect();
      // What is still on its way there comes from a process that has been replaced.
      if (this.link !== undefined) direct.breakOff?.(this.id, 'the connection is out of date');
      this.link = undefined;
      this.#recovery.onUntried();
      this.#log.onUntried();
    } else if (this.circuit === undefined) this.#recovery.onFailed();
    const wasConnected = this.#leave();
    direct.abortSnapshots?.(this.id);
    this.#run = run;
    this.#epoch = Math.max(this.#epoch, epoch);
    this.#relayedEpoch = epoch;
    this.#offeredTick = -Infinity;
    this.circuit = new Circuit({ peer: this.id, run, relays, epoch }, this.#node);
    this.#announce(wasConnected ? 'rerouted' : 'connected', peer.history);
  }

  /** @returns true if there was a route */
  #leave(): boolean {
    const wasConnected = this.relays !== undefined;
    const { circuit } = this;
    this.circuit = undefined;
    this.#directEpoch = 0;
    this.#search.end();
    this.#node.onRouteChanged();
    circuit?.close();
    return wasConnected;
  }

  #announce(change: 'connected' | 'rerouted', claim: string | undefined): void {
    const { handler, histories } = this.#node;
    this.#node.onRouteChanged();
    if (change === 'rerouted') return handler.onRerouted?.(this.id);
    this.#connects += 1;
    histories?.onConnected(this.id, claim);
    handler.onConnected(this.id);
  }

  /** One end chooses even epochs and the other odd ones, so simultaneous choices never tie. */
  #nextEpoch(): Epoch {
    const parity = this.#node.id < this.id ? 0 : 1;
    this.#epoch += (this.#epoch + 1) % 2 === parity ? 1 : 2;
    return this.#epoch;
  }
}
