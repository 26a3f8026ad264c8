import {
  mayLead,
  type Message,
  type NodeId,
  type RaftConfig,
  type RaftNode,
  type Random,
} from '@bellwether/raft';
import { forgetLeader, NO_NODE } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import type { Placement } from '../../shared/consensus-options.ts';
import { AnswerTimer } from '../../shared/detection/answer-timer.ts';
import type { DetectionTiming } from '../../shared/detection/limits.ts';
import { DETECTOR_LIMITS } from '../../shared/detection/limits.ts';
import type { Ranking } from '../../shared/detection/ranking.ts';
import { RunningClock } from '../../shared/detection/running-clock.ts';
import { ServiceProbe } from '../../shared/detection/service-probe.ts';
import { fasterOf } from '../../shared/detection/stall.ts';
import type { PeerVitals, Vitals } from '../../shared/detection/vitals.ts';
import type { PlacementReason } from '../../shared/failover/failover.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { Transport } from '../../shared/transport/transport.ts';
import type { PeerMessage, VitalsMessage } from '../../shared/wire/peer-message.ts';
import { LogTime } from './log-time.ts';
import { CampaignPlan, type SuspicionCause } from './campaign-plan.ts';
import { LeaderWatch } from './leader-watch.ts';
import { PlacementWatch } from './placement-watch.ts';
import type { ServicePort } from './service-port.ts';
import { StallWatch, type Resignation } from './stall-watch.ts';
import { Standings } from './standings.ts';
import { Succession } from './succession.ts';
import { VitalsExchange } from './vitals-exchange.ts';
import type { LocalNode } from './local-node.ts';
import type { PeerWitness } from '../../shared/witness/witness.ts';
import type { NodeWitness } from '../witness/node-witness.ts';

export interface FailureDetectorOptions {
  readonly config: Pick<RaftConfig, 'heartbeatTicks'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly service: Pick<ServicePort, 'post'>;
  readonly detection: DetectionTiming;
  readonly placement?: Placement | undefined;
  readonly onEvent?: OnEvent | undefined;
}

export interface FailureDetectorOwner extends LocalNode {
  /** Bytes of this node's commands that are not committed yet. */
  readonly loadBytes: number;
  readonly isStopped: boolean;
  readonly witness?: Pick<NodeWitness, 'isConfigured' | 'report' | 'isLost'>;
  readonly repairs: { readonly isRebuilding: boolean };
  /** Called when this node starts suspecting its leader. */
  onSuspected(cause: SuspicionCause): void;
  /** Called when this node has started a campaign. */
  onCampaign(): void;
  /** Transfers leadership from this node to `successor`. */
  handOverTo(successor: NodeId, reason: 'stall' | PlacementReason): void;
}

/** With a witness, both of two voters give up on each other after the same silence. */
export function hasLostPartner({ core, witness }: FailureDetectorOwner): boolean {
  if (witness?.isConfigured !== true || core.membership.voters.length !== 2) return false;
  return witness.isLost(core.leaderId);
}

/** The failure detector as a driver uses it. A named group shares its node's. */
export type DriverFailureDetector = Omit<FailureDetector, 'transport' | 'witnessReport'>;

/**
 * Monitors the health of this node and its peers: collects observations, judges them in running
 * time, and acts on the verdicts.
 */
export class FailureDetector {
  readonly time: RunningClock;
  /** Disk latency, updated by the persister. */
  readonly disk: AnswerTimer;
  readonly #service: ServiceProbe;
  readonly #logTime: LogTime;
  readonly #owner: FailureDetectorOwner;
  readonly #clock: Clock;
  readonly #onEvent: OnEvent | undefined;
  readonly #exchange: VitalsExchange;
  readonly #leader: LeaderWatch;
  readonly #stall: StallWatch;
  /** The candidates to succeed this node. */
  readonly succession: Succession;
  readonly standings: Standings;
  /** True if this node keeps what it leads, although another would lead better. */
  readonly isPlacementManual: boolean;
  readonly #placement: PlacementWatch;
  readonly #campaigns: CampaignPlan;
  readonly #blockMsMax: number;
  #ticks = 0;

