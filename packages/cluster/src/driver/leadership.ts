import { NO_NODE, type RaftNode, type Role, type Term } from '@bellwether/raft';
import { FailoverTimeline } from '../failover/failover-timeline.ts';
import type { PendingCommands } from '../forwarding/pending-commands.ts';
import { LIMITS } from '../limits.ts';
import type { Leadership, Outage } from '../service.ts';
import type { AdmissionQueue } from './admission-queue.ts';
import type { Delivery } from './delivery.ts';
import type { DriverOptions } from './driver-options.ts';
import type { DriverHealth } from './health.ts';
import type { PendingReads } from './pending-reads.ts';
import type { Restorer } from './restorer.ts';
import type { ServicePort } from './service-port.ts';
import type { Transfers } from './transfers.ts';

export interface LeadershipEvents {
  /** This node was elected. */
  onElected(term: Term): void;
  /** This node leads no longer. */
  onDeposed(): void;
  /** Another leader, none, or the same one in another term. */
  onLeaderChanged(leaderId: number, term: Term): void;
  /** What was seen, whenever it is something else. */
  onSeen(leadership: Leadership): void;
  /** To be told to the service. */
  onTold(leadership: Leadership): void;
}

/**
 * Follows who leads, as the core sees it. It compares with what it saw last, not with the core's
 * soft state: a leader that is deposed and elected again between two looks is the same one in
 * another term.
 */
export class LeadershipWatch {
  readonly #core: RaftNode;
  readonly #isServing: () => boolean;
  readonly #events: LeadershipEvents;
  #current: Leadership;
  #told: Leadership;
  #ticksUntold = 0;
  #changes = 0;

  /** `isServing`: whether the leader's first entry of the term is applied here. */
  constructor(core: RaftNode, isServing: () => boolean, events: LeadershipEvents) {
    this.#core = core;
    this.#isServing = isServing;
    this.#events = events;
    const { role, term, leaderId } = core;
    this.#current = { role, term, leaderId, isServing: false };
    this.#told = this.#current;
  }

  get current(): Leadership {
    return this.#current;
  }

  /** The service is yet to hear of `current`. */
  get isUntold(): boolean {
    return this.#current !== this.#told;
  }

  /** Leaders seen since the start. */
  get changes(): number {
    return this.#changes;
  }

  /** Looks again. Whoever acts upon what has changed is told at once, all but the service. */
  look(): void {
    const { role, term, leaderId } = this.#core;
    const was = this.#current;
    const isSame = role === was.role && term === was.term && leaderId === was.leaderId;
    if (!isSame) this.#onChanged(was.role);
    const isServing = this.#isServing();
    if (isSame && isServing === was.isServing) return;
    this.#current = { role, term, leaderId, isServing };
    this.#events.onSeen(this.#current);
  }

  tick(): void {
    if (this.#current !== this.#told) this.#ticksUntold += 1;
  }

  /**
   * Tells the service what has been seen since it was told last, once: when another leader serves.
   * Each word to it takes processor time just when others wait for what this node does. That this
   * node leads, or no longer, it is told at once, and of a change that takes longer it hears in the
   * midst of it.
   */
  tell(): void {
    if (this.#current === this.#told || !this.#isDue()) return;
    this.#ticksUntold = 0;
    this.#told = this.#current;
    this.#events.onTold(this.#told);
  }

  #isDue(): boolean {
    const { isServing, role } = this.#current;
    if (isServing || role === 'leader' || this.#told.role === 'leader') return true;
    return this.#ticksUntold >= LIMITS.changeTicks;
  }

  #onChanged(formerRole: Role): void {
    const { role, term, leaderId } = this.#core;
    if (role === 'leader') this.#events.onElected(term);
    else if (formerRole === 'leader') this.#events.onDeposed();
    if (leaderId !== NO_NODE && leaderId !== this.#current.leaderId) this.#changes += 1;
    this.#events.onLeaderChanged(leaderId, term);
  }
}

interface Owner {
  readonly core: RaftNode;
  readonly restorer: Restorer;
  readonly repairs: { readonly outage: Outage | undefined };
  readonly health: DriverHealth;
  /** Bytes of own commands that are not in the committed log yet. */
  readonly loadBytes: number;
}

/** Notes the changes of leadership, and tells the service of each. */
export function timelineOf(owner: Owner, options: DriverOptions): FailoverTimeline {
  const { clock, config, detection, service } = options;
  return new FailoverTimeline({
    clock,
    term: owner.core.term,
    beatMs: config.heartbeatTicks * detection.tickMs,
    hasWaiting: () => owner.loadBytes > 0,
    silentMsOf: (peer) => owner.health.silentMsOf(peer),
    onFailover: (failover) => service.post({ type: 'failover', failover }),
  });
}

/** A watch of the core's leadership; all of these are told when it changes. */
export function watchLeadership(
  { core, restorer, repairs }: Owner,
  parts: {
    readonly service: ServicePort;
    readonly timeline: FailoverTimeline;
    readonly admission: AdmissionQueue;
    readonly delivery: Delivery;
    readonly commands: PendingCommands;
    readonly reads: PendingReads;
    readonly transfers: Transfers;
  },
): LeadershipWatch {
  const { service, timeline, admission, delivery, commands, reads, transfers } = parts;
  const isServing = (): boolean =>
    commands.isOpen &&
    !restorer.isRestoring &&
    core.state.amnesia === undefined &&
    repairs.outage === undefined;
  return new LeadershipWatch(core, isServing, {
    onElected: (term) => {
      admission.onElected(term, restorer.isRestoring ? undefined : delivery.deliveredIndex);
    },
    onDeposed: () => admission.onDeposed(),
    onLeaderChanged: (leaderId, term) => {
      // An appointed node leads once it knows. A command that comes a moment too early comes again.
      commands.onLeader(leaderId === NO_NODE ? core.awaitedLeaderId : leaderId, term);
      reads.onLeaderChanged();
    },
    onSeen: (leadership) => timeline.onLeadership(leadership),
    onTold: (leadership) => {
      service.post({ type: 'leadership', leadership });
      transfers.onLeadership(leadership);
    },
  });
}
