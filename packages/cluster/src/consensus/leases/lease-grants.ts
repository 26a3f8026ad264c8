import type { Membership, NodeId, Term } from '@bellwether/raft';
import type { LeasingNode } from './lease-holder.ts';
import { RecentMemberships } from './recent-memberships.ts';
import type { ServicePort } from '../driver/service-port.ts';
import { allVoters, shareOf } from '../../shared/membership/members.ts';
import type { LeaseQuery, LeaseRenewal, LeaseReport } from '../../shared/wire/peer-message.ts';
import { LEASE_LIMITS, votersText } from '../../shared/leases/lease-rules.ts';
import { stampOf } from '../../shared/witness/claims.ts';

/** The leader's question to the voters, and those who have confirmed the silence. */
interface Query {
  readonly sentMs: number;
  readonly term: Term;
  /** Those in force during the silence. Each needs a majority of confirmers. */
  readonly memberships: readonly Membership[];
  readonly confirmers: Set<NodeId>;
  /** When to ask again. */
  endMs: number;
}

/** The latest renewal of one lease. */
interface Grant {
  readonly holder: NodeId;
  readonly hasWitness: boolean;
  readonly renewedMs: number;
  /** The silence after which the holder has stopped relying on it. */
  readonly waitMs: number;
  /** True if the holder's connection has closed since, as after a crash, or it has long been silent. */
  isSuspected: boolean;
  unanswered: LeaseRenewal | undefined;
  query?: Query | undefined;
  /** The term in which this node has reported its expiry. */
  expiredIn: Term | undefined;
}

/**
 * A voter's side of the members' leases. A closed connection or a long silence only makes the leader
 * ask. A lease expires when a majority of the voters has
 * granted no renewal for its whole duration.
 */
export class LeaseGrants {
  readonly #owner: LeasingNode;
  readonly #service: Pick<ServicePort, 'post'>;
  readonly #nowMs: () => number;
  /** An earlier run of this node may have granted any lease until then. */
  readonly #startedMs: number;
  readonly #grants = new Map<number, Grant>();
  #membership: Membership | undefined;
  readonly #recent = new RecentMemberships();

  /** Since when this node has led, and a holder with a witness has needed it for every renewal. */
  #neededSinceMs = Infinity;
  /** Since when this node has led without a pause. Earlier silence may have been its own fault. */
  #watchedSinceMs = 0;
  #tickMs = 0;

  constructor(owner: LeasingNode, service: Pick<ServicePort, 'post'>, nowMs: () => number) {
    this.#owner = owner;
    this.#service = service;
    this.#nowMs = nowMs;
    this.#startedMs = nowMs();
  }

