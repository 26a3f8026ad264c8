import { type DatedCertificate, daysLeft } from '@bellwether/basics';
import type { FailoverReport, Leadership, NodeStatus } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { type Coordinator, lastZxid } from '@bellwether/coordination';
import type { NodeId } from '@bellwether/raft';
import { disksOf } from '../../common/disk-space.ts';
import type { KnownMembers } from '../../node/members/known-members.ts';
import { memberConfigOf } from '../../node/members/member-note.ts';
import type { MemberConfig } from '../../node/node-config.ts';
import type { Server } from '../../remote/ask-word.ts';
import type { AdminAddress, BackupStatus, ServerMode } from '../../remote/reports/node-view.ts';
import type { ClientConnections } from '../connections/client-connections.ts';
import type { Connection } from '../connections/connection.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ReplyOrder } from '../requests/reply-order.ts';
import type { ServerConfig } from '../server-config.ts';
import type { LeaderContact } from '../sessions/leader-contact.ts';
import type { ReadOnlyMode } from '../sessions/read-only-mode.ts';
import type { SessionUpkeep } from '../sessions/session-tracker.ts';
import { directorySizes, type DirectorySizes } from './directory-sizes.ts';
import {
  type CertificateReport,
  firstEnd,
  type GroupFigures,
  modeOf,
  reportOf,
  type ServerReport,
} from './server-report.ts';

/** ZooTrace's default. */
const TRACE_MASK_DEFAULT = 306n;

/** The id of a session as its client knows it. */
export type SessionName = number | bigint;

/** Equal on all nodes that have applied the same zxid. */
export interface StateDigest {
  readonly zxid: number;
  /** In hexadecimal. */
  readonly digest: string;
}

/** What operators are told of a node, by four-letter words and by HTTP. Everything is taken when it is asked for. */
export class Inspection {
  readonly coordinator: Coordinator;
  readonly stats: ServerStats;
  readonly settings: ServerConfig;
  /** Kept because clients set it and ask for it; nothing is traced. */
  traceMask = TRACE_MASK_DEFAULT;
  /** Where this node takes clients; undefined until it does. */
  clientPlace: Server | undefined;
  /** The certificates of this node's ports: its own, and those that it trusts. */
  certificates: () => readonly DatedCertificate[] = () => [];
  /** The named groups that live on this node. */
  groups: () => readonly GroupFigures[] = () => [];
  /** undefined unless this node has a schedule. */
  scheduledBackups: () => BackupStatus | undefined = () => undefined;
  /** undefined while this node has no admin server. */
  adminPlace: AdminAddress | undefined;
  /** Called after every change of leadership, for whoever watches the cluster. */
  onChange: () => void = () => undefined;
  readonly #connections: ClientConnections;
  readonly #order: ReplyOrder;
  readonly #upkeep: SessionUpkeep;
  readonly #consensus: Consensus;
  readonly #members: KnownMembers;
  readonly #readOnly: ReadOnlyMode;
  readonly #contact: LeaderContact;
  readonly #nowMs: () => number;
  readonly #wallMs: () => number;
  readonly #startedMs: number;
  #leaderlessSinceMs: number | undefined;
  #leading: { readonly sinceMs: number; readonly wallMs: number } | undefined;

  constructor(parts: {
    readonly coordinator: Coordinator;
    readonly stats: ServerStats;
    readonly settings: ServerConfig;
    readonly connections: ClientConnections;
    readonly order: ReplyOrder;
    readonly upkeep: SessionUpkeep;
    readonly consensus: Consensus;
    readonly members: KnownMembers;
    readonly readOnly: ReadOnlyMode;
    readonly contact: LeaderContact;
    readonly nowMs: () => number;
    readonly wallMs: () => number;
  }) {
    this.coordinator = parts.coordinator;
    this.stats = parts.stats;
    this.settings = parts.settings;
    this.#connections = parts.connections;
    this.#order = parts.order;
    this.#upkeep = parts.upkeep;
    this.#consensus = parts.consensus;
    this.#members = parts.members;
    this.#readOnly = parts.readOnly;
    this.#contact = parts.contact;
    this.#nowMs = parts.nowMs;
    this.#wallMs = parts.wallMs;
    this.#startedMs = parts.nowMs();
    this.#leaderlessSinceMs = this.#startedMs;
  }

  onLeadership({ role, isServing }: Pick<Leadership, 'role' | 'isServing'>): void {
    if (isServing) this.#leaderlessSinceMs = undefined;
    else this.#leaderlessSinceMs ??= this.#nowMs();
    if (role !== 'leader' || !isServing) this.#leading = undefined;
    else this.#leading ??= { sinceMs: this.#nowMs(), wallMs: this.#wallMs() };
    this.onChange();
  }

  get status(): NodeStatus | undefined {
    return this.#consensus.status;
  }

  get failovers(): FailoverReport | undefined {
    return this.#consensus.failovers;
  }

  /** In order of their ids, as the newest change has decided. */
  get members(): readonly MemberConfig[] {
    return this.#members.configs;
  }

  /** The nodes that a report may name: the members, and this node, which may be none. */
  get nodeIds(): readonly NodeId[] {
    return [this.settings.nodeId, ...this.members.map(({ id }) => id)];
  }

  /** The members that are leaving and still take part. */
  get leaving(): readonly MemberConfig[] {
    const { status } = this;
    return status === undefined ? [] : this.#members.stillLeaving(status).map(memberConfigOf);
  }

