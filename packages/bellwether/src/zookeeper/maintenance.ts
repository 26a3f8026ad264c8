import type { Leadership } from '@bellwether/cluster';
import { Backups } from './backups/backups.ts';
import { SERVER_LIMITS } from './limits.ts';
import { ReplicaCheck } from './replica-check.ts';
import { ExpiringZnodes } from './sessions/expiring-znodes.ts';
import { LeaderContact } from './sessions/leader-contact.ts';
import { SessionManager } from './sessions/session-tracker.ts';
import { ClientSpread, type SpreadParts } from './spread/client-spread.ts';
import { Shedding } from './spread/shedding.ts';

/**
 * The service's periodic work: session expiry, container and TTL deletion, contact with the
 * leader, the comparison of replicas, and the rebalancing of clients.
 */
export class Maintenance {
  readonly sessions: SessionManager;
  readonly contact: LeaderContact;
  readonly backups: Backups;
  readonly shedding: Shedding;
  readonly #spread: ClientSpread;
  readonly #expiring: ExpiringZnodes;
  readonly #replicas: ReplicaCheck;

  constructor(parts: SpreadParts) {
    const { options, replica, coordinator, stats } = parts;
    const { consensus, settings, log, nowMs, wallMs } = options;
    this.sessions = new SessionManager(coordinator, consensus, nowMs, log);
    this.contact = new LeaderContact(
      replica,
      () => this.sessions.isLeader,
      () => contactAskMsOf(parts),
    );
    this.backups = new Backups(replica, coordinator);
    this.shedding = new Shedding(parts);
    this.#spread = new ClientSpread(parts);
    this.#expiring = new ExpiringZnodes(coordinator, consensus, {
      nowMs,
      timeMs: () => replica.status?.timeMs ?? wallMs(),
      intervalMs: settings.limits.containerCheckMs,
      neverUsedMsMax: settings.limits.containerNeverUsedMsMax,
    });
    this.#replicas = new ReplicaCheck(replica, coordinator, stats);
  }

  /** For how long no tick is needed, on a node without clients. */
  get restMs(): number {
    return this.sessions.needsTicks || this.backups.needsTicks ? 0 : this.#expiring.restMs;
  }

  onLeadership(leadership: Leadership): void {
    this.sessions.onLeadership(leadership);
    this.#expiring.onLeadership(leadership);
  }

  onRestore(): void {
    this.#expiring.onRestore();
    this.#replicas.onRestore();
  }

  /** @param dependants the number of clients whose sessions depend on this node's reports */
  tick(dependants: number): void {
    this.sessions.tick();
    this.contact.tick(dependants);
    this.backups.tick(this.sessions.isLeader);
    this.#expiring.tick();
    this.#replicas.tick();
    this.#spread.tick();
    this.shedding.tick();
  }
}

/** A longer interval than the default must fit five times into every client's session timeout. */
function contactAskMsOf({ options, sessions }: SpreadParts): number {
  if (options.contactAskMs === undefined) return SERVER_LIMITS.contactAskMs;
  const askMs = sessions
    .all()
    .reduce((ms, it) => Math.min(ms, it.sessionTimeoutMs / 5), options.contactAskMs);
  return Math.max(SERVER_LIMITS.contactAskMs, askMs);
}
