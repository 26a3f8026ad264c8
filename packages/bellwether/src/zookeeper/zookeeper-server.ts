import type { AddressInfo } from 'node:net';
import { realTime, sleep } from '@bellwether/basics';
import type { Leadership } from '@bellwether/cluster';
import {
  commitAllowanceMs,
  type CommittedBatch,
  type MembersOutcome,
  type Outage,
} from '@bellwether/cluster/internal';
import { type CloseCause, Coordinator, lastZxid, type Session } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { type LogIndex, NO_NODE, type NodeId, type RequestId } from '@bellwether/raft';
import { serverIdOf } from '../common/server-id.ts';
import { NODE_LIMITS } from '../node/limits.ts';
import type { AdminAccess, ClientLoad, ProtocolService } from '../node/protocol-service.ts';
import { Replica } from '../node/replica.ts';
import type { NodeView } from '../remote/reports/node-view.ts';
import { adminAccess } from './admin/admin-access.ts';
import type { Backups } from './backups/backups.ts';
import { ClientSide } from './client-side.ts';
import { ClientConnections } from './connections/client-connections.ts';
import { ClientListener } from './connections/client-listener.ts';
import type { ClientSocket } from './connections/client-socket.ts';
import { ServerStats } from './connections/server-stats.ts';
import { EntryApplier } from './entry-applier.ts';
import { SERVER_LIMITS } from './limits.ts';
import { ClusterLoad } from './load/cluster-load.ts';
import { Maintenance } from './maintenance.ts';
import { Reconfigurations } from './members/reconfigurations.ts';
import { LockReleases } from './recipes/lock-releases.ts';
import { Inspection } from './reports/inspection.ts';
import { SessionClients } from './reports/session-clients.ts';
import { unimportedData } from './reports/unimported-data.ts';
import { Admission } from './requests/admission.ts';
import { Answers } from './requests/answers.ts';
import { OwnEntries } from './requests/own-entries.ts';
import { QuotaWarnings } from './requests/quota-warnings.ts';
import { ReplyOrder } from './requests/reply-order.ts';
import { RequestIntake } from './requests/request-intake.ts';
import { LocalSessions } from './sessions/local-sessions.ts';
import { ReadOnlyMode } from './sessions/read-only-mode.ts';
import { SessionHandshake } from './sessions/session-handshake.ts';
import type { ZookeeperServerOptions } from './zookeeper-server-options.ts';
import type { LocalTree } from '../objects/context.ts';

/** A replica that serves ZooKeeper's protocol without the rest of a node, for tests. */
export function zookeeperReplica(options: ZookeeperServerOptions): Replica<ZookeeperServer> {
  return new Replica(options, (replica) => new ZookeeperServer(options, replica));
}

/**
 * The ZooKeeper service of one group: its client connections and its replicated tree.
 *
 * While there is no leader, connections stay open. Reads and pings are answered from the local
 * state, and writes wait for the next leader.
 */
export class ZookeeperServer implements ProtocolService {
  readonly options: ZookeeperServerOptions;
  readonly replica: Replica;
  readonly coordinator: Coordinator;
  readonly stats = new ServerStats();
  readonly inspection: Inspection;
  readonly sessionClients: SessionClients;
  readonly clusterLoad: ClusterLoad;
  readonly lockReleases: LockReleases;
  readonly backups: Backups;
  readonly access: AdminAccess;
  readonly #connections = new ClientConnections();
  readonly #sessions = new LocalSessions();
  readonly #own = new OwnEntries();
  readonly #admission: Admission;
  readonly #order: ReplyOrder;
  readonly #clients: ClientSide;
  readonly #applier: EntryApplier;
  readonly #reconfigurations: Reconfigurations;
  readonly #maintenance: Maintenance;
  readonly #listener: ClientListener;
  readonly #readOnly: ReadOnlyMode;
  #leaderId: NodeId = NO_NODE;

