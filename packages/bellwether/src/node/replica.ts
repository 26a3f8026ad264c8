import type { AddressInfo } from 'node:net';
import { type DatedCertificate, daysLeft, LoopDelay } from '@bellwether/basics';
import type { Failover, Leadership, NodeStatus } from '@bellwether/cluster';
import {
  type CommittedBatch,
  type Consensus,
  LeadershipTimes,
  membersInEntry,
  type MembersOutcome,
  type Outage,
  type Service,
  type TransferOutcome,
} from '@bellwether/cluster/internal';
import {
  type LogIndex,
  NO_NODE,
  type NodeId,
  type ReadBasis,
  type RequestId,
} from '@bellwether/raft';
import type { Logger } from '../common/log/logger.ts';
import type { Server } from '../remote/ask-word.ts';
import type { GroupReport } from '../remote/reports/group-report.ts';
import type {
  AdminAddress,
  BackupStatus,
  FullView,
  NodeView,
  ServerMode,
  RelayedReport,
} from '../remote/reports/node-view.ts';
import { isOfCatalogue, withCatalogue } from './groups/catalogue-format.ts';
import { ReplicatedCatalogue } from './groups/replicated-catalogue.ts';
import { NODE_LIMITS } from './limits.ts';
import { LeaderlessWatch } from './log/leaderless-watch.ts';
import { logElection } from './log/zookeeper-lines.ts';
import { type HandOver, HandOvers } from './members/hand-over.ts';
import { KnownMembers } from './members/known-members.ts';
import { memberConfigOf } from './members/member-note.ts';
import { portMismatch } from './members/port-mismatch.ts';
import { additionAdvice, unaddedPeers } from './members/unadded-nodes.ts';
import { ignoredEdits } from './members/unlisted-members.ts';
import type { NodeConfig } from './node-config.ts';
import { ownAddress } from './own-address.ts';
import { PeerMessages } from './peer-messages.ts';
import type { ProtocolService } from './protocol-service.ts';
import { ReplicaTimer } from './replica-timer.ts';
import { type GroupFigures, modeOf, nodeIdsOf, type NodeReport } from './reports/node-report.ts';
import { viewOf } from './reports/node-view.ts';
import { NO_BUDGETS } from './resources/budgets.ts';
import { GroupAccount } from './resources/group-account.ts';
import { NodeResources } from './resources/node-resources.ts';
import { QuotaExchange } from './resources/quota-exchange.ts';
import type { System } from './system.ts';
import { Waits } from './waits.ts';

export interface ReplicaOptions extends System {
  /** Start it with the replica as its service. */
  readonly consensus: Consensus;
  readonly settings: NodeConfig;
  readonly log: Logger;
  readonly node?: NodeFacts;
  /** Shared by all groups of the node. Default: no limits. */
  readonly resources?: NodeResources | undefined;
  /** The node cannot continue. */
  readonly onFatal: (error: Error) => void;
}

/** The node-wide state that a replica includes in its reports. */
export interface NodeFacts {
  readonly certificates?: (() => readonly DatedCertificate[]) | undefined;
  readonly keyFault?: () => string | undefined;
  readonly adminAddress?: (() => Omit<AdminAddress, 'path'> | undefined) | undefined;
  readonly groups?: () => readonly GroupFigures[];
  readonly groupReports?: () => readonly GroupReport[];
  readonly peerGroups?: () => Promise<readonly RelayedReport[]>;
  readonly backups?: () => BackupStatus | undefined;
}

/**
 * One group on this node. It receives the events of the group's consensus, keeps the state that
 * every protocol needs, and passes the events on to the protocol's service.
 */
