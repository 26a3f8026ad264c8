import {
  forgetLeader,
  mayLead,
  type Message,
  NO_NODE,
  type NodeId,
  type RaftNode,
  type Term,
} from '@bellwether/raft';
import { AnswerTimer } from '../../shared/detection/answer-timer.ts';
import { STALL_LIMITS } from '../../shared/detection/limits.ts';
import type { Ranking } from '../../shared/detection/ranking.ts';
import { stallOf } from '../../shared/detection/stall.ts';
import type { PeerVitals, Vitals } from '../../shared/detection/vitals.ts';
import { CampaignPlan } from '../driver/campaign-plan.ts';
import {
  type DriverFailureDetector,
  type FailureDetectorOwner,
  hasLostPartner,
} from '../driver/failure-detector.ts';
import { PlacementWatch } from '../driver/placement-watch.ts';
import { StallWatch } from '../driver/stall-watch.ts';
import { Succession } from '../driver/succession.ts';
import { isQuorum } from '../../shared/membership/members.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { GroupTransport } from './group-transport.ts';
import type { PeerNode } from './peer-node.ts';
import type { SharedParts } from './shared-parts.ts';

/**
 * A group's failure detection. It measures nothing: the node judges each peer once, and the group
 * acts on that verdict and on the peers' claims to lead.
 */
export class GroupHealth implements DriverFailureDetector {
  readonly id: NodeId;
  readonly core: RaftNode;
  readonly disk: AnswerTimer;
  readonly succession = new Succession(this);
  /** Checked by the node's Balancer, because a quiescent group gets no ticks. */
  readonly placement: PlacementWatch;
  readonly #owner: FailureDetectorOwner;
  readonly #node: SharedParts;
  readonly #transport: GroupTransport;
  readonly #campaigns: CampaignPlan;
  readonly #stall = new StallWatch(this, this.succession);
  #ticks = 0;
  /** Ticks in `#term` during which no peer claimed to lead. */
  #unledTicks = 0;
  #term: Term = 0;
  /** The newest term in which a leader was heard, and since when. */
  #ledTerm: Term = 0;
  #ledSinceMs = 0;

  constructor(
    owner: FailureDetectorOwner,
    node: SharedParts,
    transport: GroupTransport,
    onEvent: OnEvent | undefined,
  ) {
    this.id = node.id;
    this.core = owner.core;
    this.#owner = owner;
    this.#node = node;
    this.#transport = transport;
    this.disk = new AnswerTimer(() => node.clock.nowMs());
    this.placement = new PlacementWatch(this, owner, onEvent);
    this.#campaigns = new CampaignPlan({
      evidence: this,
      tickMs: node.timing.tickMs,
      random: node.random,
      isConnected: (peer) => transport.isConnected(peer),
      isAvoided: (voter) => this.ranking.isAvoided(voter),
      after: (delayMs, action) => {
        const act = (): void => (owner.isStopped ? undefined : action());
        // By then, all groups affected by the same failure are awake.
        node.soon(() => node.clock.after(delayMs * this.#slowness, act));
      },
      onSuspected: (_leaderId, cause) => owner.onSuspected(cause),
      onCampaign: () => owner.onCampaign(),
    });
  }

