import {
  mayLead,
  type Message,
  type NodeId,
  type RaftConfig,
  type RaftNode,
  type Random,
} from '@bellwether/raft';
import { forgetLeader, NO_NODE } from '@bellwether/raft';
import type { Clock } from '../clock.ts';
import { AnswerTimer } from '../detection/answer-timer.ts';
import type { DetectionTiming } from '../detection/limits.ts';
import { STALL_LIMITS } from '../detection/limits.ts';
import { RunningClock } from '../detection/running-clock.ts';
import { fasterOf } from '../detection/stall.ts';
import type { PeerVitals, Vitals } from '../detection/vitals.ts';
import type { OnEvent } from '../log-note.ts';
import type { Transport } from '../transport/transport.ts';
import type { PeerMessage, VitalsMessage } from '../wire/peer-message.ts';
import { LogTime } from './log-time.ts';
import { CampaignPlan, type SuspicionCause } from './campaign-plan.ts';
import { LeaderWatch } from './leader-watch.ts';
import type { ServicePort } from './service-port.ts';
import { StallWatch, type Resignation } from './stall-watch.ts';
import { Succession } from './succession.ts';
import { VitalsExchange } from './vitals-exchange.ts';
import type { LocalNode } from './local-node.ts';

export interface HealthOptions {
  readonly config: Pick<RaftConfig, 'heartbeatTicks'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly service: Pick<ServicePort, 'post'>;
  readonly detection: DetectionTiming;
  readonly onEvent?: OnEvent | undefined;
}

export interface HealthOwner extends LocalNode {
  /** Bytes of own commands that are not in the committed log yet. */
  readonly loadBytes: number;
  readonly isStopped: boolean;
  readonly repairs: { readonly isRebuilding: boolean };
  /** The leader is suspected from now on. */
  onSuspected(cause: SuspicionCause): void;
  /** This node has begun a campaign. */
  onCampaign(): void;
  /** This node leads, and `successor` is to lead next. */
  handOverTo(successor: NodeId): void;
}

/** What a driver needs of its failure detection; a named group shares that of its node. */
export type DriverHealth = Omit<Health, 'transport'>;

/**
 * Whether this node and its peers are well: gathers what is observed, has it judged in running time, and
 * acts on the verdicts.
 */
export class Health {
  readonly time: RunningClock;
  /** How long the disk takes; the persister keeps it. */
  readonly disk: AnswerTimer;
  readonly #service: AnswerTimer;
  readonly #logTime: LogTime;
  readonly #owner: HealthOwner;
  readonly #clock: Clock;
  readonly #port: Pick<ServicePort, 'post'>;
  readonly #onEvent: OnEvent | undefined;
  readonly #exchange: VitalsExchange;
  readonly #leader: LeaderWatch;
  readonly #stall: StallWatch;
  /** Who may lead after this node. */
  readonly succession: Succession;
  readonly #campaigns: CampaignPlan;
  readonly #blockMsMax: number | undefined;
  #ticksToProbe = 0;

