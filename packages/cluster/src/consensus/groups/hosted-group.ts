import {
  type InstallSnapshot,
  type LogIndex,
  NO_NODE,
  type NodeId,
  type RaftConfig,
} from '@bellwether/raft';
import type { GroupId, Log, OpenedLog } from '@bellwether/storage';
import type { DriverOptions } from '../driver/driver-options.ts';
import { ConsensusDriver } from '../driver/driver.ts';
import type { HistoryOptions } from '../history/history.ts';
import { participants } from '../../shared/membership/members.ts';
import type { Leadership, Recovered } from '../../shared/service.ts';
import type { SnapshotSink, Transport } from '../../shared/transport/transport.ts';
import { NO_COUNTS } from '../../shared/work/no-counts.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { retryTicks } from '../../shared/ticks.ts';
import type { GroupSettings, Place } from '../../shared/groups/control-messages.ts';
import { GroupHealth } from './group-health.ts';
import { GroupMembers } from './group-members.ts';
import { GroupTransport } from './group-transport.ts';
import type { SharedParts } from './shared-parts.ts';

export interface HostedGroupOptions extends Pick<
  DriverOptions,
  | 'config'
  | 'service'
  | 'incarnation'
  | 'retention'
  | 'selfRepair'
  | 'damagedFiles'
  | 'stateMachineVersion'
  | 'isDurable'
  | 'promotionChecks'
  | 'onEvent'
> {
  readonly group: GroupId;
  readonly age?: GroupSettings['age'];
  /** Enables leases on demand, which need no ticks. The nodes may differ in this. */
  readonly leaseReads?: boolean | undefined;
  /** Called once, when this node first serves as its leader. */
  readonly onFounded?: (() => void) | undefined;
  /** Called when the group's status has changed. */
  readonly onStatusChanged?: () => void;
  /** Called when this node leads and the members have reached that version of the placement. */
  readonly onPlaced?: (version: number) => void;
  /** Lets the simulator observe outgoing messages. */
  readonly observe?: (transport: Transport) => Transport;
}

/**
 * One group on this node. It uses the same driver as a cluster, but gets no ticks while it is
 * healthy. Raft needs time only to recover from failures, and no message is lost while a connection
 * lasts, so a group with a leader works without ticks or heartbeats. An idle one is quiescent.
 */
export class HostedGroup {
  readonly id: GroupId;
  readonly driver: ConsensusDriver;
  readonly transport: GroupTransport;
  readonly #node: SharedParts;
  readonly #awake: Set<HostedGroup>;
  readonly #members: GroupMembers;
  readonly #onStatusChanged: (() => void) | undefined;
  #onFounded: (() => void) | undefined;
  #health: GroupHealth | undefined;
  #leadership: Leadership | undefined;
  #commitIndex: LogIndex = 0;
  /** A sum of monotonic indexes. If it changes, the status has changed. */
  #progress = 0;
  #lackedCopy = true;
  /** Ticks that the group receives regardless of its state. */
  #ticksOwed = 1;
  /** Polls that found unfinished work: consecutively, and since the last commit. */
  #busyPolls = 0;
  #stuckPolls = 0;

  /** @param awake the groups that the node polls on its next tick */
  constructor(
    options: HostedGroupOptions,
    { log, damage }: OpenedLog<Log>,
    node: SharedParts,
    awake: Set<HostedGroup>,
  ) {
    const { clock } = node;
    this.id = options.group;
    this.#node = node;
    this.#awake = awake;
    this.#onStatusChanged = options.onStatusChanged;
    this.#onFounded = options.onFounded;
    this.transport = new GroupTransport(this.id, node, () => {
      const { role, term } = this.driver.core;
      return role === 'leader' ? term : 0;
    });
    this.driver = new ConsensusDriver({
      ...options,
      config: configOf(options, node),
      log,
      history: {
        bootstrap: bootstrapOf(options, log),
        isJoining: options.config.initialMembership.voters.length === 0,
        damage,
        isLegacy: (peer) => node.isLegacy(peer),
        disks: node.history?.disks,
        mayDial: node.history?.mayDial,
      },
      nodeWitness: node.witness,
      work: NO_COUNTS,
      random: node.random,
      detection: node.timing,
      clock: {
        nowMs: () => clock.nowMs(),
        wallMs: () => clock.wallMs(),
        after: (delayMs, action) => clock.after(delayMs, action),
        soon: (action) => {
          awake.add(this);
          node.soon(action);
        },
      },
      healthOf: (owner) =>
        (this.#health = new GroupHealth(owner, node, this.transport, options.onEvent)),
      connect: () => options.observe?.(this.transport) ?? this.transport,
    });
    this.#members = new GroupMembers(
      this.driver,
      node.timing,
      (id) => this.#stateOf(id),
      (version) => options.onPlaced?.(version),
    );
  }

