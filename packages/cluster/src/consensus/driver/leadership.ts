import { NO_NODE, type NodeId, type RaftNode, type Role, type Term } from '@bellwether/raft';
import { FailoverTimeline } from '../../shared/failover/failover-timeline.ts';
import type { PendingCommands } from '../forwarding/pending-commands.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { Leadership, Outage } from '../../shared/service.ts';
import type { AdmissionQueue } from './admission-queue.ts';
import type { Delivery } from './delivery.ts';
import type { DriverOptions } from './driver-options.ts';
import type { DriverFailureDetector } from './failure-detector.ts';
import type { PendingReads } from './pending-reads.ts';
import type { Restorer } from './restorer.ts';
import type { ServicePort } from './service-port.ts';
import type { Transfers } from './transfers.ts';

export interface LeadershipEvents {
  /** This node was elected. */
  onElected(term: Term): void;
  /** This node is no longer the leader. */
  onDeposed(): void;
  /** The leader or the term has changed. There may be no leader. */
  onLeaderChanged(leaderId: number, term: Term): void;
  /** Called for every change. */
  onSeen(leadership: Leadership): void;
  /** Called for the changes that the service should see. */
  onReported(leadership: Leadership): void;
}

/**
 * Tracks the core's view of the leader. Compares with its own last observation instead of the
 * core's soft state, which misses a leader that is deposed and re-elected between two polls.
 */
export class LeadershipWatch {
  readonly #core: RaftNode;
  readonly #isServing: () => boolean;
  readonly #events: LeadershipEvents;
  #current: Leadership;
  #reported: Leadership;
  #ticksUnreported = 0;
  #changes = 0;

  /** @param isServing returns true if the leader's first entry of the term is applied here */
  constructor(core: RaftNode, isServing: () => boolean, events: LeadershipEvents) {
    this.#core = core;
    this.#isServing = isServing;
    this.#events = events;
    const { role, term, leaderId } = core;
    this.#current = { role, term, leaderId, isServing: false };
    this.#reported = this.#current;
  }

  get current(): Leadership {
    return this.#current;
  }

  /** True if `current` has not been reported to the service. */
  get isUnreported(): boolean {
    return this.#current !== this.#reported;
  }

  /** Leaders seen since the start. */
  get changes(): number {
    return this.#changes;
  }

  /** Checks for changes, and notifies everything except the service at once. */
  poll(): void {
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
    if (this.#current !== this.#reported) this.#ticksUnreported += 1;
  }

  /**
   * Reports the latest state to the service. A fast leader change is reported once, when the new
   * leader serves, because each message takes CPU time while others wait for this node. Changes of
   * this node's own leadership are reported at once, and a slow change while it is in progress.
   */
  notify(): void {
    if (this.#current === this.#reported || !this.#isDue()) return;
    this.#ticksUnreported = 0;
    this.#reported = this.#current;
    this.#events.onReported(this.#reported);
  }

  #isDue(): boolean {
    const { isServing, role } = this.#current;
    if (isServing || role === 'leader' || this.#reported.role === 'leader') return true;
    return this.#ticksUnreported >= LIMITS.changeTicks;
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
  readonly health: DriverFailureDetector;
  /** Bytes of this node's commands that are not committed yet. */
  readonly loadBytes: number;
}

/** True if the node, which was a leader, is not a voter any more. */
export function isRemoved({ membership }: RaftNode, node: NodeId): boolean {
  const { voters, votersOutgoing } = membership;
  return voters.length > 0 && !voters.includes(node) && !votersOutgoing.includes(node);
}

/** Creates the timeline that records leader changes and reports them to the service. */
export function timelineOf(owner: Owner, options: DriverOptions): FailoverTimeline {
  const { clock, config, detection, service } = options;
  return new FailoverTimeline({
    clock,
    term: owner.core.term,
    beatMs: config.heartbeatTicks * detection.tickMs,
    hasWaiting: () => owner.loadBytes > 0,
    silentMsOf: (peer) => owner.health.silentMsOf(peer),
    leaderDeafMs: () =>
      owner.health.isLeaderDeaf ? owner.health.leaderSilence?.silenceMs : undefined,
    pausedAtMs: (lengthMs) => owner.health.time.pausedAtMs(clock.nowMs(), lengthMs),
    isRemoved: (node) => isRemoved(owner.core, node),
    onFailover: (failover) => service.post({ type: 'failover', failover }),
  });
}

/** Creates a LeadershipWatch that notifies all these parts. */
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
      // An appointed successor leads as soon as it learns of it. Commands that arrive earlier are
      // resent.
      commands.onLeader(leaderId === NO_NODE ? core.awaitedLeaderId : leaderId, term);
      reads.onLeaderChanged();
    },
    onSeen: (leadership) => timeline.onLeadership(leadership),
    onReported: (leadership) => {
      service.post({ type: 'leadership', leadership });
      transfers.onLeadership(leadership);
    },
  });
}
