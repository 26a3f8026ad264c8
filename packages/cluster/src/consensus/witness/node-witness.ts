import { NO_NODE, type NodeId, partnersOf } from '@bellwether/raft';
import { type DetectionTiming, DETECTOR_LIMITS } from '../../shared/detection/limits.ts';
import { processNowMs } from '../../shared/leader-hold.ts';
import { forgetFormerMembers } from '../../shared/membership/former-members.ts';
import { allVoters, LEAVING_NOTE, type Members } from '../../shared/membership/members.ts';
import type { VitalsMessage } from '../../shared/wire/peer-message.ts';
import { type Stamp, stampOf } from '../../shared/witness/claims.ts';
import { WITNESS_LIMITS } from '../../shared/witness/limits.ts';
import type { PeerWitness, WitnessView } from '../../shared/witness/witness.ts';
import type { LocalNode } from '../driver/local-node.ts';
import type { ServicePort } from '../driver/service-port.ts';
import { type NamedGroups, Precedence } from './precedence.ts';

interface DefaultGroup extends LocalNode {
  readonly membership: { readonly members: Members | undefined };
  readonly leadership: { readonly isServing: boolean };
  readonly health: {
    readonly nowMs: number;
    readonly time: { readonly lateMsMax: number };
    unheardMsOf(peer: NodeId): number | undefined;
  };
}

interface NodeWitnessOptions {
  readonly hasWitness?: boolean | undefined;
  readonly service: Pick<ServicePort, 'post'>;
  readonly detection: DetectionTiming;
  readonly processNowMs?: () => number;
}

/** What all groups of a node know of the witness. One claim serves them all. */
export class NodeWitness {
  readonly isConfigured: boolean;
  /** Set by the host of the named groups. */
  groups: NamedGroups | undefined;
  view: WitnessView | undefined;
  /** The latest report of each member that has been heard; undefined if it has no witness. */
  readonly peers = new Map<NodeId, PeerWitness | undefined>();
  readonly #owner: DefaultGroup;
  readonly #options: NodeWitnessOptions;
  readonly #precedence = new Precedence();
  /** Changes whenever a quiescent group may have something to do. */
  #situation = '';
  #isVerified = false;
  #isSuspended = false;
  /** True once this node has led or followed. */
  #isChecked = false;
  /** The leader that this node has followed last, and until when. */
  #followed = { leaderId: NO_NODE, atMs: -Infinity };
  #request: { readonly epoch: number; readonly atMs: number } | undefined;

  constructor(owner: DefaultGroup, options: NodeWitnessOptions) {
    this.isConfigured = options.hasWitness === true;
    this.#owner = owner;
    this.#options = options;
  }

  get isReady(): boolean {
    return this.view?.claims !== undefined && this.view.problem === undefined;
  }