  constructor(owner: HealthOwner, options: HealthOptions) {
    const { clock, random, service, onEvent } = options;
    const { tickMs, blockMsMax } = options.detection;
    const { heartbeatTicks } = options.config;
    this.#owner = owner;
    this.#clock = clock;
    this.#onEvent = onEvent;
    this.#port = service;
    this.#blockMsMax = blockMsMax;
    this.time = new RunningClock(tickMs, clock.nowMs());
    this.#logTime = new LogTime(clock);
    const nowMs = (): number => this.nowMs;
    this.disk = new AnswerTimer(nowMs);
    this.#service = new AnswerTimer(nowMs);
    this.#exchange = new VitalsExchange(this, heartbeatTicks);
    const bounds = { ...options.detection, beatMs: heartbeatTicks * tickMs };
    this.#leader = new LeaderWatch(this, bounds, this.nowMs);
    this.#campaigns = new CampaignPlan({
      evidence: this,
      tickMs,
      random,
      isConnected: (peer) => owner.transport.isConnected(peer),
      after: (delayMs, action) => {
        clock.after(delayMs, () => (owner.isStopped ? undefined : action()));
      },
      onSuspected: (leaderId, cause) => this.#onSuspected(leaderId, cause),
      onCampaign: () => owner.onCampaign(),
    });
    this.succession = new Succession(this);
    this.#stall = new StallWatch(this, this.succession);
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

  mayLead(peer: NodeId): boolean {
    return mayLead(this.core, peer);
  }

  /** Running time. */
  get nowMs(): number {
    return this.time.at(this.#clock.nowMs());
  }

  /** How this node is. What is pending counts from the first moment, so it is rounded up. */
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
      serviceAgeMs: Math.round(this.#service.ageMs),
      servicePendingMs: Math.ceil(this.#service.pendingMs),
    };
    const blockMsMax = this.#blockMsMax;
    return blockMsMax === undefined ? vitals : Object.assign(vitals, { blockMsMax });
  }

  /** The silence of the leader and the bound after which it is suspected; undefined without one. */
  get leaderSilence(): { readonly silenceMs: number; readonly boundMs: number } | undefined {
    const { leaderId } = this.core;
    if (leaderId === NO_NODE || leaderId === this.id) return undefined;
    const { nowMs } = this;
    return { silenceMs: this.#leader.silenceMs(nowMs), boundMs: this.#leader.boundMs(nowMs) };
  }

  /** What time it is in the cluster; undefined as long as this node does not know. */
  get timeMs(): number | undefined {
    return this.#logTime.sharedMs;
  }

  /** What time it is by the log, in which the latest is `newestMs`. */
  logTimeMs(newestMs: number): number {
    return this.#logTime.after(newestMs);
  }

  /** Undefined when the peer has said nothing of itself. */
  vitalsOf(peer: NodeId): PeerVitals | undefined {
    return this.#exchange.of(peer, this.nowMs);
  }

  /** Since the peer was heard last; undefined when it never was. */
  silentMsOf(peer: NodeId): number | undefined {
    return this.#exchange.silentMs(peer, this.nowMs);
  }

  /** What follows from it is judged when all that has arrived was read. */
  tick(): void {
    this.time.tick(this.#clock.nowMs());
    this.#logTime.tick(this.core.role === 'leader' ? 'leader' : 'other');
    this.#exchange.tick();
    this.#probeService();
    this.#campaigns.tick();
    this.#clock.soon(this.#judge);
  }

  /** Part of a long message has come, behind which the peer's beats have to wait. */
  onPart(peer: NodeId): void {
    this.#leader.onPart(peer, this.nowMs);
  }

  /** Before the core takes a message. */
  beforeMessage(message: PeerMessage): void {
    const isAsked = message.type === 'RequestPreVote' || message.type === 'RequestVote';
    if (isAsked && this.#leader.isInDoubt(this.nowMs)) forgetLeader(this.core);
    if (message.type === 'Vitals') this.#onVitals(message);
  }

  /** After the core has taken it. */
  afterMessage(message: PeerMessage): void {
    this.#leader.onMessage(message, this.nowMs);
    this.#campaigns.onMessage(message);
  }

  /** The core's message is being sent. */
  onSend(message: Message): void {
    this.#exchange.beside(message);
    this.#campaigns.onSend(message);
  }

  /** Whoever has just started learns what time it is before it may lead. */
  onConnected(peer: NodeId): void {
    this.#exchange.tell(peer);
  }

  onDisconnected(peer: NodeId): void {
    this.#exchange.onDisconnected(peer);
    this.#campaigns.onDisconnected(peer);
  }

  onServiceAnswer(): void {
    this.#service.onAnswered();
  }

  /** The service is gone, and this node soon: see StallWatch. */
  leave(): void {
    this.#stall.leave();
  }

  #onVitals(message: VitalsMessage): void {
    this.#exchange.onVitals(message, this.nowMs);
    const isLeader = message.from === this.core.leaderId;
    this.#logTime.onHeard(message.timeMs, isLeader ? 'leader' : 'peer');
  }

  readonly #judge = (): void => {
    if (this.#owner.isStopped) return;
    const { nowMs } = this;
    const cause = this.#leader.judge(nowMs);
    if (cause !== undefined) this.#campaigns.onLeaderMissed(cause);
    this.#resign(this.#stall.judge(nowMs));
  };

  #resign(resignation: Resignation | undefined): void {
    if (resignation === undefined) return;
    const { successor, stall } = resignation;
    const text = `stalled (${stall}): handing leadership over to node ${successor}`;
    this.#onEvent?.(text, { event: 'stalled' });
    this.#owner.onSuspected('stall');
    this.#owner.handOverTo(successor);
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
    return `silent for ${Math.round(silenceMs)} ms (bound ${Math.round(boundMs)} ms)`;
  }

  /** One question at a time; it waits behind all else that the thread has to do. */
  #probeService(): void {
    this.#ticksToProbe -= 1;
    if (this.#ticksToProbe > 0 || this.#service.isPending) return;
    this.#ticksToProbe = STALL_LIMITS.probeTicks;
    this.#service.onAsked();
    this.#port.post({ type: 'askForAnswer' });
  }
}
