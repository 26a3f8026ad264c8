import { NO_NODE, type NodeId, type RaftNode, type Random } from '@bellwether/raft';
import type { GroupId, ScrubTarget, SharedLog } from '@bellwether/storage';
import { assert } from '../../shared/assert.ts';
import type { Clock } from '../../shared/clock.ts';
import { Deafness } from '../../shared/detection/deafness.ts';
import { DETECTOR_LIMITS } from '../../shared/detection/limits.ts';
import { fasterOf, isFit, stallOf } from '../../shared/detection/stall.ts';
import type { Vitals } from '../../shared/detection/vitals.ts';
import type { Departure } from '../../shared/failover/failover.ts';
import type { Outdated } from '../../shared/history/disk-marks.ts';
import type { History } from '../history/history.ts';
import { RepairLog, type RepairLogOptions } from '../../shared/repair/repair-log.ts';
import type { Transport, TransportHandler } from '../../shared/transport/transport.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { Balancer } from './balancer.ts';
import { GroupRouter } from './group-router.ts';
import { HostedGroup, type HostedGroupOptions } from './hosted-group.ts';
import type { Beat } from './notices.ts';
import type { PeerNode } from './peer-node.ts';
import { SharedDisk } from './shared-disk.ts';
import type { NodeHealth, SharedParts } from './shared-parts.ts';
import { SharedTransport } from './shared-transport.ts';

export interface GroupHostOptions extends Pick<SharedParts, 'id' | 'clock' | 'random' | 'timing'> {
  /** The driver of the default group, which is still under construction. */
  readonly defaultGroup: {
    readonly health: NodeHealth;
    readonly core: RaftNode;
    readonly history?: History | undefined;
    readonly witness?: SharedParts['witness'];
  };
  /** Receives the default group's transport events. */
  readonly handler: TransportHandler;
  readonly connect: (handler: TransportHandler) => Transport;
  /** Called once, when the log is first needed. */
  readonly openLog: () => SharedLog;
  /** Records repairs of the journal. */
  readonly repairLog?: RepairLogOptions;
  /** Runs an action after the current input, which is sooner than `clock.soon`. */
  readonly afterInput?: (action: () => void) => void;
  /** Called when all groups have done their work for a turn. */
  readonly onTurnEnd?: () => void;
}

/**
 * The named groups of one node. They work in shared turns: their writes in one turn share one
 * flush, and their messages one frame per peer. Does nothing on a node without groups.
 *
 * The same class runs in production and in the simulator.
 */
export class GroupHost implements SharedParts {
  readonly id: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly timing: SharedParts['timing'];
  readonly health: NodeHealth;
  /** Also used by the default group. */
  readonly transport: SharedTransport;
  readonly peers = new Map<NodeId, PeerNode>();
  readonly groups = new Map<GroupId, HostedGroup>();
  /** The groups that are not quiescent. */
  readonly awake = new Set<HostedGroup>();
  readonly deafness: Deafness;
  readonly history: SharedParts['history'];
  readonly witness: SharedParts['witness'];
  vitals: Vitals;
  /** The groups that the catalogue puts on this node, whether they are open or not. */
  assigned: readonly GroupId[] | undefined;
  readonly #options: GroupHostOptions;
  readonly #router: GroupRouter;
  readonly #balancer = new Balancer(this);
  /** The groups in which this node votes. */
  readonly #voting = new Set<HostedGroup>();
  #disk: SharedDisk | undefined;
  #actions: (() => void)[] = [];
  #isTurnPlanned = false;
  #isInTurn = false;
  #isLeaving = false;
  #ticksDue = 0;
  #ticks = 0;

