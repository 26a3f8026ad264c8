import { NO_NODE, type NodeId } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import type { NodeStatus } from '../service.ts';
import { AddressOverrides } from './address-overrides.ts';
import {
  addressText,
  consensusAddress,
  discoveryAddress,
  type Announcement,
  type ClusterName,
  type Located,
} from './announcement.ts';
import { firstStep, majorityOf } from './bootstrap.ts';
import type {
  FormationEnvironment,
  FormationSettings,
  ManagedNode,
  ReplicaRecord,
} from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { MemberManager } from './member-manager.ts';
import { PeerTable } from './peer-table.ts';
import {
  CommittedCondition,
  hasItsRole,
  isCutOff,
  isRegistered,
  isReleased,
  leaderOf,
  lostMajorityText,
  unreachedText,
} from './standing.ts';
import { isBestSurvivor, isDispensable } from './survivors.ts';

/** The state that belongs to one node. A restart from the survivors starts another node. */
interface Run {
  readonly node: ManagedNode;
  readonly ready: CommittedCondition;
  readonly released: CommittedCondition;
  readonly overrides: AddressOverrides;
  /** The voters that the cluster needs before this node is first ready. */
  votersMin: number;
  manager?: { readonly term: number; readonly members: MemberManager } | undefined;
  leaderlessSinceMs?: number | undefined;
  cutOffSinceMs?: number | undefined;
  hasReportedCutOff?: boolean;
  hasReportedLoss?: boolean;
  hasBeenReady?: boolean;
}

/**
 * Makes one replica a member of its application's cluster, and keeps it one: it finds the others,
 * bootstraps or joins, manages the membership while it leads, and leaves gracefully. It does no I/O
 * of its own. docs/internals/formation.md has the reasons for its rules.
 */
export class Formation {
  readonly #settings: FormationSettings;
  readonly #environment: FormationEnvironment;
  readonly #table: PeerTable;
  readonly #foreignClusters = new Map<string, number>();
  #id: NodeId;
  #cluster: ClusterName | undefined;
  #run: Run | undefined;
  /** Counts only the time in which this process was running. */
  #nowMs = 0;
  #tickedMs: number;
  #reportedMs = 0;
  #leavingSinceMs: number | undefined;
  #hasLeft = false;
  #problem: string | undefined = 'this replica is starting';

  /** @param stored the record that this replica's data directory holds, if any */
  constructor(
    settings: FormationSettings,
    environment: FormationEnvironment,
    stored: ReplicaRecord | undefined,
  ) {
    this.#settings = settings;
    this.#environment = environment;
    this.#id = stored?.id ?? environment.newNodeId();
    this.#tickedMs = environment.nowMs();
    const nowMs = (): number => this.#nowMs;
    this.#table = new PeerTable({ settings, environment, nowMs, announce: () => this.#announce() });
    if (stored !== undefined) this.#start(stored, []);
  }