  onRenewal(renewal: LeaseRenewal): void {
    const { from: holder, key, durationMs } = renewal;
    const expiredIn = this.#grants.get(key)?.expiredIn;
    const [renewedMs, waitMs] = [this.#nowMs(), durationMs * LEASE_LIMITS.driftFactor];
    const hasWitness = this.#owner.witness?.peers.get(holder) !== undefined;
    const grant = {
      holder,
      hasWitness,
      renewedMs,
      waitMs,
      isSuspected: false,
      expiredIn,
      unanswered: renewal,
    };
    this.#grants.set(key, grant);
    this.#answer(grant);
  }

  /** A renewal may arrive before the entry with its membership. */
  checkMembership(): void {
    if (this.#owner.witness?.isConfigured === true) this.#checkIfNeeded();
    this.#recent.observe(this.#owner.core, this.#nowMs);
    const { membership } = this.#owner.core;
    if (membership === this.#membership) return;
    this.#membership = membership;
    for (const grant of this.#grants.values()) this.#answer(grant);
  }

  onQuery({ from: to, key, sentMs }: LeaseQuery): void {
    const { id: from, core, transport } = this.#owner;
    const silentMs = this.#nowMs() - (this.#grants.get(key)?.renewedMs ?? this.#startedMs);
    transport.send({ type: 'LeaseReport', from, to, key, sentMs, term: core.term, silentMs });
  }

  onReport({ from, key, sentMs, term, silentMs }: LeaseReport): void {
    const grant = this.#grants.get(key);
    if (grant?.query?.sentMs !== sentMs || term !== grant.query.term) return;
    // Only the silence before the question counts, so that all answers speak of the same time.
    // The others may still confirm it, since a voter that has just started never can.
    if (silentMs - (this.#nowMs() - sentMs) < grant.waitMs)
      return void (grant.query.endMs = sentMs);
    grant.query.confirmers.add(from);
    this.#decide(key, grant, grant.query);
  }

  onDisconnected(peer: NodeId): void {
    for (const grant of this.#grants.values()) {
      const isRecent = this.#nowMs() - grant.renewedMs < LEASE_LIMITS.closedWithinMs;
      grant.isSuspected ||= grant.holder === peer && isRecent;
    }
  }

  tick({ silenceMs }: { readonly silenceMs: number }): void {
    if (this.#grants.size === 0) return;
    const { role, term, membership } = this.#owner.core;
    if (this.#neededSinceMs < Infinity) this.#checkIfNeeded();
    this.#recent.observe(this.#owner.core, this.#nowMs);
    const nowMs = this.#nowMs();
    const hasPaused = nowMs - this.#tickMs > LEASE_LIMITS.askAllMs;
    if (hasPaused || role !== 'leader') this.#watchedSinceMs = nowMs;
    this.#tickMs = nowMs;
    for (const [key, grant] of this.#grants) {
      if (nowMs - grant.renewedMs > 2 * LEASE_LIMITS.durationMsMax) this.#grants.delete(key);
      grant.isSuspected ||= nowMs - Math.max(grant.renewedMs, this.#watchedSinceMs) >= silenceMs;
      // A holder without a witness does not expect one of two voters to decide alone.
      if (stampOf(membership) && !grant.hasWitness) grant.isSuspected = false;
      if (role !== 'leader' || !grant.isSuspected || grant.expiredIn === term) continue;
      if (nowMs - Math.max(grant.renewedMs, this.#neededSinceMs) >= grant.waitMs) {
        this.#expire(key, grant, term);
        continue;
      }
      if (nowMs - grant.renewedMs >= grant.waitMs) this.#ask(key, grant, nowMs);
    }
  }

  /** This outlasts a takeover and the partner's return, which would each restart the wait. */
  #checkIfNeeded(): void {
    const { id, core } = this.#owner;
    const { role, membership, membershipIndex, commitIndex } = core;
    const isNeededIn = (half: readonly NodeId[]): boolean => half.length <= 2 && half.includes(id);
    const isNeeded = isNeededIn(membership.voters) || isNeededIn(membership.votersOutgoing);
    if (!isNeeded || !stampOf(membership) || role !== 'leader') this.#neededSinceMs = Infinity;
    else if (this.#neededSinceMs === Infinity && membershipIndex <= commitIndex)
      this.#neededSinceMs = this.#nowMs();
  }

  #answer(grant: Grant): void {
    const { id: from, core, transport } = this.#owner;
    const { term, role, membership } = core;
    if (grant.expiredIn === term || grant.unanswered?.voters !== votersText(membership)) return;
    const { from: to, key, sentMs } = grant.unanswered;
    const isLeader = role === 'leader';
    grant.unanswered = undefined;
    transport.send({ type: 'LeaseGrant', from, to, key, sentMs, term, isLeader });
  }

  #ask(key: number, grant: Grant, sentMs: number): void {
    const { id: from, core, transport } = this.#owner;
    // The holder may have renewed with the voters of an earlier membership.
    const memberships = this.#recent.since(sentMs - grant.waitMs);
    if (memberships === undefined) return;
    const last = grant.query;
    if (last !== undefined && sentMs < last.endMs && last.memberships[0] === memberships[0]) return;
    const endMs = sentMs + LEASE_LIMITS.queryMsMax;
    grant.query = { sentMs, term: core.term, memberships, confirmers: new Set([from]), endMs };
    for (const to of new Set(memberships.flatMap((it) => allVoters(it)))) {
      if (to === from || to === grant.holder) continue;
      transport.send({ type: 'LeaseQuery', from, to, key, sentMs });
    }
    this.#decide(key, grant, grant.query);
  }

  #decide(key: number, grant: Grant, { term, confirmers, memberships }: Query): void {
    if (grant.expiredIn === term) return;
    if (memberships.some((membership) => shareOf(confirmers, membership) <= 0.5)) return;
    this.#expire(key, grant, term);
  }

  #expire(key: number, grant: Grant, term: Term): void {
    grant.expiredIn = term;
    this.#service.post({ type: 'leaseExpired', key, term });
  }
}