  constructor(options: ZookeeperServerOptions, replica: Replica) {
    const { settings, log, nowMs, audit } = options;
    const { stats } = this;
    const [connections, sessions, own] = [this.#connections, this.#sessions, this.#own];
    const coordinator = this.#coordinatorWith(new QuotaWarnings(log, nowMs));
    const readOnly = new ReadOnlyMode(settings.readOnly === 'served', replica);
    const admission = new Admission(coordinator, replica);
    const answers = new Answers(coordinator, admission);
    const order = new ReplyOrder(coordinator, answers, stats, options);
    const parts = { options, replica, coordinator, stats, connections, sessions, own, order };
    const intake = new RequestIntake({ ...parts, answers, admission });
    const handshake = new SessionHandshake({ ...parts, intake, readOnly, admission });
    const maintenance = new Maintenance(parts);
    const { sessions: sessionManager, contact } = maintenance;
    const inspection = new Inspection({ ...parts, sessionManager });
    this.options = options;
    this.replica = replica;
    this.coordinator = coordinator;
    this.inspection = inspection;
    this.sessionClients = new SessionClients(inspection);
    this.clusterLoad = new ClusterLoad(inspection);
    this.lockReleases = new LockReleases(coordinator);
    this.backups = maintenance.backups;
    this.access = adminAccess(inspection, maintenance.backups, audit);
    this.#admission = admission;
    this.#order = order;
    this.#readOnly = readOnly;
    this.#maintenance = maintenance;
    this.#reconfigurations = new Reconfigurations({
      ...parts,
      members: replica.members,
      onDecided: (request) => order.onReconfigDecided(request),
    });
    order.beginReconfig = (request) => this.#reconfigurations.begin(request);
    this.#applier = new EntryApplier({ ...parts, sessionManager, handshake, audit, admission });
    this.#clients = new ClientSide({
      ...options,
      ...parts,
      intake,
      handshake,
      sessionManager,
      contact,
      readOnly,
      inspection,
    });
    this.#listener = new ClientListener({
      ...parts,
      resources: replica.resources,
      onConnection: (...client) => {
        replica.wake();
        this.#clients.onSocket(...client);
      },
    });
  }

  listen(): Promise<AddressInfo> {
    return this.#listener.listen();
  }

  /** The TLS-only client port, if there is one. */
  get secureAddress(): AddressInfo | undefined {
    return this.#listener.secureAddress;
  }

  /** Accepts a client that did not come through a port. @param proved its known identities */
  accept(socket: ClientSocket, proved?: readonly Identity[]): void {
    this.#listener.accept(socket, proved);
  }

  /** Undefined unless the session is connected here. */
  treeFor(sessionId: number): LocalTree | undefined {
    const connection = this.#sessions.get(sessionId);
    if (connection?.isOpen !== true) return undefined;
    const { identities } = connection;
    return {
      getData: (path) => this.coordinator.getData(path, identities, undefined),
      observe: (observer) => this.coordinator.observe(observer),
    };
  }

  /** Moves this percentage of the clients to other servers, and returns their number. */
  shed(percentage: number, withinMs?: number): number {
    return this.#maintenance.shedding.shed(percentage, withinMs);
  }

  /** The sessions stay open, and their clients reconnect to other servers. */
  async close(): Promise<void> {
    const closed = this.#listener.close();
    this.clusterLoad.close();
    this.#connections.holdAll();
    const vitals = this.replica.status?.vitals;
    const drainMs = SERVER_LIMITS.drainMsMax + (vitals ? commitAllowanceMs(vitals) : 0);
    await drain(() => this.#order.outstanding, drainMs);
    this.#connections.endAll();
    await drain(() => this.#connections.size, SERVER_LIMITS.drainMsMax);
    this.#connections.destroyAll();
    await closed;
  }

  abandon(): void {
    void this.#listener.close();
    this.clusterLoad.close();
    this.#connections.destroyAll();
  }

  get appliedIndex(): LogIndex {
    return this.coordinator.lastAppliedIndex;
  }

  get isOutOfTouch(): boolean {
    return this.#maintenance.contact.lostForMs(0) >= NODE_LIMITS.isolatedAfterMs;
  }

  get isReadOnly(): boolean {
    return this.#readOnly.isActive;
  }

  load(): ClientLoad {
    return {
      connections: this.#connections.size,
      outstandingRequests: this.#order.outstanding,
      sessions: this.coordinator.sessions.size,
      commits: this.stats.commits,
      batchEntries: this.stats.rounds.entries,
    };
  }

  viewFields(): Pick<NodeView, 'zxid' | 'unimportedData'> {
    const zxid = lastZxid(this.coordinator);
    const directory = unimportedData(this.options.settings, zxid);
    return { zxid, ...(directory !== undefined && { unimportedData: directory }) };
  }

  get restMs(): number {
    return this.#clients.dependants > 0 ? 0 : this.#maintenance.restMs;
  }

  tick(): void {
    this.#admission.measure();
    this.#clients.tick();
    this.#maintenance.tick(this.#clients.dependants);
    // The pending bytes may have been reduced only after the last batch was applied.
    this.#connections.checkProposals(this.options.consensus.pendingBytes);
  }

  onCommitted(batch: CommittedBatch): void {
    const { nowMs, wallMs, consensus } = this.options;
    const parts = { stats: this.stats, order: this.#order, own: this.#own };
    this.stats.beginTurn(nowMs());
    this.stats.rounds.begin(parts);
    while (batch.next()) this.#applier.apply(batch);
    this.#admission.measure();
    this.#order.afterBatch();
    this.#clients.endTurn();
    this.stats.rounds.end(parts, batch, wallMs());
    this.#connections.checkProposals(consensus.pendingBytes);
  }

  onLeadership(leadership: Leadership): void {
    const { settings, audit } = this.options;
    if (leadership.leaderId !== this.#leaderId) this.#clients.onLeader();
    this.#leaderId = leadership.leaderId;
    this.#maintenance.onLeadership(leadership);
    if (!leadership.isServing) return;
    this.#readOnly.onServing();
    if (settings.groupName !== undefined) audit?.onServing();
  }

  onReadIndex(requestId: RequestId, index: LogIndex): void {
    this.stats.beginTurn(this.options.nowMs());
    this.#order.onReadIndex(requestId, index);
    this.#clients.endTurn();
  }

  onMessage(_from: NodeId, bytes: Uint8Array): void {
    this.#maintenance.sessions.onMessage(bytes);
  }

  onMembersOutcome(requestId: RequestId, outcome: MembersOutcome): void {
    this.stats.beginTurn(this.options.nowMs());
    this.#reconfigurations.onOutcome(requestId, outcome);
    this.#clients.endTurn();
  }

  beginSnapshot(): Iterator<Uint8Array> {
    return this.coordinator.snapshot(undefined, 'lent');
  }

  /** The restore has disconnected the waiting clients, which treat the outcome as unknown. */
  onOutcomesUnknown(): void {}

  /** Disconnects the clients: the state here is wrong, or no longer advances. */
  onOutage(outage: Outage | undefined): void {
    if (outage !== undefined) this.#connections.destroyAll();
  }

  /** Disconnects the clients: nothing can be read, and replies may be lost with the entries. */
  onRestoreBegin(): void {
    this.#clients.onRestore();
    this.#maintenance.onRestore();
    this.coordinator.restoreBegin();
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.coordinator.restoreChunk(chunk);
  }

  onRestoreEnd(appliedIndex: LogIndex): void {
    this.coordinator.restoreEnd(appliedIndex);
    this.#admission.measure();
    this.lockReleases.forgetAll();
  }

  #coordinatorWith(quotaWarnings: QuotaWarnings): Coordinator {
    return new Coordinator(
      {
        onSessionCreated: (session) => this.#maintenance.sessions.onSessionOpened(session),
        onSessionAttached: (session) => this.#onSessionAttached(session),
        onSessionClosed: (session, cause) => this.#onSessionClosed(session, cause),
        onEphemeralDeleted: (path, timeMs) => this.lockReleases.onDeleted(path, timeMs),
      },
      (exceeded) => quotaWarnings.onExceeded(exceeded),
    );
  }

  #onSessionAttached(session: Session): void {
    this.#maintenance.sessions.onSessionOpened(session);
    this.stats.sessionsReturned++;
    if (session.owner === this.options.consensus.nodeId) this.stats.sessionsRevalidated++;
    const connection = this.#sessions.get(session.id);
    if (connection === undefined) return;
    const fields = { sessionId: session.id, owner: serverIdOf(session.owner) };
    this.options.log.event('sessionMoved', 'session moved', fields);
    connection.end();
  }

  #onSessionClosed(session: Session, cause: CloseCause): void {
    this.stats.sessionsClosed++;
    if (cause === 'expired') this.stats.sessionsExpired++;
    this.#maintenance.sessions.onSessionClosed(session);
    const connection = this.#sessions.get(session.id);
    if (connection !== undefined && connection !== this.#applier.applying) connection.end();
  }
}

/** Waits until `count` is 0, or for `timeoutMs`. It polls, to keep hooks off the request path. */
async function drain(count: () => number, timeoutMs: number): Promise<void> {
  const endMs = realTime.nowMs() + timeoutMs;
  while (count() > 0 && realTime.nowMs() < endMs) await sleep(1);
}
