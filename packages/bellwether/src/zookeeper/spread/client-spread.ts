import type { NodeStatus } from '@bellwether/cluster';
import type { Coordinator } from '@bellwether/coordination';
import { MoveRequest } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import type { Replica } from '../../node/replica.ts';
import type { Connection } from '../connections/connection.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import type { LocalSessions } from '../sessions/local-sessions.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { ClientCounts } from './client-counts.ts';
import { Departures } from './departures.ts';
import { SPREAD_LIMITS } from './limits.ts';
import { askToMove, isAnswered, Stake, stakeOf } from './mobility.ts';

/** The dependencies of client rebalancing. */
export interface SpreadParts {
  readonly options: ZookeeperServerOptions;
  readonly replica: Replica;
  readonly coordinator: Coordinator;
  readonly sessions: LocalSessions;
  readonly stats: ServerStats;
}

/**
 * Moves clients away from a server that has far more than its share; see
 * docs/operating/spreading.md.
 */
export class ClientSpread {
  readonly #parts: SpreadParts;
  readonly #counts: ClientCounts;
  readonly #departures = new Departures();
  /**
   * Since when each connection's last request has been the same. Sampling keeps this off the
   * request path.
   */
  readonly #quiet = new WeakMap<Connection, { readonly xid: number; readonly sinceMs: number }>();
  #connected: readonly NodeId[] = [];
  #roundMs: number;
  #isSpreading = false;

  constructor(parts: SpreadParts) {
    this.#parts = parts;
    this.#counts = new ClientCounts(parts.replica, () => parts.sessions.size);
    this.#roundMs = parts.options.nowMs();
  }

  tick(): void {
    const { options, sessions, coordinator } = this.#parts;
    const nowMs = options.nowMs();
    if (options.settings.spread === 'off' || nowMs - this.#roundMs < SPREAD_LIMITS.roundMs) return;
    this.#roundMs = nowMs;
    const status = this.#parts.replica.status;
    if (status === undefined) return;
    this.#checkPeers(status);
    this.#departures.look(options.consensus.nodeId, coordinator, sessions);
    const others = this.#counts.round(sessions.size, status);
    if (others !== undefined) this.#spread(sessions.size, others);
  }

  #checkPeers({ peers }: NodeStatus): void {
    const connected = peers.filter((peer) => peer.connected).map(({ nodeId }) => nodeId);
    if (connected.some((id) => !this.#connected.includes(id))) this.#departures.onNewServer();
    this.#connected = connected;
  }

  #spread(clients: number, others: readonly number[]): void {
    const count = this.#isSpreading || isCrowded(clients, others) ? batchOf(clients, others) : 0;
    this.#isSpreading = count > 0;
    const chosen = count === 0 ? [] : this.#choose(count);
    if (chosen.length === 0) return;
    for (const connection of chosen) {
      this.#departures.onSent(connection);
      if (connection.traits.offersToMove) askToMove(connection, MoveRequest.ifUnnoticed);
      else connection.end();
    }
    const { stats, options } = this.#parts;
    stats.clientsSpread += chosen.length;
    const fields = {
      sentAway: chosen.length,
      clients,
      share: Math.round(shareOf(clients, others)),
    };
    options.log.event(
      'clientsSpread',
      'this node has far more than its share of the clients',
      fields,
    );
  }

  #choose(count: number): readonly Connection[] {
    const { sessions, options } = this.#parts;
    const settled = sessions
      .all()
      .filter(
        ({ sessionId, openedMs }) =>
          this.#roundMs - openedMs >= SPREAD_LIMITS.quietMs && this.#departures.maySend(sessionId),
      );
    const willing = settled.filter(({ traits }) => traits.offersToMove);
    const takesIdle = options.settings.spread === 'idle' && willing.length < count;
    const idle = takesIdle ? settled.filter((connection) => this.#isIdle(connection)) : [];
    return [...willing, ...idle].slice(0, count);
  }

  /** Whether closing the connection costs its client only a reconnect. */
  #isIdle(connection: Connection): boolean {
    const { traffic, heardMs, sessionTimeoutMs } = connection;
    const nowMs = this.#roundMs;
    const quiet = this.#quiet.get(connection);
    if (quiet?.xid !== traffic.lastXid) {
      this.#quiet.set(connection, { xid: traffic.lastXid, sinceMs: nowMs });
      return false;
    }
    return (
      nowMs - quiet.sinceMs >= SPREAD_LIMITS.quietMs &&
      heardMs + sessionTimeoutMs - nowMs >= SPREAD_LIMITS.sessionLeftMsMin &&
      isAnswered(connection) &&
      stakeOf(connection, this.#parts.coordinator) === Stake.connection
    );
  }
}

/** The mean number of clients per server. */
function shareOf(own: number, others: readonly number[]): number {
  return others.reduce((sum, count) => sum + count, own) / (others.length + 1);
}

/**
 * Whether a server has far more clients than its share. An empty server is checked separately,
 * because in a large cluster it raises the others' counts only a little.
 */
export function isCrowded(own: number, others: readonly number[]): boolean {
  const { surplusMin, beginsAbove, starvedBelow } = SPREAD_LIMITS;
  const share = shareOf(own, others);
  if (own - share < surplusMin) return false;
  return own > share * beginsAbove || Math.min(...others) < share * starvedBelow;
}

/** The number of clients that a crowded server moves in this round; 0 when it is done. */
export function batchOf(own: number, others: readonly number[]): number {
  const { endsAt, batchShare, batchMin, batchMax } = SPREAD_LIMITS;
  const surplus = own - Math.ceil(shareOf(own, others) * endsAt);
  const most = Math.min(batchMax, Math.max(batchMin, Math.floor(own * batchShare)));
  return Math.max(0, Math.min(surplus, most));
}
