import type { AddressInfo } from 'node:net';
import type { Failover, Leadership, NodeStatus } from '@bellwether/cluster';
import {
  commitAllowanceMs,
  type CommittedBatch,
  type Consensus,
  type MembersOutcome,
  type Outage,
  type Service,
  type TransferOutcome,
} from '@bellwether/cluster/internal';
import { type CloseCause, Coordinator, type Session } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { type LogIndex, NO_NODE, type NodeId, type RequestId } from '@bellwether/raft';
import type { Logger } from '../common/log/logger.ts';
import { serverIdOf } from '../common/server-id.ts';
import { sayElection } from '../node/log/zookeeper-lines.ts';
import { type HandOver, HandOvers } from '../node/members/hand-over.ts';
import { KnownMembers } from '../node/members/known-members.ts';
import { ClientSide } from './client-side.ts';
import { ClientConnections } from './connections/client-connections.ts';
import { ClientListener } from './connections/client-listener.ts';
import type { ClientSocket } from './connections/client-socket.ts';
import { ServerStats } from './connections/server-stats.ts';
import { EntryApplier } from './entry-applier.ts';
import { SERVER_LIMITS } from './limits.ts';
import { Reconfigurations } from './members/reconfigurations.ts';
import { Inspection } from './reports/inspection.ts';
import { Answers } from './requests/answers.ts';
import { OwnEntries } from './requests/own-entries.ts';
import { QuotaWarnings } from './requests/quota-warnings.ts';
import { ReplyOrder } from './requests/reply-order.ts';
import { RequestIntake } from './requests/request-intake.ts';
import { LocalSessions } from './sessions/local-sessions.ts';
import { NodeUpkeep } from './sessions/maintenance.ts';
import { ReadOnlyMode } from './sessions/read-only-mode.ts';
import { SessionHandshake } from './sessions/session-handshake.ts';
import { until } from './until.ts';
import type { ZookeeperServerOptions } from './zookeeper-server-options.ts';

/**
 * The service thread of a node that speaks ZooKeeper's protocol: client connections on one side,
 * the replicated state on the other.
 *
 * While there is no leader, connections stay: reads and pings are answered from this node's state,
 * writes wait for the next leader.
 */
export class ZookeeperServer implements Service {
  readonly coordinator: Coordinator;
  readonly stats = new ServerStats();
  readonly #log: Logger;
  readonly #nowMs: () => number;
  readonly #wallMs: () => number;
  /** The node cannot go on. */
  readonly onFatal: (error: Error) => void;
  readonly #stopTicking: () => void;
  readonly #connections = new ClientConnections();
  readonly #sessions = new LocalSessions();
  readonly #own = new OwnEntries();
  readonly #order: ReplyOrder;
  readonly #intake: RequestIntake;
  readonly #clients: ClientSide;
  readonly #handshake: SessionHandshake;
  readonly #applier: EntryApplier;
  readonly #members: KnownMembers;
  readonly #reconfigurations: Reconfigurations;
  readonly #handOvers: HandOvers;
  readonly #upkeep: NodeUpkeep;
  readonly #listener: ClientListener;
  readonly #readOnly: ReadOnlyMode;
  /** For operators. */
  readonly inspection: Inspection;
  readonly backups: NodeUpkeep['backups'];
  /** Called after every change of leadership. */
  onLeadershipChange: () => void = () => undefined;
  #leadership: Leadership = { role: 'follower', term: 0, leaderId: NO_NODE, isServing: false };
  readonly #consensus: Consensus;
  /** The consensus has reported for the first time. */
  #isStarted = false;

