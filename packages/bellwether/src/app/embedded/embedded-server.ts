import { ClusterError } from '@bellwether/cluster';
import {
  type Address,
  type ConsensusClient,
  type BackupSchedule,
  discoveryAddress,
  type GroupVoters,
  historyBoundsOf,
  holdMsOf,
  resolveBackups,
  type NodeSetup,
  replicaTlsOf,
  secretOptionsOf,
} from '@bellwether/cluster/internal';
import { encodeRequestCommand, lastZxid, NO_IDENTITIES } from '@bellwether/coordination';
import { JuteWriter, OpCode, OPEN_ACL, writeCreateRequest } from '@bellwether/protocol';
import type { Term } from '@bellwether/raft';
import type { LogEvent } from '../../common/log/log-events.ts';
import type { Logger } from '../../common/log/logger.ts';
import { completeConfig } from '../../config/complete-config.ts';
import { AssembledNode } from '../../node/assembled-node.ts';
import { consensusOptionsOf } from '../../node/consensus-options.ts';
import type { NodeFacts, Replica } from '../../node/replica.ts';
import { replicaBudgets } from '../../node/resources/budgets.ts';
import { NodeResources } from '../../node/resources/node-resources.ts';
import { SYSTEM } from '../../node/system.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { encodeExpiry } from '../../zookeeper/sessions/expiry-command.ts';
import { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { AppGroups } from '../groups/app-groups.ts';
import { ServerRoutes } from '../handler/server-routes.ts';
import { holdTimesOf } from '../../objects/hold-times.ts';
import type { AppSettings } from '../options.ts';
import { backupFilesOf } from './backup-files.ts';
import { firstStateOf } from './first-state.ts';
import type { Platform } from './platform.ts';
import { TokenFloor } from './token-floor.ts';
import { scheduleBackups } from '../../node/scheduled-backups.ts';

/** Longer ticks than a server's, because waking up is most of what an idle replica does. */
const TIMING = {
  tickMs: 50,
  heartbeatTicks: 2,
  electionTicksMin: 20,
  electionTicksSpread: 10,
  silenceMsMax: 800,
};

/** A replica is ready only once it votes, so it has to keep up for half a second, not for two. */
export const PROMOTION_CHECKS = 5;

/** Empty lock directories are deleted this often. */
const CONTAINER_CHECK_MS = 10_000;

/** A first state is applied by its own node alone, so only a failure of that node takes this long. */
const FIRST_STATE_MS_MAX = 60_000;

/** Replicas come and go with every deploy, so these events are no cause for a warning. */
const ROUTINE_EVENTS: ReadonlySet<string> = new Set([
  'leaderSuspected',
  'notAMember',
  'peerLost',
  'peerRefused',
  'peerUnreachable',
]);

/** Replaces advice that names a server's commands or settings. */
const ADVICE: Readonly<Partial<Record<LogEvent, string>>> = {
  diskFull: 'free up space in dataDir; after EMFILE, close files and sockets or raise ulimit -n',
  historyConflict:
    'each side has writes that the other lacks: stop one, and see docs/operating/recovery.md#conflicting-histories',
  leaderOutOfReach: 'check the other replicas, and the network between them',
  slowFlush: 'give the process more CPU time, or put dataDir on a faster disk',
};
const QUOTA_ADVICE =
  'delete map entries or queue items, give every replica more memory, or set memoryQuotaBytes';

export interface EmbeddedServerOptions {
  readonly setup: NodeSetup;
  readonly settings: AppSettings;
  readonly log: Logger;
  readonly platform: Platform;
  readonly groups: AppGroups | undefined;
  readonly voters: GroupVoters | undefined;
  readonly hasJoined: () => boolean;
  readonly onFatal: (error: Error) => void;
}

/** The server inside one replica: its tree on this thread, and its consensus in a worker. */
export class EmbeddedServer {
  readonly node: AssembledNode<ZookeeperServer>;
  readonly consensus: ConsensusClient;
  readonly replica: Replica<ZookeeperServer>;
  readonly routes: ServerRoutes;
  readonly backups: ReturnType<typeof backupFilesOf>;
  readonly tokens: TokenFloor;
  /** The host and port at which its peers reach it. */
  readonly address: string;
  readonly discoveryAddress: Address;
  readonly #clientPort: number | undefined;
  #schedule: BackupSchedule | undefined;

  constructor(options: EmbeddedServerOptions) {
    const { settings, groups } = options;
    const { host, port } = options.setup.peers[0]!;
    this.address = `${host}:${port}`;
    this.discoveryAddress = discoveryAddress(options.setup.peers[0]!);
    this.#clientPort = settings.clientPort;
    this.node = assemble(options, { backups: () => this.#schedule?.status });
    this.consensus = this.node.consensus;
    this.replica = this.node.defaultGroup;
    const parts = { node: this.node, groups, settings, votersDeclared: options.voters?.declared };
    this.routes = new ServerRoutes(parts);
    this.backups = backupFilesOf(parts, options.hasJoined);
    this.tokens = new TokenFloor(this.replica);
    this.consensus.onLeaseExpired = (sessionId, term) => this.#expire(sessionId, term);
  }

  /** @throws ClusterError as `Cluster.start` */
  async start(): Promise<void> {
    await this.node.start();
    this.node.groups.start();
    this.#schedule = scheduleBackups(this.replica, this.backups);
  }

  /** Opens the client port, if there is one. @throws ClusterError LISTEN_FAILED */
  async listen(): Promise<void> {
    if (this.#clientPort === undefined) return;
    try {
      await this.replica.listen();
    } catch (cause) {
      const message = `cannot listen on clientPort ${this.#clientPort}: ${(cause as Error).message}`;
      throw new ClusterError('LISTEN_FAILED', message, { cause });
    }
  }

  /**
   * Gives the cluster that this server has bootstrapped its first state.
   *
   * @param predecessor the stopped server whose tree to continue from
   */
  async seed(predecessor: EmbeddedServer | undefined, tokenFloor?: number): Promise<void> {
    // A founder that restarts with a stamp has its first state, and cannot lead without the witness.
    if (this.consensus.status.witness?.stamp !== undefined) return;
    const { replica } = this;
    const { coordinator } = replica.service;
    const until = async (isDone: () => boolean): Promise<void> => {
      if (await replica.waits.until(isDone, FIRST_STATE_MS_MAX)) return;
      throw new ClusterError('TIMED_OUT', 'the new cluster did not accept its first state');
    };
    await until(() => replica.leadership.isServing);
    const source = predecessor?.replica.service.coordinator ?? coordinator;
    const { commands, zxid } = firstStateOf(source, tokenFloor);
    for (const command of commands) this.consensus.propose(command);
    await until(() => lastZxid(coordinator) >= zxid);
  }

  closeSession(sessionId: number): void {
    this.replica.service.inspection.closeSession(sessionId);
  }

  /** Creates a znode. A client's requests would need the event loop. */
  createAtExit(sessionId: number, path: string, data: string): void {
    const [body, command] = [new JuteWriter(), new JuteWriter()];
    const { nodeId } = this.consensus;
    writeCreateRequest(body, { path, data: Buffer.from(data), acls: OPEN_ACL, flags: 0 });
    encodeRequestCommand(command, sessionId, nodeId, OpCode.create, NO_IDENTITIES, body.view());
    this.consensus.propose(command.view());
  }

  /** Ends a session without waiting for its timeout. The entry is void in any other term. */
  #expire(sessionId: number, term: Term): void {
    const { coordinator } = this.replica.service;
    if (sessionId <= lastZxid(coordinator) && !coordinator.sessions.has(sessionId)) return;
    const command = new JuteWriter();
    encodeExpiry(command, sessionId, term);
    this.consensus.propose(command.view());
  }

  async stop(): Promise<void> {
    this.routes.close();
    await Promise.all([this.#schedule?.stop(), this.node.halt()]);
  }
}

function assemble(given: EmbeddedServerOptions, node: NodeFacts): AssembledNode<ZookeeperServer> {
  const { setup, settings, platform, voters, onFatal } = given;
  const log = forReplica(given.log);
  const config = configOf(setup, settings);
  const options = consensusOptionsOf(config, replicaTlsOf(settings.tls));
  const { paceMs } = holdTimesOf(settings);
  const timing = {
    ...options.timing,
    // The leader's event loop renews all sessions, so it must not stay blocked for long.
    blockMsMax: Math.ceil(paceMs / 2),
    restsWhenIdle: true,
    // The `lead` of a group relies on it.
    ...(setup.dataDir !== undefined && { doubtMsMin: holdMsOf(options) }),
  };
  const consensus = platform.createConsensus(
    {
      ...options,
      ...secretOptionsOf(settings),
      storage: setup.dataDir === undefined ? 'memory' : 'disk',
      history: { ...historyBoundsOf(settings), isOnlyForGroups: true },
      promotionChecks: PROMOTION_CHECKS,
      hasWitness: settings.witness !== undefined && settings.discovery !== undefined,
      timing,
    },
    (text, { event, peer }) => log.event(event, text, { peer }),
  );
  const limits = platform.processLimits?.();
  const budgets = limits && replicaBudgets(limits, settings.memoryQuotaBytes);
  const ofService = {
    settings: config,
    // A script leaves a replica without a leader by itself.
    isOnlyServer: true,
    contactAskMs: paceMs / 5,
  };
  return new AssembledNode({
    ...consensus,
    node,
    settings: config,
    system: platform.system,
    resources: budgets && new NodeResources(budgets, log, SYSTEM.nowMs),
    createService: (replica) => new ZookeeperServer({ ...replica.options, ...ofService }, replica),
    votersKept: voters?.kept,
    log,
    onFatal,
  });
}

function configOf(setup: NodeSetup, { clientPort, zone, backups }: AppSettings): ServerConfig {
  const { id, clusterId, peers, start, dataDir } = setup;
  const { host, port } = peers[0]!;
  return completeConfig({
    nodeId: id,
    clusterId,
    start,
    zone,
    backups: backups && resolveBackups(backups),
    dataDir: dataDir ?? 'memory',
    members: peers.map((peer) => ({ ...peer, role: 'voter', clientPort: undefined })),
    peerListen: port === 0 ? undefined : { address: host, port },
    client: { address: '127.0.0.1', port: clientPort },
    timing: TIMING,
    // Scripts have a limit of their own, and those on this machine must not lock out the replica.
    limits: { containerCheckMs: CONTAINER_CHECK_MS, connectionsPerAddressMax: 0 },
  });
}

/** Adapts a server's log events to a replica. */
function forReplica(log: Logger): Logger {
  return {
    ...log,
    event(event, message, fields) {
      // A replica corrects its own address in the member list.
      if (event === 'settings') return;
      // Discovery keeps an empty replica from starting a second cluster.
      if (event === 'mayStartAlone') return;
      // The first state of a cluster arrives the way a backup does.
      if (event === 'backupRestored' && fields?.['sessionsEnded'] === 0) return;
      const isQuota = event === 'limitReached' && fields?.['resource'] === 'data';
      const advice = isQuota ? QUOTA_ADVICE : (ADVICE[event] ?? fields?.['advice']);
      if (ROUTINE_EVENTS.has(event)) log.info(message, { ...fields, event });
      else log.event(event, message, { ...fields, advice });
    },
  };
}