  /** True if this node leads, and every member is connected and replicating. */
  get isWhole(): boolean {
    const { core, leadership } = this.driver;
    if (core.role !== 'leader' || !leadership.isServing || !this.#members.isSettled) return false;
    return core.state.tracker.peers.every(
      ({ nodeId, state }) => state === 'replicate' && this.transport.isConnected(nodeId),
    );
  }

  /** True until this node has loaded the group's data, and the vote that it is meant to have. */
  get lacksCopy(): boolean {
    const { core, repairs, membership, restorer, delivery } = this.driver;
    const { id } = this.#node;
    if (core.state.amnesia !== undefined || repairs.isRebuilding) return true;
    const isLoading = restorer.isRestoring || delivery.deliveredIndex < delivery.committedIndex;
    if (this.#lackedCopy && isLoading) return true;
    if (core.membership.voters.includes(id)) return false;
    return membership.members?.members.find((it) => it.id === id)?.role !== 'learner';
  }

  /** True if a witness could not let this node continue the group alone. */
  get needsPartner(): boolean {
    const { core, takeovers } = this.driver;
    const { voters, votersOutgoing } = core.membership;
    const { id } = this.#node;
    const isVoter =
      voters.includes(id) && (votersOutgoing.length === 0 || votersOutgoing.includes(id));
    return this.lacksCopy || !isVoter || takeovers.isOvertaken;
  }

  get followedVersion(): number | undefined {
    return this.#members.followedVersion;
  }

  /** Hands over if this node leads and another would lead clearly better. Returns true if so. */
  relocate(): boolean {
    return this.#health?.placement.check() === true;
  }

  start(): Recovered {
    const recovered = this.driver.start();
    this.transport.flush();
    for (const { id, groups } of this.#node.peers.values()) {
      if (groups.has(this.id)) this.onConnected(id);
    }
    return recovered;
  }

  moveTo(place: Place): void {
    this.#members.moveTo(place);
    this.onChange();
  }

  /** The state of a peer or of this node has changed. */
  onChange(): void {
    this.#members.onChange();
    this.#awake.add(this);
    this.#onStatusChanged?.();
  }

  onConnected(peer: NodeId): void {
    this.driver.onConnected(peer);
    this.onCall(peer);
    this.onChange();
  }

  onRerouted(peer: NodeId): void {
    this.driver.onRerouted(peer);
    this.onCall(peer);
    this.onChange();
  }

  onDisconnected(peer: NodeId): void {
    this.driver.onDisconnected(peer);
    this.onChange();
  }

  /** A follower asks for a sign of life. A leader answers with a round of heartbeats. */
  onCall(from: NodeId): void {
    const { role, membership } = this.driver.core;
    if (role !== 'leader' || !participants(membership).has(from)) return;
    this.#ticksOwed = this.#node.timing.heartbeatTicks;
    this.#awake.add(this);
  }

  /** The group may be closed while the snapshot is in transit. */
  onSnapshot(offer: InstallSnapshot): SnapshotSink | undefined {
    const { driver } = this;
    const sink = driver.onSnapshot(offer);
    if (sink === undefined) return undefined;
    return {
      write: (chunk) => (driver.isStopped ? undefined : sink.write(chunk)),
      abort: () => sink.abort(),
      commit: (onDone) =>
        driver.isStopped ? onDone(new Error('the group is closed')) : sink.commit(onDone),
    };
  }

  /** Called on every node tick while awake. Passes the tick on, waits, or becomes quiescent. */
  poll(): void {
    if (this.driver.isStopped) return void this.#awake.delete(this);
    this.#noteProgress();
    const isBusy = this.#isBusy();
    this.#busyPolls = isBusy ? this.#busyPolls + 1 : 0;
    this.#stuckPolls = isBusy ? this.#stuckPolls + 1 : 0;
    if (this.#needsTick()) {
      this.#ticksOwed = Math.max(0, this.#ticksOwed - 1);
      this.driver.tick();
      this.#onStatusChanged?.();
    } else if (!isBusy && !this.driver.isWorking) this.#awake.delete(this);
  }

  #stateOf(id: NodeId): 'open' | 'without' | 'down' {
    if (id === this.#node.id || this.transport.isConnected(id)) return 'open';
    return this.#node.peers.get(id)?.groups.has(this.id) === false ? 'without' : 'down';
  }

  #noteProgress(): void {
    const { core, leadership, log } = this.driver;
    if (leadership !== this.#leadership) {
      // Components that count ticks must see the change.
      this.#ticksOwed = Math.max(1, this.#ticksOwed);
      this.#members.onChange();
      if (leadership.role === 'leader' && leadership.isServing) {
        this.#onFounded?.();
        this.#onFounded = undefined;
      }
    }
    const progress = core.commitIndex + core.appliedIndex + log.firstIndex();
    if (core.commitIndex !== this.#commitIndex) this.#stuckPolls = 0;
    if (progress !== this.#progress || this.#busyPolls > 0) this.#onStatusChanged?.();
    if (this.#lackedCopy) this.#onStatusChanged?.();
    this.#lackedCopy = this.lacksCopy;
    this.#leadership = leadership;
    this.#commitIndex = core.commitIndex;
    this.#progress = progress;
  }

  #needsTick(): boolean {
    const stuckTicks = Math.ceil(retryTicks(GROUP_LIMITS.stuckTicks, this.#node.timing));
    if (this.#members.poll() || this.#ticksOwed > 0 || this.driver.waitsFor === 'time') return true;
    if (this.#health?.isTroubled === true || this.#stuckPolls >= stuckTicks) return true;
    // One follower or one read may be stuck while the others make progress.
    return this.#busyPolls % stuckTicks === stuckTicks - 1;
  }

  /** True if there is work that completes without ticks, unless something fails. */
  #isBusy(): boolean {
    const { core, waitsFor, leadership } = this.driver;
    if (core.leaderId === NO_NODE) return false;
    if (waitsFor !== 'nothing' || !leadership.isServing) return true;
    if (core.commitIndex < core.lastIndex) return true;
    for (const { nodeId, match, state } of core.state.tracker.peers) {
      const isBehind = match < core.lastIndex || state !== 'replicate';
      if (isBehind && this.transport.isConnected(nodeId)) return true;
    }
    return false;
  }
}

/** A promise lasts as long as the shortest election timeout, as in the default group. */
function configOf({ config, leaseReads }: HostedGroupOptions, node: SharedParts): RaftConfig {
  if (leaseReads !== true) return config;
  const promiseMs = config.electionTicksMin * node.timing.tickMs;
  return { ...config, demandLeases: { nowMs: () => node.clock.nowMs(), promiseMs } };
}

/** The bootstrap rule for an empty log. A group with an initial snapshot may always bootstrap. */
function bootstrapOf({ age }: HostedGroupOptions, log: Log): HistoryOptions['bootstrap'] {
  if (age === 'created') return 'unchecked';
  const { index, membership } = log.snapshot();
  if (index > 0 && membership.voters.length === 0) return 'majority';
  return age === 'founded' ? 'never' : 'majority';
}
