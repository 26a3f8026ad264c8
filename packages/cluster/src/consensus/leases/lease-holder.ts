import type { Membership, NodeId, Term } from '@bellwether/raft';
import type { LocalNode } from '../driver/local-node.ts';
import type { ServicePort } from '../driver/service-port.ts';
import { SharedHold } from '../../shared/leader-hold.ts';
import type { LeaseRequest } from '../../shared/messages.ts';
import { allVoters, shareOf } from '../../shared/membership/members.ts';
import type { Outage } from '../../shared/service.ts';
import type { LeaseGrant, VitalsMessage } from '../../shared/wire/peer-message.ts';
import { LEASE_LIMITS, votersText } from '../../shared/leases/lease-rules.ts';
import type { NodeWitness } from '../witness/node-witness.ts';

/** The deadline of a lease that the other voters are too few to end. */
const NEVER_MS = 2 ** 42;

export interface LeasingNode extends LocalNode {
  readonly witness?: Pick<NodeWitness, 'isConfigured' | 'peers'>;
  readonly repairs?: { readonly outage: Outage | undefined };
}

/** One renewal, and its answers so far. */
interface Round {
  readonly sentMs: number;
  readonly term: Term;
  readonly membership: Membership;
  readonly granters: Set<NodeId>;
  /** The granters that were in `term`. */
  readonly inTerm: Set<NodeId>;
  hasLeader: boolean;
  /** The voters that are asked only if the others do not grant it. */
  spares: readonly NodeId[];
}

/**
 * Renews this member's lease with the voters, on the consensus thread, so a busy program keeps it.
 * Half of the voters suffice, because the others are then too few to let it expire. No leader is
 * needed, except to begin a new period after a gap.
 */
export class LeaseHolder {
  readonly #owner: LeasingNode;
  readonly #service: Pick<ServicePort, 'post'>;
  readonly #nowMs: () => number;
  /** When each peer of a release without leases was last heard. It never reports an expiry. */
  readonly #olderPeers = new Map<NodeId, number>();
  #lease: (LeaseRequest & { readonly hold: SharedHold }) | undefined;
  #membership: Membership | undefined;
  #rounds: readonly Round[] = [];
  #deadlineMs = 0;
  #periods = 0;
  #askedAllMs = -Infinity;
  /** When the spare voters were last needed. */
  #missedMs = -Infinity;
  /** True if a heartbeat or its response was sent since the last renewal. */
  #hasBeats = false;

  constructor(owner: LeasingNode, service: Pick<ServicePort, 'post'>, nowMs: () => number) {
    this.#owner = owner;
    this.#service = service;
    this.#nowMs = nowMs;
  }

  get silenceMs(): number {
    return this.#lease?.silenceMs ?? Infinity;
  }

  /** Ends the current lease, and begins to renew the requested one. */
  onRequest(request: LeaseRequest | undefined): void {
    this.#lease?.hold.end('disconnected');
    this.#lease = request && { ...request, hold: new SharedHold(request.memory, this.#nowMs) };
    this.#deadlineMs = 0;
    this.#rounds = [];
    this.#membership = undefined;
    this.checkMembership();
  }