  get vitals(): Vitals {
    const { role, term, commitIndex: commit } = this.core;
    return { ...this.#node.vitals, role, term, commit, loadBytes: this.#owner.loadBytes };
  }

  get leaderSilence(): DriverFailureDetector['leaderSilence'] {
    const { nowMs, time } = this.#node.health;
    const detector = this.#transport.peerOf(this.core.leaderId)?.detector;
    if (detector === undefined) return undefined;
    return {
      silenceMs: detector.silenceMs(nowMs),
      boundMs: detector.boundMs(nowMs, time.lateMsMax),
    };
  }

  get isLeaderDeaf(): boolean {
    return this.#transport.peerOf(this.core.leaderId)?.detector.isDeaf === true;
  }

  get hearingPeriod(): number | undefined {
    return this.#node.deafness.hearingPeriod;
  }

  get standings(): DriverFailureDetector['standings'] {
    return this.#node.health.standings;
  }

  get isPlacementManual(): boolean {
    return this.#node.health.isPlacementManual;
  }

  get ranking(): Ranking {
    return this.standings.rankingOf(this.core.membership.voters);
  }

  get time(): DriverFailureDetector['time'] {
    return this.#node.health.time;
  }

  get nowMs(): number {
    return this.#node.health.nowMs;
  }

  get timeMs(): number | undefined {
    return this.#node.health.timeMs;
  }

  get isRebuilding(): boolean {
    return this.#owner.repairs.isRebuilding;
  }

  /** True if the group needs ticks: it has no healthy leader, and could get one. */
  get isTroubled(): boolean {
    const { core } = this;
    if (core.state.isHeldBack || stallOf(this.#node.vitals) !== undefined) return true;
    if (core.role === 'leader') return !this.#hasQuorum() || core.transferTarget !== NO_NODE;
    if (core.leaderId !== NO_NODE) {
      const leader = this.#leader;
      return leader === undefined || leader.fault !== undefined;
    }
    if (core.state.isPromotable && this.#hasQuorum()) return true;
    return this.#transport.claimantOf(0) !== undefined;
  }

  logTimeMs(newestMs: number): number {
    return this.#node.health.logTimeMs(newestMs);
  }

  mayLead(peer: NodeId): boolean {
    return mayLead(this.core, peer);
  }

  /** Keeps the groups of a stopping node from all going to the same peer. */
  priorityOf(peer: NodeId): number {
    return this.core.state.priorityOf(peer);
  }

  vitalsOf(peer: NodeId): PeerVitals | undefined {
    return this.#transport.peerOf(peer)?.vitalsAt(this.#node.health.nowMs);
  }

  silentMsOf(peer: NodeId): number | undefined {
    return this.#transport.peerOf(peer)?.detector.silenceMs(this.#node.health.nowMs);
  }

  unheardMsOf(peer: NodeId): number | undefined {
    return this.#transport.peerOf(peer)?.detector.sinceArrivalMs(this.#node.health.nowMs);
  }

  tick(): void {
    this.#ticks += 1;
    if (this.#ticks % this.#slowness === 0) this.#campaigns.tick();
    // A node that stepped down in this tick must announce that before it campaigns.
    if (this.core.role !== 'leader' && !this.#transport.claimsToLead) this.#watchLeader();
    const resignation = this.#stall.judge(this.#node.health.nowMs);
    if (resignation === undefined) return;
    this.#owner.handOverTo(resignation.successor, 'stall');
  }

  beforeMessage({ type }: PeerMessage): void {
    if (type !== 'RequestPreVote' && type !== 'RequestVote') return;
    if (this.core.leaderId === NO_NODE) return;
    if (this.#leader?.isInDoubt !== false) forgetLeader(this.core);
  }

  afterMessage(message: PeerMessage): void {
    const { leaderId, term } = this.core;
    if (leaderId !== NO_NODE && term !== this.#ledTerm) {
      this.#ledTerm = term;
      this.#ledSinceMs = this.nowMs;
    }
    this.#campaigns.onMessage(message);
    this.placement.onMessage(message);
  }

  onSend(message: Message): void {
    this.#campaigns.onSend(message);
  }

  /** A new group has no leader to wait for. */
  onConnected(peer: NodeId): void {
    this.#campaigns.onConnected(peer);
    if (this.core.term > 0 || this.#transport.claimantOf(0) !== undefined) return;
    const { voters } = this.core.membership;
    if (this.#alive(voters).length === voters.length) this.#campaigns.onLeaderMissed('silence');
  }

  onDisconnected(peer: NodeId): void {
    this.#campaigns.onDisconnected(peer);
  }

  /** Already handled at the node level. */
  onPart(): void {}

  /** The service is probed once for the whole node. */
  onServiceAnswer(): void {}

  onDelivered(bytes: number): void {
    this.#node.health.onDelivered(bytes);
  }

  leave(): void {
    this.#stall.leave();
  }

  /** The peers are as busy as this node, so faster retries would only add campaigns. */
  get #slowness(): number {
    const { awakePerStep, slownessMax } = GROUP_LIMITS;
    return Math.min(1 + Math.floor(this.#node.awake.size / awakePerStep), slownessMax);
  }

  /** The leader that this node follows, as long as it still claims to lead. */
  get #leader(): PeerNode | undefined {
    const claimant = this.#transport.claimantOf(this.core.term);
    return claimant?.id === this.core.leaderId ? claimant : undefined;
  }

  #watchLeader(): void {
    const { core } = this;
    const { heartbeatTicks, tickMs, silenceMsMin } = this.#node.timing;
    if (this.#ticks % heartbeatTicks === 0) this.#transport.callLeaders();
    const claimant = this.#transport.claimantOf(core.term);
    const isReset = claimant !== undefined || core.term !== this.#term;
    this.#unledTicks = isReset ? 0 : this.#unledTicks + 1;
    this.#term = core.term;
    // This group may have confirmed a hold since the default group last heard the leader.
    const isLost =
      hasLostPartner(this.#owner) && (this.unheardMsOf(core.leaderId) ?? 0) >= silenceMsMin;
    const isSilent = isLost || this.#unledTicks * tickMs >= silenceMsMin;
    const cause = isSilent ? 'silence' : claimant?.fault;
    if (cause === 'stall' && this.nowMs - this.#ledSinceMs < STALL_LIMITS.graceMs) return;
    if (cause !== undefined && core.role === 'follower') this.#campaigns.onLeaderMissed(cause);
  }

  #hasQuorum(): boolean {
    const { voters, votersOutgoing } = this.core.membership;
    return [voters, votersOutgoing].every((half) => isQuorum(this.#alive(half), half));
  }

  #alive(voters: readonly NodeId[]): readonly NodeId[] {
    return voters.filter((id) => id === this.id || this.#transport.isConnected(id));
  }
}
