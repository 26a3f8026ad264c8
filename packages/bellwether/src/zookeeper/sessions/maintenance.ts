import type { Leadership, NodeStatus } from '@bellwether/cluster';
import type { Coordinator } from '@bellwether/coordination';
import type { NodeId } from '@bellwether/raft';
import { LeaderlessWatch } from '../../node/log/leaderless-watch.ts';
import type { KnownMembers } from '../../node/members/known-members.ts';
import { Backups } from '../backups/backups.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import { ReplicaUpkeep } from '../replica-check.ts';
import { ClientSpread } from '../spread/client-spread.ts';
import { Shedding } from '../spread/shedding.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { MortalUpkeep } from './expiring-znodes.ts';
import { LeaderContact } from './leader-contact.ts';
import type { LocalSessions } from './local-sessions.ts';
import { SessionUpkeep } from './session-tracker.ts';

/**
 * What a node does from time to time, whatever its clients want: which sessions and znodes are to end,
 * whether the leader is in reach, whether the replicas agree, and which clients should go elsewhere.
 */
export class NodeUpkeep {
  readonly sessions: SessionUpkeep;
  readonly contact: LeaderContact;
  readonly backups: Backups;
  readonly shedding: Shedding;
  readonly #spread: ClientSpread;
  readonly #mortals: MortalUpkeep;
  readonly #replicas: ReplicaUpkeep;
  readonly #leaderless: LeaderlessWatch;

  constructor(parts: {
    readonly options: ZookeeperServerOptions;
    readonly coordinator: Coordinator;
    readonly members: KnownMembers;
    readonly sessions: LocalSessions;
    readonly stats: ServerStats;
    /** undefined until the consensus has reported. */
    readonly status: () => NodeStatus | undefined;
    /** What time it is in the cluster, ms since 1970. */
    readonly timeMs: () => number;
  }) {
    const { options, coordinator, members, stats, timeMs } = parts;
    const { consensus, settings, log, nowMs, onFatal } = options;
    const { containerCheckMs, containerNeverUsedMsMax } = settings.limits;
    this.sessions = new SessionUpkeep(coordinator, consensus, nowMs, log);
    this.contact = new LeaderContact(consensus, nowMs);
    this.backups = new Backups(options, coordinator, members);
    this.shedding = new Shedding(parts);
    this.#spread = new ClientSpread(parts);
    this.#mortals = new MortalUpkeep(coordinator, consensus, {
      nowMs,
      timeMs,
      intervalMs: containerCheckMs,
      neverUsedMsMax: containerNeverUsedMsMax,
    });
    this.#leaderless = new LeaderlessWatch(log, nowMs, parts.status);
    this.#replicas = new ReplicaUpkeep(coordinator, consensus, {
      members,
      log,
      stats,
      nowMs,
      onFatal,
    });
  }

  onLeadership(leadership: Leadership): void {
    this.sessions.onLeadership(leadership);
    this.#leaderless.onLeadership(leadership);
    this.#mortals.onLeadership(leadership);
  }

  /** From the service of another node, or of this one. */
  onMessage(from: NodeId, bytes: Uint8Array): void {
    if (this.#replicas.onMessage(from, bytes)) return;
    if (this.contact.onMessage(from, bytes, this.sessions.judges)) return;
    if (this.backups.onMessage(from, bytes)) return;
    if (this.#spread.onMessage(from, bytes)) return;
    this.sessions.onMessage(bytes);
  }

  /** The state is being replaced. */
  onRestore(): void {
    this.#mortals.onRestore();
    this.#replicas.onRestore();
  }

  /** @param dependants how many depend on what the leader is told */
  tick(dependants: number): void {
    this.sessions.tick();
    this.contact.tick(dependants);
    this.backups.tick(this.sessions.judges);
    this.#mortals.tick();
    this.#replicas.tick();
    this.#leaderless.tick();
    this.#spread.tick();
    this.shedding.tick();
  }
}
