import { randomBytes } from 'node:crypto';
import { realTime } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import type { ConsensusClient } from '@bellwether/cluster/internal';
import { lastZxid, seedPathHashes } from '@bellwether/coordination';
import type { LogIndex, Role, Term } from '@bellwether/raft';
import { EXIT_FATAL } from '../common/exit-codes.ts';
import { createLogger, type Logger } from '../common/log/logger.ts';
import { NodeSecurity } from '../tls/node-security.ts';
import type { TlsListener } from '../tls/tls-listener.ts';
import { AuditLog } from '../zookeeper/audit/audit-log.ts';
import { Dashboard } from '../zookeeper/dashboard/dashboard.ts';
import type { AcceptClient } from '../zookeeper/dashboard/inner-client.ts';
import { SERVER_LIMITS } from '../zookeeper/limits.ts';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import { StartingPorts } from '../zookeeper/starting-ports.ts';
import type { ZookeeperServerOptions } from '../zookeeper/zookeeper-server-options.ts';
import type { ZookeeperServer } from '../zookeeper/zookeeper-server.ts';
import { AdminServer } from './admin/admin-server.ts';
import { controlOf, leaderIdOf } from './admin/transfer-command.ts';
import { BackupSchedule } from './backups/backup-schedule.ts';
import { type Reports, withDiscovered } from './discovery/discover.ts';
import { UnnamedServer } from './groups/default-group.ts';
import { NodeGroups } from './groups/node-groups.ts';
import { sayLastWords } from './log/zookeeper-lines.ts';
import { MetricsServer } from './metrics/metrics-endpoint.ts';
import type { AdminConfig } from './node-config.ts';
import { consensusOf } from './node-consensus.ts';
import { ownPlace } from './own-address.ts';
import { Condition } from './probes/condition.ts';
import { HealthServer } from './probes/probe-routes.ts';
import { onceFree, SYSTEM } from './system.ts';

/** What a node says of itself to whoever runs it (`bellwether dev`, the log). */
export interface ServerStatus {
  readonly role: Role;
  readonly term: Term;
  /** As people call it; while no leader is known 0, or -1 where a server has that number. */
  readonly leaderId: number;
  /** The leader's first entry of this term is applied here: requests are answered. */
  readonly isServing: boolean;
  readonly appliedIndex: LogIndex;
  /** What clients call that entry: ahead of it after a restore. */
  readonly zxid?: number;
  /** Open sessions of the whole cluster, as applied here. */
  readonly sessions: number;
}

export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

export interface RunningServer {
  /** Where clients are accepted; the port is the real one when the settings said 0. */
  readonly clientAddress: SocketAddress;
  /** Where they are accepted by TLS alone; undefined: nowhere. */
  readonly secureAddress: SocketAddress | undefined;
  /** Where the admin server listens; undefined when there is none. */
  readonly adminAddress: SocketAddress | undefined;
  /** Where machines ask how it is; undefined when they can't. */
  readonly healthAddress: SocketAddress | undefined;
  /** Whether it is alive and of use to clients. */
  readonly condition: Condition;
  /** As of now. */
  status(): ServerStatus;
  /** Calls `onChange` after every change of role, term, leader or `isServing`. */
  onLeadership(onChange: () => void): void;
  /**
   * Has another node lead first, if this one does. Then answers what is in flight, closes the
   * connections (sessions stay), flushes, and closes the data directory.
   */
  stop(): Promise<void>;
}

/**
 * Starts one node: consensus, state machine, client port.
 *
 * @param consensusAs a process of its own, or a thread of this one
 * @param condition for a caller that reports on the node while it starts
 * @throws when a port is taken or the data directory cannot be opened
 */
export async function startServer(
  given: ServerConfig,
  consensusAs: 'process' | 'thread' = 'thread',
  condition = new Condition(),
): Promise<RunningServer> {
  const log = createLogger(given.log, 'server');
  const node = { nodeId: given.nodeId };
  const health = given.health && new HealthServer({ condition, node, log });
  const healthAddress = await onceFree(() => given.health && health?.listen(given.health));
  const ports = new StartingPorts(given, condition, log);
  try {
    const config = await withDiscovered(given, { log, condition, ports });
    return await startParts(config, consensusAs, { log, condition, ports, health, healthAddress });
  } catch (error) {
    health?.close();
    await ports.close();
    throw error;
  }
}

/** The parts that answer before the node has its members and its data. */
interface EarlyParts extends Reports {
  readonly health: HealthServer | undefined;
  readonly healthAddress: SocketAddress | undefined;
}