  /** Renews at once with new voters, and limits a lease that needed no renewals. */
  checkMembership(): void {
    const { membership } = this.#owner.core;
    if (this.#lease === undefined || membership === this.#membership) return;
    const before = this.#membership;
    this.#membership = membership;
    if (before !== undefined && votersText(before) === votersText(membership)) return;
    this.#deadlineMs = Math.min(this.#deadlineMs, this.#nowMs() + this.#lease.durationMs);
    this.#lease.hold.extend(this.#deadlineMs);
    this.#askedAllMs = -Infinity;
    this.#renew(this.#lease);
  }

  tick(): void {
    this.#askSpares();
    // A tick may come slightly early. It leaves the renewal to a heartbeat that is due.
    this.#renewAfter((this.#hasBeats ? 1.1 : 0.9) * LEASE_LIMITS.renewMs);
  }

  /** A renewal that shares a write with a heartbeat or its response causes no wake-up. */
  onBeat(): void {
    this.#hasBeats = true;
    this.#renewAfter(0.9 * LEASE_LIMITS.renewMs);
  }

  /** The last renewals may have been lost with the old route. */
  onRerouted(peer: NodeId): void {
    if (allVoters(this.#owner.core.membership).includes(peer)) this.#renewAfter(0);
  }

  onGrant({ from, key, sentMs, term, isLeader }: LeaseGrant): void {
    const round = this.#rounds.find((it) => it.sentMs === sentMs);
    if (round === undefined || key !== this.#lease?.key) return;
    round.granters.add(from);
    if (term === round.term) round.inTerm.add(from);
    round.hasLeader ||= isLeader && term === round.term;
    this.#count(round);
  }

  onVitals({ from, grantsLeases }: VitalsMessage): void {
    if (grantsLeases === true) this.#olderPeers.delete(from);
    else this.#olderPeers.set(from, this.#nowMs());
  }

  onDisconnected(peer: NodeId): void {
    this.#olderPeers.delete(peer);
  }

  #renewAfter(intervalMs: number): void {
    if (this.#lease === undefined || this.#deadlineMs === NEVER_MS) return;
    const sinceMs = this.#nowMs() - (this.#rounds.at(-1)?.sentMs ?? -Infinity);
    if (sinceMs >= intervalMs) this.#renew(this.#lease);
  }

  #renew({ durationMs }: LeaseRequest): void {
    const { id, core, repairs } = this.#owner;
    // While its log cannot grow, this member can neither use its locks nor release them.
    if (repairs?.outage === 'diskFull') return;
    const membership = this.#membership!;
    // It identifies the round.
    const sentMs = Math.max(this.#nowMs(), (this.#rounds.at(-1)?.sentMs ?? 0) + 0.001);
    const isOlder = (voter: NodeId): boolean =>
      sentMs - (this.#olderPeers.get(voter) ?? -Infinity) < LEASE_LIMITS.olderVoterMs;
    const granters = new Set([id, ...allVoters(membership).filter(isOlder)]);
    const others = allVoters(membership).filter((voter) => !granters.has(voter));
    const spares = this.#sparesAmong(others, sentMs);
    if (spares.length === 0) this.#askedAllMs = sentMs;
    this.#hasBeats = false;
    const hasLeader = granters.has(core.leaderId);
    const round = {
      sentMs,
      term: core.term,
      membership,
      granters,
      inTerm: new Set(granters),
      hasLeader,
      spares,
    };
    this.#ask(
      others.filter((voter) => !spares.includes(voter)),
      round,
    );
    this.#rounds = [...this.#rounds.filter((it) => it.sentMs > sentMs - durationMs), round];
    this.#count(round);
  }

  /** While all is well, a follower asks only its leader, and as many others as it needs. */
  #sparesAmong(others: readonly NodeId[], nowMs: number): readonly NodeId[] {
    const { id, core } = this.#owner;
    const { askAllMs, waryMs, renewMs } = LEASE_LIMITS;
    const isFresh = this.#deadlineMs - nowMs > this.#lease!.durationMs - 1.5 * renewMs;
    if (!isFresh || !others.includes(core.leaderId)) return [];
    if (nowMs - this.#askedAllMs >= askAllMs || nowMs - this.#missedMs < waryMs) return [];
    const asked = new Set([id, core.leaderId]);
    const spares = others.filter((voter) => voter !== core.leaderId);
    // The id spreads the learners over the voters.
    while (spares.length > 0 && !this.#areEnough(asked, this.#membership!)) {
      asked.add(spares.splice(id % spares.length, 1)[0]!);
    }
    return spares;
  }

  #askSpares(): void {
    const round = this.#rounds.at(-1);
    if (round === undefined || round.spares.length === 0) return;
    if (this.#nowMs() - round.sentMs < LEASE_LIMITS.grantMsMax) return;
    this.#missedMs = round.sentMs;
    this.#ask(round.spares, round);
    round.spares = [];
  }

  #ask(receivers: readonly NodeId[], { sentMs, membership }: Round): void {
    const { id: from, transport } = this.#owner;
    const { key, durationMs } = this.#lease!;
    const voters = votersText(membership);
    for (const to of receivers) {
      transport.send({ type: 'LeaseRenewal', from, to, key, sentMs, durationMs, voters });
    }
  }

  #count(round: Round): void {
    const { hold } = this.#lease!;
    const [deadlineMs, nowMs] = [this.#deadlineOf(round), this.#nowMs()];
    if (
      !this.#areEnough(round.granters, round.membership) ||
      deadlineMs <= Math.max(nowMs, this.#deadlineMs)
    )
      return;
    if (nowMs >= this.#deadlineMs || !hold.extend(deadlineMs)) {
      // Only the current leader knows that it has not reported an expiry during the gap.
      if (!round.hasLeader || !this.#areEnough(round.inTerm, round.membership)) return;
      hold.begin((this.#periods += 1), deadlineMs);
      this.#service.post({ type: 'leaseBegan' });
    }
    this.#deadlineMs = deadlineMs;
    round.spares = [];
  }

  #deadlineOf({ sentMs }: Round): number {
    const { id, core } = this.#owner;
    if (this.#areEnough(new Set([id]), this.#membership!)) return NEVER_MS;
    const limitMs = this.#olderPeers.has(core.leaderId) ? LEASE_LIMITS.olderLeaderMsMax : Infinity;
    return sentMs + Math.min(this.#lease!.durationMs, limitMs);
  }

  /** With a witness, either of two voters can continue alone, and then let the lease expire. */
  #areEnough(granters: ReadonlySet<NodeId>, membership: Membership): boolean {
    if (shareOf(granters, membership) < 0.5) return false;
    if (this.#owner.witness?.isConfigured !== true) return true;
    const pairs = [membership.voters, membership.votersOutgoing].filter((it) => it.length === 2);
    return pairs.flat().every((voter) => granters.has(voter));
  }
}
