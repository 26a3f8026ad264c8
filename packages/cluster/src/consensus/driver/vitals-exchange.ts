import { NO_NODE, type Message, type NodeId } from '@bellwether/raft';
import { Deafness } from '../../shared/detection/deafness.ts';
import { DETECTOR_LIMITS, type DetectionTiming } from '../../shared/detection/limits.ts';
import { quorumValue } from '../../shared/detection/quorum-value.ts';
import { fasterOf } from '../../shared/detection/stall.ts';
import type { Standing } from '../../shared/detection/standing.ts';
import type { PeerVitals, Vitals } from '../../shared/detection/vitals.ts';
import { forgetFormerMembers } from '../../shared/membership/former-members.ts';
import { participants } from '../../shared/membership/members.ts';
import type { VitalsMessage } from '../../shared/wire/peer-message.ts';
import type { LocalNode } from './local-node.ts';
import type { Standings } from './standings.ts';
import type { PeerWitness } from '../../shared/witness/witness.ts';

interface Owner extends LocalNode {
  /** This node's current health. */
  readonly vitals: Vitals;
  /** Cluster time, if known. */
  readonly timeMs: number | undefined;
  readonly witnessReport?: PeerWitness | undefined;
  readonly standings: Pick<Standings, 'own' | 'standingOf'>;
  readonly nowMs: number;
}

/**
 * Sends this node's vitals to the peers, and keeps the latest from each. Vitals share a write with
 * heartbeats and their responses, so they cause no extra wake-ups. Peers without heartbeats get
 * them periodically. All times are running time.
 */
export class VitalsExchange {
  readonly deafness: Deafness;
  readonly #owner: Owner;
  readonly #beatTicks: number;
  readonly #sentTick = new Map<NodeId, number>();
  readonly #sentStanding = new Map<NodeId, Standing | undefined>();
  readonly #received = new Map<NodeId, { readonly vitals: Vitals; readonly atMs: number }>();
  /** The last time at which each disconnected or resting peer was heard. */
  readonly #lastHeardMs = new Map<NodeId, number>();
  /** The arrival of each peer's last message of any kind, or part of one. */
  readonly #arrivedMs = new Map<NodeId, number>();
  /** The peers whose links rest; undefined if this node never lets them. */
  readonly #resting: Set<NodeId> | undefined;
  /** The leader at the last check of those links. */
  #leaderId = NO_NODE;
  #tick = 0;

  constructor(owner: Owner, beatTicks: number, timing: DetectionTiming) {
    this.deafness = new Deafness(timing);
    this.#resting = timing.restsWhenIdle === true ? new Set() : undefined;
    this.#owner = owner;
    this.#beatTicks = beatTicks;
  }