async function startParts(
  config: ServerConfig,
  consensusAs: 'process' | 'thread',
  { log, condition, ports, health, healthAddress }: EarlyParts,
): Promise<RunningServer> {
  const audit = config.audit && new AuditLog(config.audit, config.nodeId, log);
  const security = config.security && new NodeSecurity(config.security, log);
  const { consensus, ...shared } = consensusOf(
    config,
    consensusAs,
    security?.peers,
    condition.onEvent,
  );
  seedPathHashes(randomBytes(4).readInt32LE());
  const options: ZookeeperServerOptions = {
    consensus,
    settings: config,
    log,
    audit,
    door: security?.clients,
    ...SYSTEM,
    onFatal: (error) => {
      sayLastWords(log, error, config);
      if (!isClusterError(error) || error.code !== 'CONSENSUS_FAILED') process.exit(EXIT_FATAL);
      service.abandon();
      groups.abandon();
      realTime.setTimeout(() => process.exit(EXIT_FATAL), SERVER_LIMITS.abandonedMs);
    },
  };
  const service = new UnnamedServer(options);
  const groups = new NodeGroups({ ...shared, consensus, options, unnamed: service });
  if (security !== undefined) {
    security.onPeersRenewed = (material) => consensus.renewCertificates(material);
  }
  condition.observe(service);
  health?.observe(service);
  await consensus.start(service);
  const { inspection } = service;
  if (security !== undefined) inspection.certificates = () => security.certificates;
  const admin = config.admin && adminOf(config.admin, service, groups, options, security?.admin);
  const metrics = config.metrics && new MetricsServer(config.metrics, inspection, log);
  try {
    const adminAddress = await onceFree(() => admin?.listen());
    await onceFree(() => metrics?.listen());
    await ports.close();
    const clientAddress = await onceFree(() => service.listen());
    service.inspection.clientPlace = ownPlace(clientAddress, config);
    groups.start(clientAddress);
    const schedule = scheduleOf(service, groups, options);
    condition.onStarted();
    audit?.onStarted('success');
    const addresses = { clientAddress, adminAddress, healthAddress };
    const helpers = { admin, health, metrics, security, audit, groups, schedule };
    return new RunningNode({ consensus, service, condition, helpers, addresses, log });
  } catch (error) {
    audit?.onStarted('failure');
    // The consensus runs already; left alone it would tell of a service that is gone.
    condition.onStopping();
    await consensus.stop();
    throw error;
  }
}

function adminOf(
  config: AdminConfig,
  service: ZookeeperServer,
  groups: NodeGroups,
  { log, audit }: ZookeeperServerOptions,
  door: TlsListener | undefined,
): AdminServer {
  const control = controlOf(service);
  const { inspection, backups } = service;
  const accept: AcceptClient = (socket, proved) => service.accept(socket, proved);
  const dashboard = new Dashboard({ inspection, control, accept, log, audit });
  return new AdminServer({
    config,
    inspection,
    control,
    backups,
    log,
    audit,
    door,
    dashboard,
    groups,
  });
}

function scheduleOf(
  service: UnnamedServer,
  groups: NodeGroups,
  options: ZookeeperServerOptions,
): BackupSchedule | undefined {
  const { backups } = options.settings;
  if (backups === undefined) return undefined;
  const schedule = new BackupSchedule(backups, {
    ...options,
    save: (file) => groups.backups.save(file),
  });
  service.onScheduleMessage = (from, bytes) => schedule.onMessage(from, bytes);
  service.inspection.scheduledBackups = () => schedule.status;
  return schedule;
}

/** What runs beside the service, where the settings ask for it. */
interface Helpers {
  readonly groups: NodeGroups;
  readonly schedule: BackupSchedule | undefined;
  readonly admin: AdminServer | undefined;
  readonly health: HealthServer | undefined;
  readonly metrics: MetricsServer | undefined;
  readonly security: NodeSecurity | undefined;
  readonly audit: AuditLog | undefined;
}

type Addresses = Pick<RunningServer, 'clientAddress' | 'adminAddress' | 'healthAddress'>;

class RunningNode implements RunningServer {
  readonly clientAddress: SocketAddress;
  readonly adminAddress: SocketAddress | undefined;
  readonly healthAddress: SocketAddress | undefined;
  readonly condition: Condition;
  readonly #consensus: ConsensusClient;
  readonly #service: ZookeeperServer;
  readonly #helpers: Helpers;
  readonly #log: Logger;

  constructor(parts: {
    readonly consensus: ConsensusClient;
    readonly service: ZookeeperServer;
    readonly condition: Condition;
    readonly helpers: Helpers;
    readonly addresses: Addresses;
    readonly log: Logger;
  }) {
    const { clientAddress, adminAddress, healthAddress } = parts.addresses;
    this.clientAddress = clientAddress;
    this.adminAddress = adminAddress;
    this.healthAddress = healthAddress;
    this.condition = parts.condition;
    this.#consensus = parts.consensus;
    this.#service = parts.service;
    this.#helpers = parts.helpers;
    this.#log = parts.log;
  }

  get secureAddress(): SocketAddress | undefined {
    return this.#service.secureAddress;
  }

  status(): ServerStatus {
    const { coordinator } = this.#service;
    return {
      ...this.#service.leadership,
      leaderId: leaderIdOf(this.#service),
      appliedIndex: coordinator.lastAppliedIndex,
      zxid: lastZxid(coordinator),
      sessions: coordinator.sessions.size,
    };
  }

  onLeadership(onChange: () => void): void {
    this.#service.onLeadershipChange = onChange;
  }

  async stop(): Promise<void> {
    const { security, health, metrics, admin, audit, groups, schedule } = this.#helpers;
    // So that no balancer sends anybody more while the clients that are here leave.
    this.condition.onStopping();
    const saved = schedule?.stop();
    const outcome = await this.#service.handOver();
    if (outcome !== 'not leading') this.#log.event('handedOver', `leadership: ${outcome}`);
    await groups.stop();
    security?.close();
    metrics?.close();
    await admin?.close();
    await this.#service.close();
    await this.#consensus.stop();
    await Promise.all([saved, audit?.close()]);
    health?.close();
  }
}