  constructor(options: GroupHostOptions) {
    this.#options = options;
    this.id = options.id;
    this.clock = options.clock;
    this.random = options.random;
    this.timing = options.timing;
    this.health = options.defaultGroup.health;
    this.deafness = new Deafness(options.timing);
    this.vitals = this.health.vitals;
    this.history = options.defaultGroup.history;
    const disk = this.history?.disks?.own;
    if (disk) disk.forgetGroups = (how, onDone) => this.#forget(how, onDone);
    this.witness = options.defaultGroup.witness;
    if (this.witness) this.witness.groups = this;
    this.#router = new GroupRouter(this, options.handler);
    this.transport = new SharedTransport(options.connect(this.#router));
  }

  isLegacy(peer: NodeId): boolean {
    return this.#options.defaultGroup.history?.identity?.isLegacy(peer) === true;
  }

  /** Makes every group check whether it has work. */
  wake(): void {
    for (const group of this.groups.values()) group.onChange();
  }

  /** Opens the shared log if needed, which blocks and may throw. */
  useLog(): SharedLog {
    if (this.#disk !== undefined) return this.#disk.log;
    const { openLog, repairLog = {} } = this.#options;
    this.#disk = new SharedDisk(openLog(), this.health, this.planTurn, new RepairLog(repairLog));
    this.history?.disks?.own.onJournalOpened(this.#disk.log);
    return this.#disk.log;
  }

  /** Undefined until the shared log is opened. */
  get journal(): Pick<SharedDisk, 'repair' | 'counts'> | undefined {
    return this.#disk;
  }

  /** The journal, and the snapshots of the open groups. */
  scrubTargets(): readonly ScrubTarget[] {
    const logs = [this.#disk?.log, ...Array.from(this.groups.values(), ({ driver }) => driver.log)];
    return logs.flatMap((log) => log?.upkeep.scrubTargets() ?? []);
  }

  /** Returns a group that has not been started. Throws if its data is unusable. */
  open(options: HostedGroupOptions): HostedGroup {
    assert(!this.groups.has(options.group), 'a group is open once');
    assert(!options.config.leaseReads, 'a lease in ticks would never expire in a quiescent group');
    const shared = this.useLog();
    const { group: id, selfRepair } = options;
    const opened = selfRepair === false ? { log: shared.open(id) } : shared.openForRepair(id);
    const group = new HostedGroup(options, opened, this, this.awake);
    this.groups.set(group.id, group);
    return group;
  }

  /** Keeps the group's data. It may be reopened after `onClosed`. */
  close(group: HostedGroup, onClosed: () => void): void {
    this.groups.delete(group.id);
    this.awake.delete(group);
    this.#voting.delete(group);
    this.#balancer.onClosed(group);
    group.driver.stop();
    group.driver.restorer.abandon();
    group.driver.log.close(onClosed);
    this.planTurn();
  }

  /** Erases the data of all closed groups up to `newest` that are not among `kept`. */
  keepOnly(kept: ReadonlySet<GroupId>, newest: GroupId): void {
    const log = this.#disk?.log;
    for (const group of log?.groups ?? []) {
      if (group <= newest && !kept.has(group) && !this.groups.has(group)) log?.erase(group);
    }
  }

  /** Transfers leaderships before the node stops. Calls `onDone` when all attempts have ended. */
  leave(departure: Departure, onDone: () => void): void {
    this.#isLeaving = true;
    let left = this.groups.size + 1;
    const onLeft = (): void => (--left === 0 ? onDone() : undefined);
    for (const { driver } of this.groups.values()) driver.leave(departure, onLeft);
    onLeft();
  }

  stop(onStopped: () => void): void {
    for (const group of this.groups.values()) this.close(group, () => {});
    const disk = this.#disk;
    this.#disk = undefined;
    if (disk === undefined) onStopped();
    else disk.log.close(onStopped);
  }

  /** Deferred until all pending input has been read. */
  tick(): void {
    if (this.#disk !== undefined && this.#ticksDue++ === 0) this.soon(this.#onTick);
  }

  soon(action: () => void): void {
    this.#actions.push(action);
    this.planTurn();
  }

  readonly planTurn = (): void => {
    if (this.#isTurnPlanned) return;
    this.#isTurnPlanned = true;
    const { afterInput } = this.#options;
    if (afterInput !== undefined && this.#hasLoneWrite) afterInput(this.#turn);
    else this.clock.soon(this.#turn);
  };

  /** A single write skips the event loop round. A tick, or any further work, reads all input first. */
  get #hasLoneWrite(): boolean {
    if (this.#isInTurn || this.#ticksDue > 0 || this.awake.size !== 1) return false;
    const { core, leadership } = this.awake.values().next().value!.driver;
    return leadership.isServing && core.lastIndex - core.commitIndex <= 1;
  }

  /** Ordered by urgency, as in ConsensusDriver. */
  readonly #turn = (): void => {
    const actions = this.#actions;
    this.#actions = [];
    this.#isInTurn = true;
    for (const action of actions) action();
    this.#isTurnPlanned = false;
    this.#disk?.flush();
    for (const { outgoing } of this.peers.values()) outgoing.flush();
    this.#options.onTurnEnd?.();
    if (this.#actions.length > 0) this.planTurn();
    this.#isInTurn = false;
  };

  /** Late ticks are coalesced for the groups, so that a busy node does not add to its own load. */
  readonly #onTick = (): void => {
    const due = this.#ticksDue;
    this.#ticksDue = 0;
    this.#ticks += due;
    this.#disk?.tick();
    this.transport.updatePeers();
    if (this.groups.size === 0) return;
    const isUrgent = this.deafness.update(this.#unheardMs());
    this.#judge();
    this.#balancer.watch(this.#options.defaultGroup.core.membership.voters);
    for (const group of this.awake) {
      if (votesIn(group.driver.core, this.id) && !group.driver.isStopped) this.#voting.add(group);
      else this.#voting.delete(group);
      this.#balancer.onAwake(group);
      group.poll();
    }
    if (this.#ticks % GROUP_LIMITS.balanceTurnTicks < due) this.#balance();
    if (!isUrgent && this.#ticks % this.timing.heartbeatTicks >= due) return;
    this.#sendBeats();
  };

  #sendBeats(): void {
    const votes =
      this.#voting.size > 0 ||
      !this.#options.defaultGroup.core.membership.learners.includes(this.id);
    const beat: Beat = {
      kind: 'beat',
      vitals: this.vitals,
      load: this.#balancer.load,
      isLeaving: this.#isLeaving,
      part: votes ? 'voter' : 'learner',
    };
    for (const peer of this.peers.values()) peer.sendBeat(beat);
  }

  /**
   * The disk is outdated, so all groups store term 0, as after the loss of a disk. A closed group of
   * a replaced disk also stores a vote for itself, and decides when it opens.
   */
  #forget(how: Outdated, onDone: () => void): void {
    const log = this.#disk?.log;
    if (log === undefined) return onDone();
    for (const id of log.groups) {
      if (!this.groups.has(id)) log.forgetTerm(id, how === 'replaced' ? this.id : NO_NODE);
    }
    for (const group of this.groups.values()) {
      group.driver.history.forget(how);
      group.driver.onPersisted();
      group.onChange();
    }
    // After the work of the open groups.
    this.soon(() => this.#disk?.log.flush((error) => (error === undefined ? onDone() : undefined)));
  }

  /** Groups differ in their voters, so only a node that hears no peer is deaf for all of them. */
  #unheardMs(): number {
    const { nowMs } = this.health;
    let unheardMs = Infinity;
    for (const { groups, detector } of this.peers.values()) {
      if (groups.size > 0) unheardMs = Math.min(unheardMs, detector.sinceArrivalMs(nowMs));
    }
    return unheardMs === Infinity ? 0 : unheardMs;
  }

  /** Judges the health of this node and each peer, once for all groups. */
  #judge(): void {
    const { nowMs, time } = this.health;
    const stall = stallOf(this.vitals);
    this.vitals = this.#vitalsWithJournal();
    const own = { lateMs: time.lateMsMax, isFit: isFit(this.vitals, 0) };
    let hasChanged = stall !== stallOf(this.vitals);
    for (const peer of this.peers.values()) {
      if (this.#isPausedAndHeard(peer)) peer.detector.onLeader(nowMs);
      // The transport drops a former member without a disconnect event.
      if (!this.transport.isConnected(peer.id)) this.#router.forget(peer.id);
      else if (peer.judge(nowMs, own)) hasChanged = true;
    }
    if (hasChanged) this.wake();
  }

  /** A peer whose beats pause still sends the default group's vitals. */
  #isPausedAndHeard({ id, beat }: PeerNode): boolean {
    if (beat?.part !== 'paused') return false;
    const gapMs = 2 * DETECTOR_LIMITS.vitalsTicks * this.timing.tickMs;
    return (this.health.unheardMsOf(id) ?? Infinity) < gapMs;
  }

  /** The default group may be idle, so the journal's flushes count too. */
  #vitalsWithJournal(): Vitals {
    const { vitals } = this.health;
    const timer = this.#disk?.timer;
    const flushPendingMs = Math.max(vitals.flushPendingMs, Math.ceil(timer?.pendingMs ?? 0));
    const isJournalNewer = timer !== undefined && timer.ageMs <= vitals.flushAgeMs;
    const usualFlushMs = (isJournalNewer ? timer.usualMs : 0) || (vitals.usualFlushMs ?? 0);
    let fastestFlushMs = usualFlushMs;
    for (const voter of this.#options.defaultGroup.core.membership.voters) {
      fastestFlushMs = fasterOf(fastestFlushMs, this.peers.get(voter)?.beat?.vitals.usualFlushMs);
    }
    return { ...vitals, flushPendingMs, usualFlushMs, fastestFlushMs, deafMs: this.deafness.ms };
  }

  #balance(): void {
    this.#balancer.weigh();
    if (this.health.isPlacementManual || this.#isLeaving) return;
    this.#balancer.relocate();
    this.#balancer.spread(this.groups.values(), this.#options.defaultGroup.core.membership.voters);
  }
}

/** A leader may have removed itself from the voters. */
const votesIn = ({ role, membership }: RaftNode, id: NodeId): boolean =>
  role === 'leader' || membership.voters.includes(id) || membership.votersOutgoing.includes(id);