export class Replica<S extends ProtocolService = ProtocolService> implements Service {
  readonly options: ReplicaOptions;
  readonly service: S;
  readonly members: KnownMembers;
  readonly messages: PeerMessages;
  /** Checked after every event of the consensus, and on every tick. */
  readonly waits: Waits;
  /** Only the default group's catalogue has entries. */
  readonly catalogue: ReplicatedCatalogue;
  readonly loopDelay = new LoopDelay(NODE_LIMITS.loopDelayMs);
  readonly resources: NodeResources;
  readonly account: GroupAccount;
  /** Only the default group has one. */
  readonly #quotas: QuotaExchange | undefined;
  readonly #handOvers: HandOvers;
  readonly #leaderless: LeaderlessWatch;
  readonly #reads = new Map<RequestId, (index: LogIndex) => void>();
  readonly #leadershipListeners: (() => void)[] = [];
  readonly #timer: ReplicaTimer;
  readonly #times: LeadershipTimes;
  #leadership: Leadership = { role: 'follower', term: 0, leaderId: NO_NODE, isServing: false };
  #leaderUnknownSinceMs: number | undefined;
  #clientAddress: Server | undefined;
  #outage: Outage | undefined;
  /**
   * Whether the replica has applied what was committed when it found a leader. Undefined until then,
   * and again after it has been isolated. A failover does not reset it.
   */
  #hasCaughtUp: (() => boolean) | undefined;
  #isRestoring = false;
  #isStarted = false;
  #portMismatch: string | undefined;
  #unaddedPeers: string | undefined;
  /** The version of the member list that those two describe. */
  #checkedVersion: number | undefined;
  #hasCheckedEdits = false;