  constructor(options: ZookeeperServerOptions) {
    const { settings, log, nowMs, wallMs } = options;
    this.#consensus = options.consensus;
    this.#log = log;
    this.#nowMs = nowMs;
    this.#wallMs = wallMs;
    this.onFatal = options.onFatal;
    this.#readOnly = new ReadOnlyMode(settings.readOnly === 'served', nowMs);
    this.#members = new KnownMembers(() => this.#status?.members, settings.members);
    this.coordinator = this.#coordinatorWith(new QuotaWarnings(log, nowMs));
    const answers = new Answers(this.coordinator);
    this.#order = new ReplyOrder(this.coordinator, answers, this.stats, options);
    const queues = { order: this.#order, own: this.#own };
    this.#intake = new RequestIntake({ answers, ...queues, stats: this.stats, options });
    this.#reconfigurations = new Reconfigurations({
      options,
      coordinator: this.coordinator,
      members: this.#members,
      onDecided: (request) => this.#order.onReconfigDecided(request),
    });
    this.#handOvers = new HandOvers(options.consensus);
    this.#order.beginReconfig = (request) => this.#reconfigurations.begin(request);
    this.#handshake = new SessionHandshake({
      options,
      intake: this.#intake,
      order: this.#order,
      sessions: this.#sessions,
      coordinator: this.coordinator,
      readOnly: this.#readOnly,
    });
    this.#upkeep = new NodeUpkeep({
      options,
      coordinator: this.coordinator,
      members: this.#members,
      stats: this.stats,
      sessions: this.#sessions,
      status: () => this.#status,
      timeMs: () => this.#status?.timeMs ?? options.wallMs(),
    });
    this.#applier = new EntryApplier({
      upkeep: this.#upkeep.sessions,
      own: this.#own,
      coordinator: this.coordinator,
      order: this.#order,
      handshake: this.#handshake,
      connections: this.#connections,
      stats: this.stats,
      members: this.#members,
      audit: options.audit,
      applyToCatalogue: options.applyToCatalogue,
    });
    this.#listener = new ClientListener({
      options,
      stats: this.stats,
      onConnection: (socket, proved, reads) => this.#clients.onSocket(socket, proved, reads),
    });
    this.backups = this.#upkeep.backups;
    this.inspection = this.#inspectionOf(options);
    this.#clients = this.#clientSide(options);
    this.#stopTicking = options.every(SERVER_LIMITS.sessionTickMs, () => this.#onTick());
  }

  #coordinatorWith(quotaWarnings: QuotaWarnings): Coordinator {
    return new Coordinator(
      {
        onSessionCreated: (session) => this.#upkeep.sessions.onSessionOpened(session),
        onSessionAttached: (session) => this.#onSessionAttached(session),
        onSessionClosed: (session, cause) => this.#onSessionClosed(session, cause),
      },
      (exceeded) => quotaWarnings.onExceeded(exceeded),
    );
  }

  #clientSide(options: ZookeeperServerOptions): ClientSide {
    return new ClientSide({
      ...options,
      coordinator: this.coordinator,
      connections: this.#connections,
      sessions: this.#sessions,
      stats: this.stats,
      order: this.#order,
      intake: this.#intake,
      handshake: this.#handshake,
      upkeep: this.#upkeep.sessions,
      contact: this.#upkeep.contact,
      readOnly: this.#readOnly,
      inspection: this.inspection,
      isMember: () => this.#status?.isMember ?? true,
    });
  }

  #inspectionOf(options: ZookeeperServerOptions): Inspection {
    return new Inspection({
      ...options,
      coordinator: this.coordinator,
      stats: this.stats,
      connections: this.#connections,
      order: this.#order,
      upkeep: this.#upkeep.sessions,
      members: this.#members,
      readOnly: this.#readOnly,
      contact: this.#upkeep.contact,
    });
  }

  /**
   * Accepts clients. The consensus has started.
   *
   * @throws the system's error when the port can't be had, e.g. EADDRINUSE
   */
  listen(): Promise<AddressInfo> {
    this.#isStarted = true;
    return this.#listener.listen();
  }

  /** Where clients are accepted by TLS alone; undefined: nowhere. */
  get secureAddress(): AddressInfo | undefined {
    return this.#listener.secureAddress;
  }

  /** A client that did not come through the port: in the simulator there is none. `proved`: who it is. */
  accept(socket: ClientSocket, proved?: readonly Identity[]): void {
    this.#listener.accept(socket, proved);
  }

  /** Clients that are connected, with a session or not. */
  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Has another node lead, if this one does: `wanted`, or the best of the others. */
  handOver(wanted?: NodeId): Promise<HandOver> {
    return this.#handOvers.begin(wanted);
  }

  /** Sends so many of a hundred clients to other servers; returns how many that is. */
  shed(percentage: number): number {
    return this.#upkeep.shedding.shed(percentage);
  }

  /**
   * Closes the port and all connections; their sessions stay, and the clients go elsewhere. What is
   * in flight is answered first, as far as that does not take long.
   */
  async close(): Promise<void> {
    const closed = this.#listener.close();
    this.#connections.holdAll();
    const vitals = this.inspection.status?.vitals;
    const drainMs = SERVER_LIMITS.drainMsMax + (vitals ? commitAllowanceMs(vitals) : 0);
    await until(() => this.#order.outstanding === 0, drainMs);
    this.#stopTicking();
    this.#connections.endAll();
    await until(() => this.#connections.size === 0, SERVER_LIMITS.drainMsMax);
    this.#connections.destroyAll();
    await closed;
  }

  /** Lets all clients go at once, and takes no others: there is no consensus any more. */
  abandon(): void {
    this.#stopTicking();
    void this.#listener.close();
    this.#connections.destroyAll();
  }

  // What the consensus thread tells.

  onCommitted(batch: CommittedBatch): void {
    const parts = { stats: this.stats, order: this.#order, own: this.#own };
    this.stats.beginTurn(this.#nowMs());
    this.stats.rounds.begin(parts);
    while (batch.next()) this.#applier.apply(batch);
    this.#order.afterBatch();
    this.#clients.endTurn();
    this.stats.rounds.end(parts, batch, this.#wallMs());
    this.#connections.checkProposals(this.#consensus.pendingBytes);
  }

  onLeadership(leadership: Leadership): void {
    if (leadership.leaderId !== this.#leadership.leaderId) this.#clients.onLeader();
    this.#leadership = leadership;
    this.#upkeep.onLeadership(leadership);
    this.#readOnly.onLeadership(leadership);
    this.inspection.onLeadership(leadership);
    this.onLeadershipChange();
  }

  onFailover(failover: Failover): void {
    sayElection(this.#log, failover, this.inspection.nodeIds, this.#consensus.nodeId);
  }

  /** As this node sees it now. */
  get leadership(): Leadership {
    return this.#leadership;
  }

  onReadIndex(requestId: RequestId, index: LogIndex): void {
    this.stats.beginTurn(this.#nowMs());
    this.#order.onReadIndex(requestId, index);
    this.backups.onReadIndex(requestId, index);
    this.#clients.endTurn();
  }

  onMessage(from: NodeId, bytes: Uint8Array): void {
    this.#upkeep.onMessage(from, bytes);
  }

  onMembersOutcome(requestId: RequestId, outcome: MembersOutcome): void {
    this.stats.beginTurn(this.#nowMs());
    this.#reconfigurations.onOutcome(requestId, outcome);
    this.#clients.endTurn();
  }

  onTransferOutcome(requestId: RequestId, outcome: TransferOutcome): void {
    this.#handOvers.onOutcome(requestId, outcome);
  }

  beginSnapshot(): Iterator<Uint8Array> {
    return this.coordinator.snapshot(undefined, 'lent');
  }

  /** The clients that wait were disconnected by the restore, and find out for themselves. */
  onOutcomesUnknown(): void {}

  /** Clients go elsewhere: what they would read here is wrong, or only gets older. */
  onOutage(outage: Outage | undefined): void {
    this.#readOnly.onOutage(outage);
    if (outage !== undefined) this.#connections.destroyAll();
  }

  /** Clients go elsewhere: nothing can be read here, and replies may be lost with the entries. */
  onRestoreBegin(): void {
    this.#readOnly.onRestore('begun');
    this.#clients.onRestore();
    this.#upkeep.onRestore();
    this.coordinator.restoreBegin();
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.coordinator.restoreChunk(chunk);
  }

  onRestoreEnd(appliedIndex: LogIndex): void {
    this.coordinator.restoreEnd(appliedIndex);
    this.#readOnly.onRestore('ended');
  }

  get #status(): NodeStatus | undefined {
    return this.#isStarted ? this.#consensus.status : undefined;
  }

  #onSessionAttached(session: Session): void {
    this.#upkeep.sessions.onSessionOpened(session);
    this.stats.sessionsReturned++;
    if (session.owner === this.#consensus.nodeId) this.stats.sessionsRevalidated++;
    const connection = this.#sessions.get(session.id);
    if (connection === undefined) return;
    const fields = { sessionId: session.id, owner: serverIdOf(session.owner) };
    this.#log.event('sessionMoved', 'session moved', fields);
    connection.end();
  }

  #onSessionClosed(session: Session, cause: CloseCause): void {
    this.stats.sessionsClosed++;
    if (cause === 'expired') this.stats.sessionsExpired++;
    this.#upkeep.sessions.onSessionClosed(session);
    const connection = this.#sessions.get(session.id);
    if (connection !== undefined && connection !== this.#applier.applying) connection.end();
  }

  #onTick(): void {
    this.#clients.tick();
    this.#upkeep.tick(this.#clients.dependants);
    // In case that the batch that brought it down was counted only after it was applied.
    this.#connections.checkProposals(this.#consensus.pendingBytes);
  }
}