  /** The version of those members; 0 at the founding. */
  get membersVersion(): number {
    return this.#members.newest?.version ?? 0;
  }

  /** Since when this node leads and serves, ms since 1970; undefined when it doesn't. */
  get leadingSinceMs(): number | undefined {
    return this.#leading?.wallMs;
  }

  /** For how long no leader has served this node; undefined while one does. */
  get leaderlessMs(): number | undefined {
    const sinceMs = this.#leaderlessSinceMs;
    return sinceMs === undefined ? undefined : this.#nowMs() - sinceMs;
  }

  /** undefined while nothing is served. */
  get mode(): ServerMode | undefined {
    const { status } = this;
    return this.#readOnly.isActive ? 'read-only' : status && modeOf(status);
  }

  /** The state is being replaced by a snapshot. */
  get isRestoring(): boolean {
    return this.#readOnly.isRestoring;
  }

  /** No leader is known, or none hears this node, for longer than a failover takes: new clients are sent away. */
  get isOutOfTouch(): boolean {
    const lostMs = this.#contact.lostForMs(0);
    return this.#readOnly.isAlone || lostMs >= SERVER_LIMITS.readOnlyAfterMs;
  }

  /** Whole days until the first of the certificates ends; undefined where there is no TLS. */
  get certificateDaysLeft(): number | undefined {
    return firstEnd(this.#datedCertificates());
  }

  report(): ServerReport {
    const { coordinator, stats, status, mode } = this;
    return reportOf({
      coordinator,
      stats,
      status,
      failovers: this.failovers,
      mode,
      connections: this.connectionCount,
      certificates: this.#datedCertificates(),
      groups: this.groups(),
      backups: this.scheduledBackups(),
      disks: () => disksOf(this.settings),
      localSessions: this.connections().filter((one) => this.#isLocal(one)).length,
      outstandingRequests: this.outstandingRequests,
      pendingSyncs: this.#order.pendingSyncs,
      uptimeMs: this.#nowMs() - this.#startedMs,
      leaderUptimeMs: this.#leading === undefined ? 0 : this.#nowMs() - this.#leading.sinceMs,
    });
  }

  connections(): readonly Connection[] {
    return this.#connections.all();
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Requests that wait for an answer. */
  get outstandingRequests(): number {
    return this.#order.outstanding;
  }

  /** When each connection is cut if nothing more is heard of it, ms since 1970. */
  connectionExpiryMs({ state, sessionTimeoutMs, heardMs, transientSinceMs }: Connection): number {
    const deadlineMs =
      state === 'open'
        ? heardMs + sessionTimeoutMs
        : transientSinceMs + SERVER_LIMITS.transientMsMax;
    return this.#wallMs() + deadlineMs - this.#nowMs();
  }

  /** When each session expires if nothing more is heard of it, ms since 1970; only the leader knows. */
  sessionExpiryMs(): ReadonlyMap<number, number> | undefined {
    const nowMs = this.#wallMs();
    const remaining = this.#upkeep.remainingMs();
    return remaining && new Map([...remaining].map(([id, ms]) => [id, nowMs + ms]));
  }

  /** Paths of the ephemerals of every session that has any. */
  ephemerals(): ReadonlyMap<number, readonly string[]> {
    const paths = new Map<number, readonly string[]>();
    for (const id of this.coordinator.sessions.keys()) {
      const owned = this.coordinator.ephemeralsOf(id);
      if (owned.length > 0) paths.set(id, owned);
    }
    return paths;
  }

  /** What the clients of this node watch, by session. */
  watches(): ReadonlyMap<SessionName, readonly string[]> {
    const { watches } = this.coordinator;
    const paths = new Map<SessionName, readonly string[]>();
    for (const connection of this.connections()) {
      const watched = watches.pathsOf(connection);
      if (watched.size > 0) paths.set(connection.clientSessionId, [...watched]);
    }
    return paths;
  }

  directorySizes(): DirectorySizes {
    const { dataDir, dataLogDir = dataDir } = this.settings;
    return directorySizes(new Set([dataDir, dataLogDir]));
  }

  /** Kept up to date as the state changes. */
  digest(): StateDigest {
    const { coordinator } = this;
    return { zxid: lastZxid(coordinator), digest: coordinator.digest() };
  }

  /** Ends a session, wherever its client is; false when there is none. */
  closeSession(id: number): boolean {
    const isThere = this.coordinator.sessions.has(id);
    if (isThere) this.#upkeep.close(id);
    return isThere;
  }

  resetConnectionStats(): void {
    for (const connection of this.connections()) connection.traffic.reset();
  }

  #datedCertificates(): readonly CertificateReport[] {
    const nowMs = this.#wallMs();
    return this.certificates().map((one) => ({ ...one, days: daysLeft(one, nowMs) }));
  }

  #isLocal({ isReadOnly, sessionId }: Connection): boolean {
    return isReadOnly && !this.coordinator.sessions.has(sessionId);
  }
}

/** The same, turned round: by path. */
export function byPath(
  pathsBySession: ReadonlyMap<SessionName, readonly string[]>,
): ReadonlyMap<string, readonly SessionName[]> {
  const sessions = new Map<string, SessionName[]>();
  for (const [id, paths] of pathsBySession) {
    for (const path of paths) {
      const ids = sessions.get(path);
      if (ids === undefined) sessions.set(path, [id]);
      else ids.push(id);
    }
  }
  return sessions;
}