  constructor(owner: FailureDetectorOwner, options: FailureDetectorOptions) {
    const { clock, random, service, onEvent } = options;
    const { tickMs, blockMsMax = 0 } = options.detection;
    const { heartbeatTicks } = options.config;
    this.#owner = owner;
    this.#clock = clock;
    this.#onEvent = onEvent;
    this.#blockMsMax = blockMsMax;
    this.time = new RunningClock(tickMs, clock.nowMs());
    this.#logTime = new LogTime(clock);
    const nowMs = (): number => this.nowMs;
    this.standings = new Standings(this);
    this.disk = new AnswerTimer(nowMs, this.standings.flushes);
    this.#service = new ServiceProbe(nowMs, () => service.post({ type: 'askForAnswer' }));
    this.#exchange = new VitalsExchange(this, heartbeatTicks, options.detection);
    const bounds = { ...options.detection, beatMs: heartbeatTicks * tickMs };
    this.#leader = new LeaderWatch(this, bounds, this.nowMs);
    this.#campaigns = new CampaignPlan({
      evidence: this,
      tickMs,
      random,
      isConnected: (peer) => owner.transport.isConnected(peer),
      isAvoided: (voter) => this.ranking.isAvoided(voter),
      after: (delayMs, action) => {
        clock.after(delayMs, () => (owner.isStopped ? undefined : action()));
      },
      onSuspected: (leaderId, cause) => this.#onSuspected(leaderId, cause),
      onCampaign: () => owner.onCampaign(),
    });
    this.succession = new Succession(this);
    this.#stall = new StallWatch(this, this.succession);
    this.isPlacementManual = options.placement === 'manual';
    this.#placement = new PlacementWatch(this, owner, onEvent);
  }

  get id(): NodeId {
    return this.#owner.id;
  }

  get core(): RaftNode {
    return this.#owner.core;
  }

  get transport(): Transport {
    return this.#owner.transport;
  }

  get isRebuilding(): boolean {
    return this.#owner.repairs.isRebuilding;
  }

  get witnessReport(): PeerWitness | undefined {
    return this.#owner.witness?.report;
  }

  get ranking(): Ranking {
    return this.standings.rankingOf(this.core.membership.voters);
  }

  mayLead(peer: NodeId): boolean {
    return mayLead(this.core, peer);
  }

  /** Running time. */
  get nowMs(): number {
    return this.time.at(this.#clock.nowMs());
  }

  /** This node's health. Pending times are rounded up, so that 0 means nothing is pending. */
  get vitals(): Vitals {
    const { role, term, commitIndex } = this.core;
    const vitals: Vitals = {
      role,
      term,
      commit: commitIndex,
      loadBytes: this.#owner.loadBytes,
      loopDelayMs: Math.round(this.time.lateMsMean),
      flushAgeMs: Math.round(this.disk.ageMs),
      flushPendingMs: Math.ceil(this.disk.pendingMs),
      usualFlushMs: this.disk.usualMs,
      fastestFlushMs: fasterOf(this.disk.usualMs, this.#exchange.fastestFlushMs),
      serviceAgeMs: Math.round(this.#service.timer.ageMs),
      servicePendingMs: Math.ceil(this.#service.timer.pendingMs),
    };
    const deafMs = this.#exchange.deafness.ms;
    if (deafMs > 0) Object.assign(vitals, { deafMs });
    const blockMsMax = Math.max(this.#blockMsMax, this.#service.allowanceMs);
    return blockMsMax === 0 ? vitals : Object.assign(vitals, { blockMsMax });
  }

  /** The leader's silence and its timeout; undefined on the leader and while there is none. */
  get leaderSilence(): { readonly silenceMs: number; readonly boundMs: number } | undefined {
    const { leaderId } = this.core;
    if (leaderId === NO_NODE || leaderId === this.id) return undefined;
    const { nowMs } = this;
    return { silenceMs: this.#leader.silenceMs(nowMs), boundMs: this.#leader.boundMs(nowMs) };
  }

  /** True if the leader's silence consists of its reports that it hears no majority. */
  get isLeaderDeaf(): boolean {
    return this.core.leaderId !== NO_NODE && this.#leader.isDeaf;
  }

  /** See Deafness.hearingPeriod. */
  get hearingPeriod(): number | undefined {
    return this.#exchange.deafness.hearingPeriod;
  }

  /** Cluster time; undefined until this node knows it. */
  get timeMs(): number | undefined {
    return this.#logTime.sharedMs;
  }

  /** Returns the log time, given the latest timestamp in the log. */
  logTimeMs(newestMs: number): number {
    return this.#logTime.after(newestMs);
  }

  /** Returns undefined if the peer has sent no vitals. */
  vitalsOf(peer: NodeId): PeerVitals | undefined {
    return this.#exchange.of(peer, this.nowMs);
  }

  /** Time since the peer was last heard; undefined if it never was. */
  silentMsOf(peer: NodeId): number | undefined {
    return this.#exchange.silentMs(peer, this.nowMs);
  }

  /** Like `silentMsOf`, but a part of any message counts. */
  unheardMsOf(peer: NodeId): number | undefined {
    return this.#exchange.sinceArrivalMs(peer, this.nowMs);
  }

  /** The verdicts are deferred until all pending input has been read. */
  tick(): void {
    this.time.tick(this.#clock.nowMs());
    this.#logTime.tick(this.core.role === 'leader' ? 'leader' : 'other');
    if ((this.#ticks += 1) % DETECTOR_LIMITS.vitalsTicks === 0) this.#rank();
    this.#exchange.tick();
    this.#service.tick();
    this.#campaigns.tick();
    this.#clock.soon(this.#judge);
  }

  /** Part of a long message has arrived, which delays the peer's heartbeats. */
  onPart(peer: NodeId): void {
    const { nowMs } = this;
    this.#exchange.onHeard(peer, nowMs);
    this.#leader.onPart(peer, nowMs);
  }

  /** Called before the core handles a message. */
  beforeMessage(message: PeerMessage): void {
    const isAsked = message.type === 'RequestPreVote' || message.type === 'RequestVote';
    if (isAsked && this.#leader.isInDoubt(this.nowMs)) forgetLeader(this.core);
    if (message.type === 'Vitals') this.#onVitals(message);
  }

  /** Called after the core has handled a message. */
  afterMessage(message: PeerMessage): void {
    const { nowMs } = this;
    this.#exchange.onHeard(message.from, nowMs);
    this.#leader.onMessage(message, nowMs);
    this.#campaigns.onMessage(message);
    this.#placement.onMessage(message);
  }

  /** Called for each message that the core sends. */
  onSend(message: Message): void {
    this.#exchange.beside(message);
    this.#campaigns.onSend(message);
  }

  /** Sends vitals at once, so that a new peer learns the cluster time before it can lead. */
  onConnected(peer: NodeId): void {
    this.#exchange.notify(peer);
    this.#campaigns.onConnected(peer);
  }

  onDisconnected(peer: NodeId): void {
    this.#exchange.onDisconnected(peer);
    this.#campaigns.onDisconnected(peer);
  }

  onServiceAnswer(): void {
    this.#service.timer.onAnswered();
  }

  /** An entry of this size is about to be delivered to the service. */
  onDelivered(bytes: number): void {
    this.#service.onDelivered(bytes);
  }

  /** The service is gone and this node will stop soon: see StallWatch. */
  leave(): void {
    this.#stall.leave();
  }

  #onVitals(message: VitalsMessage): void {
    this.#exchange.onVitals(message, this.nowMs);
    if (message.standing !== undefined) this.standings.onReceived(message.from, message.standing);
    const isLeader = message.from === this.core.leaderId;
    this.#logTime.onHeard(message.timeMs, isLeader ? 'leader' : 'peer');
  }

  #rank(): void {
    this.standings.update();
    if (!this.isPlacementManual) this.#placement.check();
  }

  readonly #judge = (): void => {
    if (this.#owner.isStopped) return;
    const { nowMs } = this;
    this.#exchange.checkHearing(nowMs);
    const cause =
      this.#leader.judge(nowMs) ?? (hasLostPartner(this.#owner) ? 'silence' : undefined);
    if (cause !== undefined) this.#campaigns.onLeaderMissed(cause);
    this.#resign(this.#stall.judge(nowMs));
  };

  #resign(resignation: Resignation | undefined): void {
    if (resignation === undefined) return;
    const { successor, stall } = resignation;
    const text = `stalled (${stall}): handing leadership over to node ${successor}`;
    this.#onEvent?.(text, { event: 'stalled' });
    this.#owner.handOverTo(successor, 'stall');
  }

  #onSuspected(leaderId: NodeId, cause: SuspicionCause): void {
    const text = `suspecting leader ${leaderId}: ${this.#describe(cause)}`;
    this.#onEvent?.(text, { event: 'leaderSuspected' });
    this.#owner.onSuspected(cause);
  }

  #describe(cause: SuspicionCause): string {
    const silence = this.leaderSilence;
    if (cause !== 'silence' || silence === undefined) return cause;
    const { silenceMs, boundMs } = silence;
    const fault = this.isLeaderDeaf ? 'it has heard no majority' : 'silent';
    return `${fault} for ${Math.round(silenceMs)} ms (bound ${Math.round(boundMs)} ms)`;
  }
}
