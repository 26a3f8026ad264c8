import { NO_NODE, type NodeId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import { LIMITS } from '../../shared/limits.ts';
import { allVoters } from '../../shared/membership/members.ts';
import type { NodeStatus } from '../../shared/service.ts';
import { AddressOverrides } from './address-overrides.ts';
import {
  addressText,
  consensusAddress,
  discoveryAddress,
  type Announcement,
  type ClusterName,
  type Located,
} from './announcement.ts';
import { deniedText, firstStep } from './bootstrap.ts';
import { foundersOf, votersToServe } from './copies.ts';
import type {
  FormationEnvironment,
  FormationSettings,
  ManagedNode,
  ReplicaRecord,
} from './environment.ts';
import { leaveWithoutProbes } from './exit-leave.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { MemberManager } from './member-manager.ts';
import { PeerTable } from './peer-table.ts';
import { RedundancyWatch } from './redundancy.ts';
import {
  considerRestart,
  isRestartNear,
  type Leaderless,
  restartText,
  shouldGiveUp,
} from './restart.ts';
import { Retreat } from './retreat.ts';
import { historyLengthOf, SplitWatch } from './split-watch.ts';
import {
  areOthersDismissed,
  CommittedCondition,
  hasItsRole,
  isAbandoned,
  isLarge,
  isRegistered,
  isReleased,
  leaderOf,
  linkedAddresses,
  lostMajorityText,
  reachesMajority,
  searchDelayMsOf,
  twinText,
  unplacedText,
  unreachedText,
} from './standing.ts';
import { Survivors } from './survivors.ts';
import { Uptimes } from './uptimes.ts';
import { FormationWitness } from './witness/formation-witness.ts';
import type { Charter } from './witness/founding.ts';

/** The state that belongs to one node. A restart from the survivors starts another node. */
interface Run {
  readonly node: ManagedNode;
  readonly ready: CommittedCondition;
  readonly released: CommittedCondition;
  readonly overrides: AddressOverrides;
  readonly uptimes: Uptimes;
  readonly retreat: Retreat;
  /** The voters that the cluster needs before this node is first ready. */
  votersMin: number;
  manager?: { readonly term: number; readonly members: MemberManager } | undefined;
  leaderlessSinceMs?: number | undefined;
  /** Set while another replica of its cluster has a leader, and this one has none. */
  othersLedSinceMs?: number | undefined;
  /** Set while a replica without a disk knows of no leader. */
  survivors?: Survivors | undefined;
  /** When its node first caught up with a leader. */
  caughtUpMs?: number;
  hasReportedLoss?: boolean;
  hasBeenReady?: boolean;
  /** Until the witness knows that the new cluster may serve, another replica may replace it. */
  isProvisional: boolean;
  isEstablishing?: boolean;
  /** Why the witness does not let this replica restart the cluster. */
  restartObstacle?: string | undefined;
  /** True while this replica has to probe all others, however many they are. */
  isRestartNear?: boolean;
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
  readonly #splits: SplitWatch;
  /** Undefined without a network, where one replica is what the user wants. */
  readonly #redundancy: RedundancyWatch | undefined;
  readonly #witness: FormationWitness | undefined;
  #id: NodeId;
  #cluster: ClusterName | undefined;
  #run: Run | undefined;
  /** Counts only the time in which this process was running. */
  #nowMs = 0;
  #tickedMs: number;
  #reportedMs = 0;
  #leavingSinceMs: number | undefined;
  #hasLeft = false;
  /** Until then, a leaving replica keeps the only copy of the state for a successor. */
  #lingersUntilMs: number | undefined;
  #neighbours: readonly NodeId[] = [];
  #problem: string | undefined = 'this replica is starting';

  /** @param stored the record that this replica's data directory holds, if any */
  constructor(
    settings: FormationSettings,
    environment: FormationEnvironment,
    stored: ReplicaRecord | undefined,
  ) {
    this.#settings = settings;
    this.#environment = environment;
    this.#redundancy = settings.address.port === 0 ? undefined : new RedundancyWatch(environment);
    this.#id = stored?.id ?? environment.newNodeId();
    this.#tickedMs = environment.nowMs();
    const nowMs = (): number => this.#nowMs;
    this.#table = new PeerTable({
      settings,
      environment,
      nowMs,
      announce: () => this.#announce(),
      isAbandoned: (address) => isAbandoned(this.#run?.node.status, address),
    });
    this.#splits = new SplitWatch(environment, this.#table);
    const parts = { settings, environment, table: this.#table };
    this.#witness = environment.witness && new FormationWitness(environment.witness, parts);
    if (stored !== undefined) this.#start(stored, []);
  }

  /** Why this replica is not ready to serve; undefined if it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** True if this replica is not ready for lack of a leader, although another replica has one. */
  get isLeftOut(): boolean {
    const { othersLedSinceMs = Infinity, retreat } = this.#run ?? {};
    // By then, the announcements from before a common outage no longer count.
    const { announcementMs } = FORMATION_LIMITS;
    return retreat?.isSuspended === true || this.#nowMs - othersLedSinceMs > 2 * announcementMs;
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

  /**
   * Asks the leader to move this replica's vote to another.
   *
   * @param neighbours the replicas whose data is in the same `dataDir`
   */
  leave(neighbours: readonly NodeId[] = []): void {
    this.#neighbours = neighbours;
    this.#witness?.leave();
    if (this.#leavingSinceMs === undefined) this.#planLinger(this.#run?.uptimes.aloneSinceMs);
    this.#leavingSinceMs ??= this.#nowMs;
    this.#problem = 'this replica is leaving the cluster';
    if (this.#cluster === undefined) this.#hasLeft = true;
  }

  /** Takes the place of `leave` and `tick` in a process that exits. */
  *leaveAtExit(neighbours: readonly NodeId[] = []): Generator<void> {
    const run = this.#run;
    if (run === undefined || run.isProvisional || this.#hasLeft) return;
    yield* leaveWithoutProbes({
      node: run.node,
      own: { ...this.#announce(), isLeaving: true },
      needs: { votersAwaited: run.votersMin, neighbours },
      managerOf: (node) => new MemberManager(node, this.#table, this.#settings, run.uptimes),
      tick: () => {
        this.#advanceTime();
        this.#table.prune();
        run.uptimes.update(run.node.status, this.#nowMs);
        return this.#nowMs;
      },
    });
  }

  /** Answers another replica's probe. */
  onProbe(request: Announcement): Announcement {
    this.#table.hear(request);
    return this.#announce(request.id);
  }

  /** Call it every `FORMATION_LIMITS.tickMs`, unless `isAtRest`. */
  tick(): void {
    this.#advanceTime();
    if (this.#hasLeft) return;
    this.#table.prune();
    this.#witness?.tick(this.#nowMs);
    if (this.#cluster === undefined) this.#seek();
    else if (this.#run !== undefined) this.#maintain(this.#run, this.#cluster);
    this.#witness?.request();
  }

  #advanceTime(): void {
    const clockMs = this.#environment.nowMs();
    this.#nowMs += Math.min(clockMs - this.#tickedMs, this.#tickGapMsMax);
    this.#tickedMs = clockMs;
  }

  /** In a rolling restart that does not wait for readiness, the successors are still starting. */
  #planLinger(aloneSinceMs: number | undefined): void {
    if (this.#lingersUntilMs !== undefined) return;
    const { isDurable, expectedReplicas } = this.#settings;
    if (isDurable || expectedReplicas === 1 || aloneSinceMs === undefined) return;
    this.#lingersUntilMs = aloneSinceMs + FORMATION_LIMITS.successorMs;
    const text = 'this is the last replica: without a dataDir, the state ends unless another joins';
    this.#environment.onEvent(text, 'warn');
  }

  /** A follower at rest may get fewer statuses, and so fewer ticks: see StatusPace. */
  get #tickGapMsMax(): number {
    const follows = this.#run?.node.status.leadership.role === 'follower';
    const mayRest = follows && this.#witness === undefined && this.isAtRest;
    return mayRest ? LIMITS.restingStatusMs : FORMATION_LIMITS.tickGapMsMax;
  }

  /** @param receiver known only for an answer */
  #announce(receiver?: NodeId): Announcement {
    const recoverAfterMs = Math.ceil(this.#settings.recoverAfterMs ?? Infinity);
    const status = this.#run?.node.status;
    const heard = (): Located[] =>
      this.#table.announcements.map(({ id, host, port }) => ({ id, host, port }));
    const own = { id: this.#id, ...this.#settings.address };
    const locate = (it: Located): Located | undefined =>
      isAbandoned(status, it) ? [own, ...heard()].find(({ id }) => id === it.id) : it;
    const members = status?.members?.members.flatMap((it) => locate(discoveryAddress(it)) ?? []);
    const admitsNone = this.#run?.isProvisional || this.#run?.retreat.isSuspended;
    const leader = status && !admitsNone ? leaderOf(status) : undefined;
    return {
      name: this.#settings.name,
      ...own,
      cluster: this.#cluster,
      leader: leader && locate(leader),
      peers: (members ?? heard()).slice(0, FORMATION_LIMITS.addressesMax),
      isRunning: status !== undefined,
      isLeaving: this.#leavingSinceMs !== undefined,
      isClosing: this.#run?.manager?.members.mayStop(receiver) === true,
      appliedIndex: status?.raft.appliedIndex ?? 0,
      membersVersion: status?.members?.version,
      token: this.#run?.node.tokens.highest,
      contest: this.#splits.contest,
      recoverAfterMs: Number.isSafeInteger(recoverAfterMs) ? recoverAfterMs : undefined,
      ...(this.#witness?.founding.isContending && { isContending: true }),
      ...(this.#witness?.isReached && { reachesWitness: true }),
      // Workers may restart on other ports, and only their own machine can tell that the old are free.
      ...(this.#cluster === undefined && { gone: this.#table.ended }),
      ...this.#run?.survivors?.report,
    };
  }

  #seek(): void {
    const charter = this.#witness?.founding.takeCharter();
    if (charter !== undefined) return this.#startEmpty(charter);
    const isBystander =
      this.#table.announcements.some(({ cluster }) => cluster !== undefined) &&
      // Every survivor has to hear of that setting.
      (this.#settings.recoverAfterMs ?? Infinity) === Infinity;
    if (isBystander && this.#table.isCrowded) this.#table.searchInTurn(FORMATION_LIMITS.searchMs);
    else this.#table.search(FORMATION_LIMITS.searchMs);
    const situation = { id: this.#id, settings: this.#settings, table: this.#table };
    const step = firstStep({ ...situation, nowMs: this.#nowMs });
    if (step.kind === 'join') return this.#join(step.through, this.#id);
    if (step.kind === 'denied') {
      return this.#environment.onError(new ClusterError('WRONG_SECRET', step.reason));
    }
    const reason = step.kind === 'wait' ? step.reason : this.#witness?.founding.apply();
    if (reason === undefined) this.#bootstrap(this.#id, []);
    else this.#wait(`waiting for a cluster: ${reason}`);
  }

  #startEmpty(charter: Charter): void {
    const { cluster, token = 0, isDurable, isClosed } = charter.predecessor ?? {};
    if (token > 0 && !isDurable && !isClosed && this.#settings.isRestored !== true) {
      const message = `no replica of cluster ${cluster} is left: starting again with an empty state. To keep it through the loss of all replicas, set dataDir`;
      this.#environment.onError(new ClusterError('CLUSTER_RESTARTED', message));
    }
    this.#bootstrap(this.#id, [], charter);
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

  #bootstrap(id: NodeId, replaces: readonly string[], charter?: Charter, inherited?: number): void {
    const name = charter?.cluster ?? { id: this.#environment.newClusterId(), replaces };
    const cluster = inherited === undefined ? name : { ...name, inherited };
    if (this.#settings.address.port !== 0) {
      this.#environment.onEvent(`bootstrapping cluster ${cluster.id} as node ${id}`, 'info');
    }
    this.#start({ id, cluster, start: 'founds' }, [], charter);
  }

  #join({ cluster, leader, peers }: Announcement, id: NodeId): void {
    this.#environment.onEvent(`joining cluster ${cluster!.id} as node ${id}`, 'info');
    this.#start({ id, cluster: cluster!, start: 'joins' }, leader ? [leader, ...peers] : peers);
  }

  #start(record: ReplicaRecord, peers: readonly Located[], charter?: Charter): void {
    const own = { id: record.id, ...this.#settings.address };
    const members = [own, ...peers]
      .filter((one, at, all) => {
        const isSame = (it: Located): boolean =>
          it.id === one.id || addressText(it) === addressText(one);
        return all.findIndex(isSame) === at;
      })
      .map(consensusAddress);
    const isFirst = record.start === 'founds' && record.cluster.replaces.length === 0;
    const founders = isFirst ? Math.min(foundersOf(this.#settings), 3) : 1;
    const votersMin = Math.max(founders, votersToServe(this.#settings));
    this.#id = record.id;
    this.#cluster = record.cluster;
    this.#run = undefined;
    if (this.#leavingSinceMs === undefined) this.#problem = 'this replica is starting';
    this.#splits.reset();
    this.#witness?.detach();
    // A replica with a disk may have restarted since its charter.
    const isChartered =
      charter !== undefined || (record.start === 'founds' && this.#settings.isDurable);
    const isProvisional = this.#witness !== undefined && isChartered;
    const floor = charter && { tokenFloor: charter.predecessor?.token };
    this.#environment.startNode({ ...record, members, ...floor }, (node) => {
      const [ready, released] = [new CommittedCondition(), new CommittedCondition()];
      const [overrides, uptimes] = [new AddressOverrides(), new Uptimes()];
      const { isDurable } = this.#settings;
      const retreat = new Retreat({
        node,
        cluster: record.cluster,
        isDurable,
        environment: this.#environment,
      });
      this.#run = { node, ready, released, overrides, uptimes, retreat, votersMin, isProvisional };
      this.#witness?.attach(node, record.cluster);
    });
  }

  #maintain(run: Run, cluster: ClusterName): void {
    const { status } = run.node;
    // A node that replays the log may follow a leader that its membership does not name yet.
    const hasLeader = status.leadership.leaderId !== NO_NODE;
    run.leaderlessSinceMs = hasLeader ? undefined : (run.leaderlessSinceMs ?? this.#nowMs);
    const fellows = this.#table.announcements.filter((it) => it.cluster?.id === cluster.id);
    const isLed = fellows.some(({ leader }) => leader !== undefined);
    run.othersLedSinceMs = isLed && !hasLeader ? (run.othersLedSinceMs ?? this.#nowMs) : undefined;
    if (hasLeader || isLed) [run.survivors, run.isRestartNear] = [undefined, false];
    if (status.leadership.isServing) run.caughtUpMs ??= this.#nowMs;
    run.uptimes.update(status, this.#nowMs);
    if (run.isProvisional) this.#establish(run);
    if (!run.hasBeenReady) this.#checkForTwin(fellows);
    this.#followAddresses(run, status, fellows);
    this.#lead(run, status);
    this.#contactLeader(run, status, fellows);
    if (this.#leavingSinceMs !== undefined) return this.#checkLeft(run, status, fellows);
    const winner = this.#findWinner(run, cluster, hasLeader);
    if (winner !== undefined) return this.#yield(run, winner);
    if (run.retreat.isSuspended) return this.#resume(run);
    this.#checkReady(run, status, isLed);
    if (this.#problem === undefined) this.#redundancy?.check(status, this.#nowMs);
    if (hasLeader || this.#settings.isDurable) return;
    const successor = this.#successorOf(cluster);
    if (successor !== undefined) return this.#follow(run, cluster, successor);
    const charter = this.#witness?.founding.takeCharter();
    if (charter) return this.#restart(cluster, 'the cluster has lost its majority', run, charter);
    if (!isLed) this.#survive(run, cluster, fellows);
  }

  /** Another cluster that continues instead of this replica's, without being its successor. */
  #findWinner(run: Run, cluster: ClusterName, hasLeader: boolean): Announcement | undefined {
    const { node, caughtUpMs = Infinity, leaderlessSinceMs = Infinity, survivors } = run;
    const { settleMs, giveUpMs } = FORMATION_LIMITS;
    const isCountable = this.#nowMs - caughtUpMs >= (this.#settings.isDurable ? settleMs : 0);
    const superseded = this.#witness?.superseded ?? [];
    if (hasLeader) run.retreat.onLeader();
    this.#splits.check({ node, cluster, hasLeader, isCountable, superseded }, this.#nowMs);
    const { winner } = this.#splits;
    // A survivor may not restart its cluster beside another, and would otherwise wait for good.
    const isStranded = survivors?.isLossProven && this.#nowMs - leaderlessSinceMs >= giveUpMs;
    if (winner !== undefined || !isStranded || !run.hasBeenReady) return winner;
    if (this.#witness?.mayTakeOver === true || this.#successorOf(cluster)) return undefined;
    return this.#table.announcements.find(({ leader }) => leader !== undefined);
  }

  #yield(run: Run, winner: Announcement): void {
    if (!run.retreat.isSuspended) this.#splits.retireTokens(run.node);
    const problem = run.retreat.yieldTo(winner, this.#nowMs);
    if (problem === undefined) this.#join(winner, this.#environment.newNodeId());
    else this.#problem = problem;
  }

  #resume(run: Run): void {
    run.retreat.resume();
    run.leaderlessSinceMs = undefined;
    this.#problem = 'waiting for a leader';
  }

  #successorOf({ id }: ClusterName): Announcement | undefined {
    return this.#table.announcements
      .filter((it) => it.leader && !this.#splits.prevailsOver(it))
      .find((it) => it.cluster?.replaces.includes(id) || this.#witness?.isSuccessor(it));
  }

  #follow(run: Run, cluster: ClusterName, successor: Announcement): void {
    const isAhead = historyLengthOf(run.node, cluster) > (successor.cluster?.inherited ?? 0);
    if (run.hasBeenReady && isAhead && !run.retreat.saveBeforeJoining(this.#nowMs)) return;
    this.#join(successor, this.#environment.newNodeId());
  }

  #survive(run: Run, cluster: ClusterName, fellows: readonly Announcement[]): void {
    run.survivors ??= new Survivors(this.#settings, this.#table, this.#nowMs);
    run.survivors.update(run.node.status, fellows, this.#nowMs);
    if (run.survivors.expectsRestart) run.node.endPatientHolds?.();
    const situation: Leaderless = {
      settings: this.#settings,
      witness: this.#witness,
      survivors: run.survivors,
      own: this.#announce(),
      hasCaughtUp: run.caughtUpMs !== undefined,
      hasProbedAll: this.#table.isComplete,
      leaderlessMs: this.#nowMs - run.leaderlessSinceMs!,
      nowMs: this.#nowMs,
    };
    const { reason, obstacle } = considerRestart(situation);
    run.restartObstacle = obstacle;
    run.isRestartNear = isRestartNear(situation);
    if (reason !== undefined) this.#restart(cluster, reason, run);
    else if (!run.hasBeenReady && shouldGiveUp(situation)) this.#giveUp();
  }

  #establish(run: Run): void {
    if (run.isEstablishing || this.#witness?.isEstablished !== true) return;
    run.isEstablishing = true;
    this.#environment.establish!(() => (run.isProvisional = false));
  }

  #followAddresses(
    run: Run,
    { members, moved }: NodeStatus,
    fellows: readonly Announcement[],
  ): void {
    const all = members === undefined ? [] : [...members.members, ...members.leaving];
    const changed = run.overrides.update(all, fellows.map(consensusAddress), moved);
    if (changed !== undefined) run.node.setAddresses(changed);
  }

  #lead(run: Run, { leadership, members }: NodeStatus): void {
    const { role, term, isServing } = leadership;
    if (role !== 'leader' || !isServing) return void (run.manager = undefined);
    if (run.manager?.term !== term) {
      const manager = new MemberManager(run.node, this.#table, this.#settings, run.uptimes);
      run.manager = { term, members: manager };
    }
    const needs = { votersAwaited: run.votersMin, neighbours: this.#neighbours };
    run.manager.members.tick(this.#announce(), needs, this.#nowMs);
    const { watchMs, searchMs } = FORMATION_LIMITS;
    const known = new Set(members?.members.map((it) => addressText(discoveryAddress(it))));
    this.#table.lookUp(watchMs);
    for (const { address, isListed, announcement } of this.#table.sightings) {
      const isOfInterest = isListed || announcement !== undefined;
      // The end of another cluster is urgent, because the tokens must then be raised.
      const intervalMs = announcement?.leader === undefined ? watchMs : searchMs;
      if (isOfInterest && !known.has(addressText(address))) this.#table.probe(address, intervalMs);
    }
  }

  /** A replica asks to be added, moved or released by announcing itself to the leader. */
  #contactLeader(run: Run, status: NodeStatus, fellows: readonly Announcement[]): void {
    const leader = leaderOf(status);
    const isLeaving = this.#leavingSinceMs !== undefined;
    if (leader !== undefined && !isLeaving && isRegistered(status, this.#settings.address)) return;
    const { leaderProbeMs, searchMs, searchMsMax } = FORMATION_LIMITS;
    const isCrowded = isLarge(status) || this.#table.isCrowded;
    const leaderId = leader?.id ?? fellows.find((it) => it.leader?.id === it.id)?.id;
    const target = fellows.find(({ id }) => id === leaderId) ?? leader;
    if (target !== undefined) this.#table.probe(target, isCrowded ? searchMsMax : leaderProbeMs);
    const isReached = target !== undefined && this.#table.at(target)?.outcome === 'answered';
    if (isReached || leaderId === this.#id) return;

    const leaderlessMs = this.#nowMs - (run.leaderlessSinceMs ?? -Infinity);
    if (run.hasBeenReady === true && leaderlessMs < searchDelayMsOf(status)) return;
    const { members = [], leaving = [] } = status.members ?? {};
    const voting = leaving.filter(({ id }) => allVoters(status.raft.membership).includes(id));
    for (const member of [...members, ...voting]) this.#table.mention(discoveryAddress(member));
    if (isCrowded && !run.isRestartNear)
      this.#table.searchInTurn(searchMs, linkedAddresses(status));
    else this.#table.search(searchMs);
  }

  /** @param isLed whether another replica of this cluster has a leader */
  #checkReady(run: Run, status: NodeStatus, isLed: boolean): void {
    const { address, isDurable } = this.#settings;
    if (run.leaderlessSinceMs !== undefined && status.members !== undefined) {
      if (this.#nowMs - run.leaderlessSinceMs < FORMATION_LIMITS.leaderlessMs) return;
      if (isLed) return this.#wait(unreachedText(address));
      const denier = this.#table.sightings.find((it) => it.isListed && it.outcome === 'denied');
      const cause = denier === undefined ? '' : `${deniedText(denier)}. Meanwhile `;
      const isOverdue = this.#witness?.founding.isAbandoned === true;
      const obstacle = (isOverdue ? run.restartObstacle : undefined) ?? this.#witness?.obstacle;
      const text = cause + lostMajorityText(status, isDurable, obstacle);
      if (run.hasBeenReady !== true || run.hasReportedLoss === true) return this.#wait(text);
      [run.hasReportedLoss, this.#problem, this.#reportedMs] = [true, text, this.#nowMs];
      return this.#environment.onError(new ClusterError('NO_MAJORITY', text));
    }
    run.hasReportedLoss = false;
    // An only voter has no peer to tell it that a recovery has replaced its cluster.
    const isAlone = !run.hasBeenReady && status.raft.membership.voters.join() === `${this.#id}`;
    if (run.isProvisional || (isAlone && this.#witness?.mayBeReplaced))
      return this.#wait(this.#witness?.obstacle ?? 'waiting for the witness');
    // It has not had to search either, and its cluster may have yielded to another.
    const isEarly = this.#nowMs - (run.caughtUpMs ?? Infinity) < FORMATION_LIMITS.searchMs;
    if (isAlone && isEarly && this.#table.isUnexplored) return;
    const isMember = isRegistered(status, address) && status.leadership.isServing;
    // A replica that serves already stays ready through a failover or its own promotion.
    if (this.#problem === undefined && status.isMember) return;
    const { voters } = status.raft.membership;
    const isPlaced = isMember && hasItsRole(status) && voters.length >= run.votersMin;
    // The only voter may be stopped as soon as its successor is ready, and have little time.
    const isSuccessor = voters.length === 1 && voters[0] !== this.#id;
    const mayVote = this.#nowMs - (run.caughtUpMs ?? Infinity) >= run.node.promotionMs;
    if (run.ready.isMet(isPlaced, status) && (mayVote || !isSuccessor)) {
      [this.#problem, run.hasBeenReady, run.votersMin] = [undefined, true, 1];
    } else if (isMember) this.#wait(unplacedText(status, run.votersMin));
    else if (status.leadership.leaderId === NO_NODE) this.#wait(unreachedText(address));
    else this.#wait('catching up with the leader');
  }

  /** A replica that knows the leader probes no other member, so it has to ask its listed address. */
  #checkForTwin(fellows: readonly Announcement[]): void {
    const twin = fellows.find(({ id }) => id === this.#id);
    if (twin) return this.#environment.onError(new ClusterError('DATA_DIR_FAILED', twinText(twin)));
    const own = addressText(this.#settings.address);
    const listed = fellows
      .filter((it) => it.leader?.id === it.id)
      .flatMap(({ peers }) => peers)
      .find((it) => it.id === this.#id && addressText(it) !== own);
    if (listed) this.#table.probe(listed, FORMATION_LIMITS.searchMs);
  }

  #checkLeft(run: Run, status: NodeStatus, fellows: readonly Announcement[]): void {
    // The status that `leave` saw may have been older than the last peer's departure.
    if (areOthersDismissed(status)) this.#planLinger(this.#leavingSinceMs);
    const { leaveMsMax, leaderlessMs } = FORMATION_LIMITS;
    const leader = [this.#announce(this.#id), ...fellows].find((it) => it.leader?.id === it.id);
    const isUnknown = leader?.peers.every(({ id }) => id !== this.#id) === true;
    const isMovingVotes = run.node.isMovingVotes?.();
    const isBehind = (status.members?.version ?? 0) < (leader?.membersVersion ?? 0);
    const isFree = isReleased(status) && isMovingVotes !== true;
    const mayKeepVote = isMovingVotes === undefined || !(isMovingVotes || isBehind);
    const isClosing = leader?.isClosing === true && this.#nowMs >= (this.#lingersUntilMs ?? 0);
    const isLeaderless = this.#nowMs - (run.leaderlessSinceMs ?? Infinity) >= leaderlessMs;
    // The others have stopped with their votes.
    const isLast = this.#settings.isDurable && status.isMember && !reachesMajority(status);
    const isLate = this.#nowMs - this.#leavingSinceMs! >= leaveMsMax;
    if (isLate) this.#environment.onEvent('stopping before another replica took over', 'warn');
    this.#hasLeft =
      run.released.isMet(isFree, status) ||
      (isClosing && mayKeepVote && this.#witness?.close() !== false) ||
      run.isProvisional ||
      (isUnknown && !status.isMember) ||
      isLeaderless ||
      isLast ||
      isLate;
  }

  #giveUp(): void {
    this.#environment.onEvent('the cluster lost its leader while this replica was joining', 'warn');
    this.#id = this.#environment.newNodeId();
    this.#cluster = undefined;
    this.#run = undefined;
    this.#witness?.detach();
    this.#environment.stopNode();
  }

  /** The survivor with the most recent state bootstraps a new cluster from it. */
  #restart(
    cluster: ClusterName,
    reason: string,
    { node, leaderlessSinceMs }: Run,
    charter?: Charter,
  ): void {
    const message = restartText(
      reason,
      this.#nowMs - leaderlessSinceMs!,
      node.status.raft.appliedIndex,
    );
    this.#environment.onError(new ClusterError('CLUSTER_RESTARTED', message));
    const unused = this.#witness?.founding.withdraw() ?? [];
    const replaces = [cluster.id, ...unused, ...cluster.replaces].slice(
      0,
      FORMATION_LIMITS.replacedMax,
    );
    this.#bootstrap(
      this.#environment.newNodeId(),
      replaces,
      charter,
      historyLengthOf(node, cluster),
    );
  }
}
