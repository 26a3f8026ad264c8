import type { NodeStatus } from '@bellwether/cluster';
import { type Coordinator, lastZxid } from '@bellwether/coordination';
import type { MemberConfig } from '../../node/node-config.ts';
import type { Replica } from '../../node/replica.ts';
import type { NodeReport } from '../../node/reports/node-report.ts';
import type { ServerMode } from '../../remote/reports/node-view.ts';
import type { ClientConnections } from '../connections/client-connections.ts';
import type { Connection } from '../connections/connection.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ReplyOrder } from '../requests/reply-order.ts';
import type { ServerConfig } from '../server-config.ts';
import type { LocalSessions } from '../sessions/local-sessions.ts';
import type { SessionManager } from '../sessions/session-tracker.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { directorySizes, type DirectorySizes } from './directory-sizes.ts';
import { type ServerReport, serverReportOf } from './server-report.ts';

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

/** The tree and its clients as four-letter words, admin commands and the dashboard read them. */
export class Inspection {
  readonly replica: Replica;
  readonly coordinator: Coordinator;
  readonly stats: ServerStats;
  readonly settings: ServerConfig;
  /** Stored only because clients set and read it; nothing is traced. */
  traceMask = TRACE_MASK_DEFAULT;
  readonly #connections: ClientConnections;
  readonly #sessions: LocalSessions;
  readonly #order: ReplyOrder;
  readonly #sessionManager: SessionManager;
  readonly #nowMs: () => number;
  readonly #wallMs: () => number;

  constructor(parts: {
    readonly options: ZookeeperServerOptions;
    readonly replica: Replica;
    readonly coordinator: Coordinator;
    readonly stats: ServerStats;
    readonly connections: ClientConnections;
    readonly sessions: LocalSessions;
    readonly order: ReplyOrder;
    readonly sessionManager: SessionManager;
  }) {
    this.replica = parts.replica;
    this.coordinator = parts.coordinator;
    this.stats = parts.stats;
    this.settings = parts.options.settings;
    this.#connections = parts.connections;
    this.#sessions = parts.sessions;
    this.#order = parts.order;
    this.#sessionManager = parts.sessionManager;
    this.#nowMs = parts.options.nowMs;
    this.#wallMs = parts.options.wallMs;
  }

  get status(): NodeStatus | undefined {
    return this.replica.status;
  }

  get members(): readonly MemberConfig[] {
    return this.replica.members.configs;
  }

  get mode(): ServerMode | undefined {
    return this.replica.mode;
  }

  report(node: NodeReport = this.replica.report()): ServerReport {
    return serverReportOf(node, {
      coordinator: this.coordinator,
      stats: this.stats,
      localSessions: this.connections().filter((one) => this.#isLocal(one)).length,
      pendingSyncs: this.#order.pendingSyncs,
    });
  }

  connections(): readonly Connection[] {
    return this.#connections.all();
  }

  /** Undefined unless the session's client is connected to this node. */
  connectionOf(sessionId: number): Connection | undefined {
    return this.#sessions.get(sessionId);
  }

  /** The time at which the connection is closed if it stays silent, in ms since 1970. */
  connectionExpiryMs({ state, sessionTimeoutMs, heardMs, transientSinceMs }: Connection): number {
    const deadlineMs =
      state === 'open'
        ? heardMs + sessionTimeoutMs
        : transientSinceMs + SERVER_LIMITS.transientMsMax;
    return this.#wallMs() + deadlineMs - this.#nowMs();
  }

  /**
   * The time at which each session expires if it stays silent, in ms since 1970. Only the leader
   * knows.
   */
  sessionExpiryMs(): ReadonlyMap<number, number> | undefined {
    const nowMs = this.#wallMs();
    const remaining = this.#sessionManager.remainingMs();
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

  /** The paths that this node's clients watch, by session. */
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

  /** Closes a session, wherever its client is connected. Returns false if it does not exist. */
  closeSession(id: number): boolean {
    const isThere = this.coordinator.sessions.has(id);
    if (isThere) this.#sessionManager.close(id);
    return isThere;
  }

  resetConnectionStats(): void {
    for (const connection of this.connections()) connection.traffic.reset();
  }

  #isLocal({ isReadOnly, sessionId }: Connection): boolean {
    return isReadOnly && !this.coordinator.sessions.has(sessionId);
  }
}

/** Inverts a map of paths by session. */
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