  /** @param createService must not use the replica's `service` before it returns */
  constructor(options: ReplicaOptions, createService: (replica: Replica) => S) {
    const { consensus, settings, log, nowMs } = options;
    this.options = options;
    this.members = new KnownMembers(() => this.status?.members, settings.members);
    this.messages = new PeerMessages();
    this.waits = new Waits(nowMs, () => this.wake());
    this.catalogue = new ReplicatedCatalogue(consensus, (error) => this.onFatal(error));
    this.resources = options.resources ?? new NodeResources(NO_BUDGETS, log, nowMs);
    this.account = new GroupAccount(this.resources, settings.groupName);
    if (options.resources !== undefined && settings.groupName === undefined) {
      this.#quotas = new QuotaExchange(this.resources, consensus, this.messages);
    }
    this.#handOvers = new HandOvers(consensus);
    this.#leaderless = new LeaderlessWatch(log, nowMs, () => this.status);
    this.#times = new LeadershipTimes(options);
    this.#leaderUnknownSinceMs = nowMs();
    this.service = createService(this);
    this.#timer = new ReplicaTimer(options.every, {
      tick: () => this.#tick(),
      restMs: () => this.#restMs,
    });
  }

  get settings(): NodeConfig {
    return this.options.settings;
  }

  /** Undefined until `onConsensusStarted` or `listen` is called. */
  get status(): NodeStatus | undefined {
    return this.#isStarted ? this.options.consensus.status : undefined;
  }

  /** Current, whereas `status.leadership` may lag. */
  get leadership(): Leadership {
    return this.#leadership;
  }

  /** Undefined while the replica serves no clients. */
  get mode(): ServerMode | undefined {
    const { status } = this;
    if (this.service.isReadOnly === true) return 'read-only';
    if (status === undefined || this.isCatchingUp) return undefined;
    return modeOf(status, this.members.newest?.members ?? []);
  }

  /** It follows a leader, but lacks writes from the time when it was away. */
  get isCatchingUp(): boolean {
    const { isServing, role } = this.#leadership;
    return isServing && role !== 'leader' && (this.isRestoring || this.#hasCaughtUp?.() !== true);
  }

  /** The state is being replaced by a snapshot, or is lost. */
  get isRestoring(): boolean {
    return this.#isRestoring || this.#outage === 'rebuild';
  }

  /** No leader has been known for longer than a failover takes, or this node cannot follow one. */
  get isIsolated(): boolean {
    if (this.#outage !== undefined || this.status?.consensusSilentMs !== undefined) return true;
    return (this.#elapsedMs(this.#leaderUnknownSinceMs) ?? 0) >= NODE_LIMITS.isolatedAfterMs;
  }

  /** The address at which this node reaches its own client port; undefined until it is open. */
  get clientAddress(): Server | undefined {
    return this.#clientAddress;
  }

  /** Makes `status` available. */
  onConsensusStarted(): void {
    this.#isStarted = true;
  }

  /** Opens the client port. The consensus must have started. @throws the system's error */
  async listen(): Promise<AddressInfo> {
    this.onConsensusStarted();
    const address = await this.service.listen();
    const askPrivately: Server['askPrivately'] = async (word) =>
      JSON.stringify(word === 'view' ? this.fullView() : await this.peerReports());
    this.#clientAddress = Object.assign(ownAddress(address, this.settings), { askPrivately });
    return address;
  }

  /** Answers the requests in flight, then disconnects all clients. */
  async close(): Promise<void> {
    await this.service.close();
    this.#timer.stop();
    this.waits.close();
    this.account.close();
  }

  /** Disconnects all clients at once, because the consensus is gone. */
  abandon(): void {
    this.#timer.stop();
    this.waits.close();
    this.service.abandon();
    this.account.close();
  }

  /** Resumes the ticks. Call it before handling input that does not come from the consensus. */
  wake(): void {
    this.#timer.wake();
  }

  /** Calls `listener` after every change of role, term, leader or `isServing`. */
  onLeadershipChange(listener: () => void): void {
    this.#leadershipListeners.push(listener);
  }

  /** If this node is the leader, transfers leadership to `target`, or to the best follower. */
  handOver(target?: NodeId): Promise<HandOver> {
    return this.#handOvers.begin(target);
  }

  /** Returns a predicate: whether every entry committed before this call has been applied here. */
  readBarrier(basis?: ReadBasis): () => boolean {
    let index = Infinity;
    this.#reads.set(this.options.consensus.readIndex(basis), (answer) => (index = answer));
    return () => this.service.appliedIndex >= index;
  }

  /**
   * Applies the batch's current entry if it is the node's own: a membership, a no-op or a change
   * of the catalogue.
   *
   * @returns false for a command of the protocol
   */
  applyNodeEntry(entry: CommittedBatch): boolean {
    if (entry.kind === 'command') {
      if (!isOfCatalogue(entry.payload)) return false;
      this.catalogue.apply(entry);
    } else if (entry.kind === 'membership') {
      const members = membersInEntry(entry.payload);
      if (members !== undefined) this.members.onDecided(members);
    }
    return true;
  }

  report(): NodeReport<NodeConfig> {
    const { settings, status, service, members } = this;
    const { consensus, node = {}, wallMs } = this.options;
    const admin = node.adminAddress?.();
    const nowMs = wallMs();
    return {
      settings,
      status,
      leadership: this.#leadership,
      mode: this.mode,
      isCatchingUp: this.isCatchingUp,
      failovers: consensus.failovers,
      members: members.configs,
      membersVersion: members.newest?.version ?? 0,
      leaving: status === undefined ? [] : members.stillLeaving(status).map(memberConfigOf),
      appliedIndex: service.appliedIndex,
      load: service.load(),
      resources: this.resources,
      ...this.#times.report(),
      loopDelayMs: this.loopDelay.ms,
      certificates: (node.certificates?.() ?? []).map((one) => {
        return { ...one, days: daysLeft(one, nowMs) };
      }),
      keyFault: node.keyFault?.(),
      groups: node.groups?.() ?? [],
      backups: node.backups?.(),
      admin: admin && { ...admin, path: settings.admin?.commandPath ?? '' },
    };
  }

  view(): NodeView {
    const peer = this.status?.excludedBy;
    const howToAdd = peer === undefined ? undefined : additionAdvice(this.settings, peer);
    return {
      ...viewOf(this.report()),
      clientPorts: {
        plain: this.settings.client.port ?? null,
        tls: this.settings.security?.clients?.listen?.port ?? null,
      },
      ...(this.#portMismatch && { portMismatch: this.#portMismatch }),
      ...(this.#unaddedPeers && { unaddedPeers: this.#unaddedPeers }),
      ...(howToAdd && { howToAdd }),
      ...this.service.viewFields?.(),
    };
  }

  /** The view with the named groups, whose cost grows with their number. */
  fullView(): FullView {
    const groups = this.options.node?.groupReports?.();
    return { ...this.view(), ...(groups && { groups }) };
  }

  /** Asks the peers for their views and groups. */
  async peerReports(): Promise<{ peers: RelayedReport[]; unanswered: number[] }> {
    const reports = (await this.options.node?.peerGroups?.()) ?? [];
    const peers = reports.filter(({ groups }) => groups);
    const unanswered = reports.filter(({ groups }) => !groups).map(({ node }) => node);
    return { peers, unanswered };
  }

  onCommitted(batch: CommittedBatch): void {
    this.wake();
    this.service.onCommitted(batch);
    this.waits.check();
  }

  onLeadership(leadership: Leadership): void {
    this.wake();
    const { role, leaderId, isServing } = leadership;
    const nowMs = this.options.nowMs();
    this.#leadership = leadership;
    if (this.isIsolated) this.#hasCaughtUp = undefined;
    if (isServing)
      this.#hasCaughtUp ??= role === 'leader' ? () => true : this.readBarrier('quorum');
    if (leaderId === NO_NODE && !isServing) this.#leaderUnknownSinceMs ??= nowMs;
    else this.#leaderUnknownSinceMs = undefined;
    this.#times.onLeadership(leadership);
    this.#leaderless.onLeadership(leadership);
    this.service.onLeadership?.(leadership);
    for (const listener of this.#leadershipListeners) listener();
  }

  onFailover(failover: Failover): void {
    const { log, settings } = this.options;
    const nodeIds = nodeIdsOf({ settings, members: this.members.configs });
    logElection(log, failover, nodeIds, settings.nodeId);
  }

  onReadIndex(requestId: RequestId, index: LogIndex): void {
    const onIndex = this.#reads.get(requestId);
    if (onIndex === undefined) return this.service.onReadIndex?.(requestId, index);
    this.#reads.delete(requestId);
    onIndex(index);
    this.waits.check();
  }

  onMessage(from: NodeId, bytes: Uint8Array): void {
    this.wake();
    if (this.messages.dispatch(from, bytes)) this.waits.check();
    else this.service.onMessage?.(from, bytes);
  }

  onMembersOutcome(requestId: RequestId, outcome: MembersOutcome): void {
    this.members.onDecided(outcome.members);
    this.service.onMembersOutcome?.(requestId, outcome);
  }

  onTransferOutcome(requestId: RequestId, outcome: TransferOutcome): void {
    this.#handOvers.onOutcome(requestId, outcome);
  }

  beginSnapshot(): Iterator<Uint8Array> {
    return withCatalogue(this.catalogue.state, this.service.beginSnapshot());
  }

  onOutcomesUnknown(sequence: number): void {
    this.service.onOutcomesUnknown(sequence);
  }

  onOutage(outage: Outage | undefined): void {
    this.wake();
    this.#outage = outage;
    this.service.onOutage?.(outage);
  }

  onRestoreBegin(): void {
    this.wake();
    this.#isRestoring = true;
    this.catalogue.onRestoreBegin();
    this.service.onRestoreBegin();
  }

  onRestoreChunk(chunk: Uint8Array): void {
    if (isOfCatalogue(chunk)) this.catalogue.onRestoreChunk(chunk);
    else this.service.onRestoreChunk(chunk);
  }

  onRestoreEnd(appliedIndex: LogIndex): void {
    this.wake();
    this.service.onRestoreEnd(appliedIndex);
    this.#isRestoring = false;
    this.catalogue.onRestoreEnd();
  }

  onFatal(error: Error): void {
    this.options.onFatal(error);
  }

  #tick(): void {
    this.service.tick?.();
    this.#tickResources();
    this.#leaderless.tick();
    this.#checkSettings();
    this.#checkEdits();
    this.waits.check();
  }

  #checkSettings(): void {
    const { settings, members, status } = this;
    const version = members.newest?.version;
    if (settings.groupName !== undefined || !status || version === this.#checkedVersion) return;
    this.#checkedVersion = version;
    const text = status.moved ? undefined : portMismatch(settings, members.configs);
    if (text !== undefined && text !== this.#portMismatch) this.options.log.event('settings', text);
    this.#portMismatch = text;
    this.#unaddedPeers = unaddedPeers(settings, members.newest);
    if (this.#unaddedPeers !== undefined) this.options.log.event('settings', this.#unaddedPeers);
  }

  /** Waits until the node has caught up or finds no leader, because its own list may be outdated. */
  #checkEdits(): void {
    const { settings, members } = this;
    if (this.#hasCheckedEdits || settings.groupName !== undefined || !this.status) return;
    if (this.mode === undefined && !this.isIsolated) return;
    this.#hasCheckedEdits = true;
    for (const text of ignoredEdits(settings, members.newest))
      this.options.log.event('settings', text);
  }

  /** The default group never rests, because it does the node's work. */
  get #restMs(): number {
    if (this.settings.groupName === undefined || !this.#leadership.isServing) return 0;
    return this.waits.isEmpty && !this.account.usesReserve ? (this.service.restMs ?? 0) : 0;
  }

  #tickResources(): void {
    const { status } = this;
    if (status === undefined) return;
    this.account.tick(status.peers);
    if (this.#quotas === undefined) return;
    this.#quotas.tick(status);
    this.resources.tick();
  }

  #elapsedMs(sinceMs: number | undefined): number | undefined {
    return sinceMs === undefined ? undefined : this.options.nowMs() - sinceMs;
  }
}
