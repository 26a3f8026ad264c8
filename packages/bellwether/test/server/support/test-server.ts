import { randomBytes } from 'node:crypto';
import { createLogger, type Logger, type LogSink } from '../../../src/common/log/logger.ts';
import { completeConfig, type GivenConfig } from '../../../src/config/complete-config.ts';
import { type AdminPages, AdminServer } from '../../../src/node/admin/admin-server.ts';
import { MetricsServer } from '../../../src/node/metrics/metrics-server.ts';
import type { AdminConfig, MetricsConfig } from '../../../src/node/node-config.ts';
import type { Replica } from '../../../src/node/replica.ts';
import { type Budgets, NO_BUDGETS } from '../../../src/node/resources/budgets.ts';
import { NodeResources } from '../../../src/node/resources/node-resources.ts';
import { renewalCheck } from '../../../src/node/check-keys.ts';
import { NodeSecurity } from '../../../src/tls/node-security.ts';
import { zookeeperCommands } from '../../../src/zookeeper/admin/admin-commands.ts';
import { AuditLog } from '../../../src/zookeeper/audit/audit-log.ts';
import { zookeeperMetricsText } from '../../../src/zookeeper/metrics/zookeeper-metrics.ts';
import { FOUR_LETTER_WORDS } from '../../../src/zookeeper/reports/four-letter-words.ts';
import type { ServerConfig } from '../../../src/zookeeper/server-config.ts';
import type { ZookeeperServer } from '../../../src/zookeeper/zookeeper-server.ts';
import { zookeeperReplica } from '../../../src/zookeeper/zookeeper-server.ts';
import { LoopbackConsensus } from './loopback-consensus.ts';
import { TestClient } from './test-client.ts';

/** The settings that a test may override. */
export type TestSettings = Partial<GivenConfig> & {
  readonly budgets?: Partial<Budgets>;
  readonly contactAskMs?: number;
};

function configOf(given: TestSettings): ServerConfig {
  return completeConfig({
    nodeId: 1,
    dataDir: '/nonexistent',
    members: [],
    reconfig: 'allowed',
    fourLetterWords: FOUR_LETTER_WORDS,
    ...given,
    client: { address: '127.0.0.1', port: given.client?.port ?? 0 },
    session: { timeoutMsMin: 4_000, timeoutMsMax: 40_000 },
    limits: {
      connectionsPerAddressMax: 0,
      connectionsMax: 0,
      watchesPerSessionMax: 0,
      ...given.limits,
    },
    timing: { electionTicksMin: 40 },
  });
}

/** When the tests' clock is at 0: 14 November 2023, 22:13:20 UTC. */
const WALL_MS = 1_700_000_000_000;

/** A server on a single-node consensus, with a clock that tests advance. */
export class TestServer {
  readonly lines: string[] = [];
  readonly fatal: Error[] = [];
  readonly replica: Replica<ZookeeperServer>;
  readonly server: ZookeeperServer;
  readonly consensus: LoopbackConsensus;
  readonly log: Logger;
  readonly audit: AuditLog | undefined;
  readonly security: NodeSecurity | undefined;
  /** Set by `start`. */
  port = 0;
  nowMs = 1_000;
  /** The offset of the machine's wall clock. */
  wallAheadMs = 0;
  readonly #clients: TestClient[] = [];
  #admin: AdminServer<ZookeeperServer> | undefined;
  #timer: { readonly intervalMs: number; readonly action: () => void; leftMs: number } | undefined;

  private constructor({ budgets, contactAskMs, ...settings }: TestSettings) {
    const sink: LogSink = { write: (line) => this.lines.push(line), nowMs: () => 0 };
    const config = configOf(settings);
    const log = createLogger({ level: 'debug', format: 'text' }, 'server', sink);
    this.log = log;
    this.audit = config.audit && new AuditLog(config.audit, config.nodeId, log);
    this.security = config.security && new NodeSecurity(config.security, log, renewalCheck(config));
    this.consensus = new LoopbackConsensus();
    this.replica = zookeeperReplica({
      consensus: this.consensus,
      settings: config,
      log,
      resources: budgets && new NodeResources({ ...NO_BUDGETS, ...budgets }, log, () => this.nowMs),
      audit: this.audit,
      contactAskMs,
      tls: this.security?.clients,
      node: {
        keyFault: () => this.security?.fault,
        certificates: () => this.security?.certificates ?? [],
        adminAddress: () => this.#admin?.reportedAddress,
      },
      nowMs: () => this.nowMs,
      wallMs: () => this.wallMs,
      randomBytes,
      every: (intervalMs, action) => {
        this.#timer = { intervalMs, action, leftMs: intervalMs };
        return () => undefined;
      },
      soon: (action) => void setImmediate(action),
      onFatal: (error) => this.fatal.push(error),
    });
    this.server = this.replica.service;
    this.consensus.start(this.replica);
  }

  get wallMs(): number {
    return WALL_MS + this.nowMs + this.wallAheadMs;
  }

  /** Leading, and listening on a free port. */
  static start(settings: TestSettings = {}): Promise<TestServer> {
    const server = new TestServer(settings);
    server.consensus.lead();
    return server.#listening();
  }

  /** Like `start`, for a server that has never known a leader. */
  static startLeaderless(settings: TestSettings = {}): Promise<TestServer> {
    const server = new TestServer(settings);
    server.consensus.hold();
    return server.#listening();
  }

  async #listening(): Promise<this> {
    this.port = (await this.replica.listen()).port;
    this.audit?.onStarted('success');
    return this;
  }

  /** A client with a session of its own. */
  async client(request: Parameters<TestClient['connect']>[0] = {}): Promise<TestClient> {
    const client = this.stranger();
    await client.connect(request);
    return client;
  }

  /** A connected client that has not sent its handshake. */
  stranger(): TestClient {
    const client = new TestClient(this.port);
    this.#clients.push(client);
    return client;
  }

  /** An admin server that is not listening yet. The caller closes it. */
  admin(config: AdminConfig, pages?: AdminPages): AdminServer<ZookeeperServer> {
    const parts = { defaultGroup: this.replica, commands: zookeeperCommands(undefined), pages };
    this.#admin = new AdminServer(config, { ...parts, tls: this.security?.admin });
    return this.#admin;
  }

  /** A metrics server that is not listening yet. The caller closes it. */
  metrics(config: MetricsConfig): MetricsServer {
    const noGroups = { records: new Map(), replicaOf: () => undefined };
    const text = zookeeperMetricsText(this.server.inspection, noGroups);
    return new MetricsServer(config, this.replica, text);
  }

  /** Advances time in steps of the server's tick. */
  pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += 100) {
      this.nowMs += 100;
      const timer = this.#timer!;
      if ((timer.leftMs -= 100) > 0) continue;
      timer.leftMs = timer.intervalMs;
      timer.action();
    }
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.socket.destroy();
    await this.replica.close();
    await this.consensus.stop();
    await this.audit?.close();
    this.security?.close();
  }
}