  get isBarred(): boolean {
    if (this.#isSuspended || !this.isConfigured) return this.#isSuspended;
    if (this.isOutdated || this.isUnchecked) return true;
    const untilMs = this.view?.leadUntilMs ?? Infinity;
    return untilMs < Infinity && (this.#options.processNowMs ?? processNowMs)() >= untilMs;
  }

  /** True if the default group's log lacks an entry that the record knows to be committed. */
  get isBehind(): boolean {
    const { committed } = this.view ?? {};
    const { log, bootstrapIndex, membership } = this.#owner.core.state;
    // A restore or a recovery gives up later writes on purpose.
    if (committed === undefined || (bootstrapIndex > 0 && !stampOf(membership))) return false;
    return committed.index >= log.firstIndex && !log.has(committed);
  }

  get isVerified(): boolean {
    return this.#isVerified;
  }

  /** True while this node is as far behind as one that has started on an old or empty disk. */
  get isOutdated(): boolean {
    return !this.#isVerified && this.isBehind;
  }

  /**
   * A node may have started on an older copy of its disk, or on one that is not mounted. True until
   * the witness or a leader has had the chance to notice that or, if the witness fails, any member.
   */
  get isUnchecked(): boolean {
    if (!this.isConfigured || this.#isChecked || (this.view?.answers ?? 0) > 0) return false;
    const { id, core, transport } = this.#owner;
    const { lastIndex, membership, leaderId } = core;
    if (leaderId !== NO_NODE) return false;
    if (lastIndex === 0) return membership.voters.length > 1;
    if (stampOf(membership) === undefined) return false;
    if (this.view?.problem === undefined) return true;
    // After a scale-down, a single replica must not depend on its witness.
    const { members = [] } = this.#owner.membership.members ?? {};
    const others = members
      .filter((it) => it.id !== id && it.note !== LEAVING_NOTE)
      .map((it) => it.id);
    const isWaiting = (peer: NodeId): boolean =>
      transport.isConnected(peer) && this.peers.has(peer) && !this.peers.get(peer)?.hasLeader;
    return others.length > 0 && !others.some(isWaiting);
  }

  get report(): PeerWitness | undefined {
    if (!this.isConfigured) return undefined;
    const isFenced = (this.view?.leadUntilMs ?? Infinity) < Infinity;
    return { isReady: this.isReady, hasLeader: this.#owner.core.leaderId !== NO_NODE, isFenced };
  }

  /** The stamp that the default group should have. */
  get clusterStamp(): Stamp | undefined | 'unknown' {
    const { id, core } = this.#owner;
    if (this.view?.allowsOneCopy === false) return undefined;
    if (this.isConfigured) return this.view?.claims ?? 'unknown';
    const hasNone = (voter: NodeId): boolean =>
      voter === id || (this.peers.has(voter) && this.peers.get(voter) === undefined);
    return allVoters(core.membership).every(hasNone) ? undefined : 'unknown';
  }

  /** Named groups follow the default group. */
  get groupStamp(): Stamp | undefined | 'unknown' {
    const { core, leadership } = this.#owner;
    return leadership.isServing ? stampOf(core.membership) : 'unknown';
  }

  /** While the default group is in doubt, it alone claims, so that one node continues all groups. */
  get mayGroupsClaim(): boolean {
    const { id, core, leadership } = this.#owner;
    const needed = [core.leaderId, ...partnersOf(core.membership, id)];
    return leadership.isServing && !needed.some((peer) => this.isLost(peer));
  }

  get isPartnerFirst(): boolean {
    return this.groups !== undefined && this.#precedence.isPartnerFirst(this.groups);
  }

  /** True for a peer that was heard since this node started, and has disconnected or is silent. */
  isLost(peer: NodeId): boolean {
    const { transport, health } = this.#owner;
    const { silenceMsMin, silenceMsMax, tickMs } = this.#options.detection;
    const lateMs = Math.min(health.time.lateMsMax, WITNESS_LIMITS.lostMs.late);
    const boundMs = Math.min(
      Math.max(silenceMsMin, WITNESS_LIMITS.lostMs.silent) + lateMs,
      silenceMsMax,
    );
    if (!this.peers.has(peer)) return false;
    // Two followers exchange no heartbeats, and one of them may only just have become the leader.
    const { leaderId, atMs } = this.#followed;
    const hadNoBeats = leaderId !== peer && health.nowMs - atMs < boundMs;
    const gapMs = hadNoBeats ? DETECTOR_LIMITS.vitalsTicks * tickMs : 0;
    return !transport.isConnected(peer) || (health.unheardMsOf(peer) ?? 0) >= boundMs + gapMs;
  }

  onView(view: WitnessView): void {
    this.view = view;
    this.check();
  }

  /** Bars all groups, with or without a witness, while another cluster continues instead. */
  setSuspended(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    this.groups?.wake();
  }

  onVitals({ from, witness }: VitalsMessage): void {
    if (!this.peers.has(from)) forgetFormerMembers(this.#owner, this.peers);
    this.peers.set(from, witness);
  }

  /** Wakes the named groups if anything has changed for them. */
  check(): void {
    const { groupStamp, view } = this;
    const isInUse = this.isConfigured || typeof groupStamp === 'object';
    if (!isInUse && (this.#situation === '' || groupStamp === 'unknown')) return;
    const {
      id: own,
      core: { leaderId, membership },
      health,
    } = this.#owner;
    if (leaderId !== NO_NODE && leaderId !== own) this.#followed = { leaderId, atMs: health.nowMs };
    if (this.groups) this.#precedence.observe(own, membership, this.groups);
    this.#isChecked ||= leaderId !== NO_NODE;
    this.#isVerified ||= view?.committed !== undefined && !this.isBehind;
    const peers = [...this.peers].map(([id, it]) => [this.isLost(id), it?.isReady]);
    const facts = [groupStamp, view?.claims, view?.problem, this.isBarred, this.isBehind, peers];
    const situation = isInUse ? JSON.stringify(facts) : '';
    if (situation !== this.#situation) this.groups?.wake();
    this.#situation = situation;
  }

  /** @param basis the claims by which this node may take over */
  requestClaim({ id, epoch }: Stamp): void {
    const { core, health } = this.#owner;
    const last = this.#request;
    if (last?.epoch === epoch && health.nowMs - last.atMs < WITNESS_LIMITS.claimRetryMs) return;
    this.#request = { epoch, atMs: health.nowMs };
    this.#options.service.post({ type: 'claim', claim: { id, epoch, lastIndex: core.lastIndex } });
  }
}