  /** Why this replica is not ready to serve; undefined if it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** True if the next tick can wait for a new status of the node, or for a probe. */
  get isAtRest(): boolean {
    const status = this.#run?.node.status;
    if (status === undefined || this.#problem !== undefined) return false;
    return status.leadership.isServing && status.peers.every(({ connected }) => connected);
  }

  /** True once `leave` has done what it can, and the node may be stopped. */
  get hasLeft(): boolean {
    return this.#hasLeft;
  }

  /** Asks the leader to move this replica's vote to another. */
  leave(): void {
    this.#leavingSinceMs ??= this.#nowMs;
    this.#problem = 'this replica is leaving the cluster';
    if (this.#cluster === undefined) this.#hasLeft = true;
  }

  /** Answers another replica's probe. */
  onProbe(request: Announcement): Announcement {
    this.#table.hear(request);
    return this.#announce();
  }

  /** Call it every `FORMATION_LIMITS.tickMs`, unless `isAtRest`. */
  tick(): void {
    const clockMs = this.#environment.nowMs();
    this.#nowMs += Math.min(clockMs - this.#tickedMs, FORMATION_LIMITS.tickGapMsMax);
    this.#tickedMs = clockMs;
    if (this.#hasLeft) return;
    this.#table.prune();
    if (this.#cluster === undefined) this.#seek();
    else if (this.#run !== undefined) this.#maintain(this.#run, this.#cluster);
  }

  #announce(): Announcement {
    const status = this.#run?.node.status;
    const members = status?.members?.members.map(discoveryAddress);
    const heard = (): Located[] =>
      this.#table.announcements.map(({ id, host, port }) => ({ id, host, port }));
    return {
      name: this.#settings.name,
      id: this.#id,
      ...this.#settings.address,
      cluster: this.#cluster,
      leader: status && leaderOf(status),
      peers: (members ?? heard()).slice(0, FORMATION_LIMITS.addressesMax),
      isRunning: status !== undefined,
      isLeaving: this.#leavingSinceMs !== undefined,
      isClosing: this.#run?.manager?.members.isClosing === true,
      appliedIndex: status?.raft.appliedIndex ?? 0,
    };
  }

  #search(): void {
    const { searchMs } = FORMATION_LIMITS;
    this.#table.lookUp(searchMs);
    for (const { address } of this.#table.sightings) this.#table.probe(address, searchMs);
  }

  #seek(): void {
    this.#search();
    const situation = { id: this.#id, settings: this.#settings, table: this.#table };
    const step = firstStep({ ...situation, nowMs: this.#nowMs });
    if (step.kind === 'join') return this.#join(step.through, this.#id);
    if (step.kind === 'bootstrap') return this.#bootstrap(this.#id, []);
    if (step.kind === 'wait') return this.#wait(`waiting for a cluster: ${step.reason}`);
    const message =
      `the replica at ${step.by} and this one have no secret in common, or do not trust each ` +
      "other's certificates. To rotate a secret, first deploy both the old and the new one";
    this.#environment.onError(new ClusterError('WRONG_SECRET', message));
  }

  #wait(reason: string): void {
    if (this.#leavingSinceMs !== undefined) return;
    this.#problem = reason;
    const { reportMs, settleMs } = FORMATION_LIMITS;
    const dueMs = this.#reportedMs === 0 ? 2 * settleMs : this.#reportedMs + reportMs;
    if (this.#nowMs < dueMs) return;
    this.#reportedMs = this.#nowMs;
    this.#environment.onEvent(reason, 'warn');
  }

  #bootstrap(id: NodeId, replaces: readonly string[]): void {
    const cluster = { id: this.#environment.newClusterId(), replaces };
    if (this.#settings.address.port !== 0) {
      this.#environment.onEvent(`bootstrapping cluster ${cluster.id} as node ${id}`, 'info');
    }
    this.#start({ id, cluster, start: 'founds' }, []);
  }

  #join({ cluster, leader, peers }: Announcement, id: NodeId): void {
    this.#environment.onEvent(`joining cluster ${cluster!.id} as node ${id}`, 'info');
    this.#start({ id, cluster: cluster!, start: 'joins' }, leader ? [leader, ...peers] : peers);
  }

  #start(record: ReplicaRecord, peers: readonly Located[]): void {
    const own = { id: record.id, ...this.#settings.address };
    const members = [own, ...peers]
      .filter((one, at, all) => {
        const isSame = (it: Located): boolean =>
          it.id === one.id || addressText(it) === addressText(one);
        return all.findIndex(isSame) === at;
      })
      .map(consensusAddress);
    const isFirst = record.start === 'founds' && record.cluster.replaces.length === 0;
    const { expectedReplicas } = this.#settings;
    const votersMin = isFirst ? Math.min(majorityOf(expectedReplicas), 3) : 1;
    this.#id = record.id;
    this.#cluster = record.cluster;
    this.#run = undefined;
    if (this.#leavingSinceMs === undefined) this.#problem = 'this replica is starting';
    this.#environment.startNode({ ...record, members }, (node) => {
      const [ready, released] = [new CommittedCondition(), new CommittedCondition()];
      this.#run = { node, ready, released, overrides: new AddressOverrides(), votersMin };
    });
  }

  #maintain(run: Run, cluster: ClusterName): void {
    const { status } = run.node;
    // A node that replays the log may follow a leader that its membership does not name yet.
    const hasLeader = status.leadership.leaderId !== NO_NODE;
    run.leaderlessSinceMs = hasLeader ? undefined : (run.leaderlessSinceMs ?? this.#nowMs);
    const heard = this.#table.announcements;
    const fellows = heard.filter((it) => it.cluster?.id === cluster.id);
    this.#followAddresses(run, status, fellows);
    this.#lead(run, status);
    this.#contactLeader(run, status, fellows);
    this.#watchConnections(run, status);
    if (this.#leavingSinceMs !== undefined) return this.#checkLeft(run, status, fellows);
    const isLed = fellows.some(({ leader }) => leader !== undefined);
    this.#checkReady(run, status, isLed);
    const successor = heard.find((it) => it.leader && it.cluster?.replaces.includes(cluster.id));
    if (hasLeader) return this.#reportForeign(cluster, heard);
    if (successor !== undefined) return this.#join(successor, this.#environment.newNodeId());
    if (isLed) return;
    if (this.#settings.recoverAfterMs === undefined) this.#giveUpIfDue(run, status);
    else this.#recoverIfDue(run, cluster, heard);
  }

  #followAddresses(run: Run, { members }: NodeStatus, fellows: readonly Announcement[]): void {
    const all = members === undefined ? [] : [...members.members, ...members.leaving];
    const changed = run.overrides.update(all, fellows.map(consensusAddress));
    if (changed !== undefined) run.node.setAddresses(changed);
  }

  #lead(run: Run, { leadership, members }: NodeStatus): void {
    const { role, term, isServing } = leadership;
    if (role !== 'leader' || !isServing) return void (run.manager = undefined);
    if (run.manager?.term !== term) {
      run.manager = { term, members: new MemberManager(run.node, this.#table, this.#settings) };
    }
    run.manager.members.tick(this.#announce(), this.#nowMs);
    const { watchMs } = FORMATION_LIMITS;
    const known = new Set(members?.members.map((it) => addressText(discoveryAddress(it))));
    this.#table.lookUp(watchMs);
    for (const { address, isListed, announcement } of this.#table.sightings) {
      const isOfInterest = isListed || announcement !== undefined;
      if (isOfInterest && !known.has(addressText(address))) this.#table.probe(address, watchMs);
    }
  }

  /** A replica asks to be added, moved or released by announcing itself to the leader. */
  #contactLeader(run: Run, status: NodeStatus, fellows: readonly Announcement[]): void {
    const leader = leaderOf(status);
    const isLeaving = this.#leavingSinceMs !== undefined;
    if (leader !== undefined && !isLeaving && isRegistered(status, this.#settings.address)) return;
    const { leaderProbeMs, searchMs } = FORMATION_LIMITS;
    const leaderId = leader?.id ?? fellows.find((it) => it.leader?.id === it.id)?.id;
    const target = fellows.find(({ id }) => id === leaderId) ?? leader;
    if (target !== undefined) this.#table.probe(target, leaderProbeMs);
    const isReached = target !== undefined && this.#table.at(target)?.outcome === 'answered';
    if (isReached || leaderId === this.#id) return;
    // An ordinary failover is over before this.
    const leaderlessMs = this.#nowMs - (run.leaderlessSinceMs ?? -Infinity);
    if (run.hasBeenReady === true && leaderlessMs < searchMs) return;
    for (const member of status.members?.members ?? []) {
      this.#table.mention(discoveryAddress(member));
    }
    this.#search();
  }

  #watchConnections(run: Run, status: NodeStatus): void {
    run.cutOffSinceMs = isCutOff(status) ? (run.cutOffSinceMs ?? this.#nowMs) : undefined;
    const isDue = this.#nowMs - (run.cutOffSinceMs ?? Infinity) >= FORMATION_LIMITS.cutOffMs;
    if (isDue && run.hasReportedCutOff !== true) run.node.onCutOff?.();
    run.hasReportedCutOff = isDue;
  }

  /** @param isLed whether another replica of this cluster has a leader */
  #checkReady(run: Run, status: NodeStatus, isLed: boolean): void {
    const { address, isDurable } = this.#settings;
    if (run.leaderlessSinceMs !== undefined && status.members !== undefined) {
      if (this.#nowMs - run.leaderlessSinceMs < FORMATION_LIMITS.leaderlessMs) return;
      if (isLed) return this.#wait(unreachedText(address));
      const text = lostMajorityText(status, isDurable);
      if (run.hasBeenReady !== true || run.hasReportedLoss === true) return this.#wait(text);
      [run.hasReportedLoss, this.#problem, this.#reportedMs] = [true, text, this.#nowMs];
      return this.#environment.onError(new ClusterError('NO_MAJORITY', text));
    }
    run.hasReportedLoss = false;
    const isMember = isRegistered(status, address) && status.leadership.isServing;
    // A replica that serves already stays ready through a failover or its own promotion.
    if (this.#problem === undefined && status.isMember) return;
    const { voters } = status.raft.membership;
    const isPlaced = isMember && hasItsRole(status) && voters.length >= run.votersMin;
    if (run.ready.isMet(isPlaced, status)) {
      [this.#problem, run.hasBeenReady, run.votersMin] = [undefined, true, 1];
    } else if (isMember) this.#wait('waiting for new voters to catch up');
    else this.#wait(unreachedText(address));
  }

  #checkLeft(run: Run, status: NodeStatus, fellows: readonly Announcement[]): void {
    const { leaveMsMax, leaderlessMs } = FORMATION_LIMITS;
    const leader = [this.#announce(), ...fellows].find((it) => it.leader?.id === it.id);
    const isUnknown = leader?.peers.every(({ id }) => id !== this.#id) === true;
    const isFree = isReleased(status) && run.node.votesElsewhere?.() !== true;
    const isAbandoned = this.#nowMs - (run.leaderlessSinceMs ?? Infinity) >= leaderlessMs;
    const isLate = this.#nowMs - this.#leavingSinceMs! >= leaveMsMax;
    if (isLate) this.#environment.onEvent('stopping before another replica took over', 'warn');
    this.#hasLeft =
      run.released.isMet(isFree, status) ||
      leader?.isClosing === true ||
      (isUnknown && !status.isMember) ||
      isAbandoned ||
      isLate;
  }

  /**
   * A replica that has never served has promised nothing. Without this, one early crash of the first
   * replica would leave those that were joining it waiting forever.
   */
  #giveUpIfDue(run: Run, status: NodeStatus): void {
    if (this.#settings.isDurable || run.hasBeenReady === true) return;
    if (this.#nowMs - run.leaderlessSinceMs! < FORMATION_LIMITS.giveUpMs) return;
    if (!isDispensable(status, this.#table)) return;
    this.#environment.onEvent('the cluster lost its leader while this replica was joining', 'warn');
    this.#id = this.#environment.newNodeId();
    this.#cluster = undefined;
    this.#run = undefined;
    this.#environment.stopNode();
  }

  /** The survivor with the most recent state bootstraps a new cluster from it. */
  #recoverIfDue(run: Run, cluster: ClusterName, heard: readonly Announcement[]): void {
    const { recoverAfterMs = Infinity } = this.#settings;
    if (this.#nowMs - run.leaderlessSinceMs! < recoverAfterMs) return;
    // A replica that cannot even reach DNS is probably the one that is cut off.
    if (this.#table.lookupProblem !== undefined) return;
    if (!isBestSurvivor(this.#announce(), heard)) return;
    const text = `no leader for ${recoverAfterMs} ms: restarting the cluster from this replica`;
    this.#environment.onEvent(`${text}. The latest writes may be lost`, 'warn');
    const replaces = [cluster.id, ...cluster.replaces].slice(0, FORMATION_LIMITS.replacedMax);
    this.#bootstrap(this.#environment.newNodeId(), replaces);
  }

  #reportForeign(own: ClusterName, heard: readonly Announcement[]): void {
    for (const { cluster, leader } of heard) {
      if (cluster === undefined || leader === undefined || cluster.id === own.id) continue;
      const reportedMs = this.#foreignClusters.get(cluster.id) ?? -Infinity;
      if (this.#nowMs - reportedMs < 6 * FORMATION_LIMITS.reportMs) continue;
      this.#foreignClusters.set(cluster.id, this.#nowMs);
      const message =
        `there are two clusters: this replica is in ${own.id}, and ${addressText(leader)} leads ` +
        `${cluster.id}. Each has its own state and locks. Stop all replicas of one, then start ` +
        'them again without their data';
      this.#environment.onError(new ClusterError('SPLIT_CLUSTER', message));
    }
  }
}