  tick(): void {
    this.#tick += 1;
    const { core } = this.#owner;
    if (this.#resting !== undefined && this.#tick % DETECTOR_LIMITS.vitalsTicks === 0)
      this.#checkRest(this.#resting);
    // A candidate uses them to see whether votes are still being flushed.
    const ticks = core.leaderId === NO_NODE ? this.#beatTicks : DETECTOR_LIMITS.vitalsTicks;
    if (this.#tick % ticks === 0) this.#sendToAll(ticks);
  }

  /** A message or part of one has arrived. */
  onHeard(peer: NodeId, nowMs: number): void {
    this.#arrivedMs.set(peer, nowMs);
    if (this.deafness.ms > 0) this.checkHearing(nowMs);
  }

  /** Reports the start or end of deafness. Call it after all pending input has been read. */
  checkHearing(nowMs: number): void {
    if (!this.deafness.update(this.#quorumUnheardMs(nowMs))) return;
    this.#sendToAll(0);
    this.#owner.transport.flush();
  }

  /** The lowest usual flush time among the other voters; 0 when none has reported one. */
  get fastestFlushMs(): number {
    let fastestMs = 0;
    for (const voter of this.#owner.core.membership.voters) {
      fastestMs = fasterOf(fastestMs, this.#received.get(voter)?.vitals.usualFlushMs);
    }
    return fastestMs;
  }

  /** Sends vitals immediately. */
  notify(peer: NodeId): void {
    this.#send(peer, 0);
  }

  /**
   * Adds vitals to an outgoing heartbeat. Rate-limited, because reads cause extra heartbeats, but
   * not while this node is deaf: see SilenceDetector.onConfirmed.
   */
  beside(message: Message): void {
    const isBeat = message.type === 'Heartbeat' || message.type === 'HeartbeatResponse';
    if (isBeat) this.#send(message.to, this.deafness.ms > 0 ? 0 : this.#beatTicks - 1);
  }

  onVitals({ from, vitals }: VitalsMessage, nowMs: number): void {
    if (!this.#received.has(from)) {
      const tables = [this.#sentTick, this.#sentStanding, this.#lastHeardMs, this.#arrivedMs];
      forgetFormerMembers(this.#owner, this.#received, ...tables);
    }
    this.#received.set(from, { vitals, atMs: nowMs });
  }

  /** Forgets the vitals, because the peer may come back as a new process. */
  onDisconnected(peer: NodeId): void {
    const received = this.#received.get(peer);
    if (received !== undefined) this.#lastHeardMs.set(peer, received.atMs);
    this.#received.delete(peer);
  }

  /** Returns undefined if the peer has sent no vitals. */
  of(peer: NodeId, nowMs: number): PeerVitals | undefined {
    const received = this.#received.get(peer);
    return received && { vitals: received.vitals, ageMs: nowMs - received.atMs };
  }

  /** Time since the peer's last vitals on any connection; undefined if there never were any. */
  silentMs(peer: NodeId, nowMs: number): number | undefined {
    const heardMs = this.#received.get(peer)?.atMs ?? this.#lastHeardMs.get(peer);
    return heardMs === undefined ? undefined : nowMs - heardMs;
  }

  /** Time since the last message of the peer, or part of one. */
  sinceArrivalMs(peer: NodeId, nowMs: number): number {
    return nowMs - (this.#arrivedMs.get(peer) ?? 0);
  }

  /** 0 unless this node leads. A new leader waits a round trip for its first responses. */
  #quorumUnheardMs(nowMs: number): number {
    const { core } = this.#owner;
    if (core.role !== 'leader' || core.commitIndex < core.termStartIndex) return 0;
    const { voters, votersOutgoing } = core.membership;
    return Math.max(this.#unheardMs(voters, nowMs), this.#unheardMs(votersOutgoing, nowMs));
  }

  #unheardMs(voters: readonly NodeId[], nowMs: number): number {
    const { id } = this.#owner;
    const agesMs = voters.map((it) => (it === id ? 0 : this.sinceArrivalMs(it, nowMs)));
    return quorumValue(agesMs);
  }

  /**
   * Traffic among learners would grow with the square of their number. So one takes its leader's
   * word that another is alive, and their link rests. A failover does not last two checks.
   */
  #checkRest(resting: Set<NodeId>): void {
    const { id, core, transport, standings, nowMs } = this.#owner;
    const { learners } = core.membership;
    const leaderId = core.leaderId === NO_NODE ? this.#leaderId : core.leaderId;
    const heard = learners.includes(id) ? standings.standingOf(leaderId)?.links : undefined;
    this.#leaderId = core.leaderId;
    resting.clear();
    for (const peer of participants(core.membership)) {
      const isAllowed = heard?.has(peer) === true && learners.includes(peer);
      if (transport.allowRest?.(peer, isAllowed) !== true) continue;
      resting.add(peer);
      this.#received.delete(peer);
      this.#lastHeardMs.set(peer, nowMs);
      this.#arrivedMs.set(peer, nowMs);
    }
  }

  #sendToAll(ticksMin: number): void {
    const { id, core } = this.#owner;
    const { learners } = core.membership;
    // Links of learners keep their usual rate, or an election would flood a large cluster.
    const isUsual = this.#tick % DETECTOR_LIMITS.vitalsTicks < this.#beatTicks;
    const skipped = isUsual || ticksMin === 0 ? [] : learners;
    if (skipped.includes(id)) return;
    for (const peer of participants(core.membership)) {
      const isSkipped = peer === id || skipped.includes(peer) || this.#resting?.has(peer) === true;
      if (!isSkipped) this.#send(peer, ticksMin);
    }
  }

  #send(to: NodeId, ticksMin: number): void {
    const sentTick = this.#sentTick.get(to);
    if (sentTick !== undefined && this.#tick - sentTick < ticksMin) return;
    const { id: from, transport, vitals, timeMs, standings } = this.#owner;
    this.#sentTick.set(to, this.#tick);
    // Each measurement is sent once.
    const standing = this.#sentStanding.get(to) === standings.own ? undefined : standings.own;
    this.#sentStanding.set(to, standings.own);
    const witness = this.#owner.witnessReport;
    transport.send({
      type: 'Vitals',
      from,
      to,
      vitals,
      timeMs,
      standing,
      grantsLeases: true,
      witness,
    });
  }
}
