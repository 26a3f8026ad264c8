import type { AddressInfo } from 'node:net';
import {
  type NodeConsensus,
  nodeConsensus,
  type OnEvent,
  type PeerTls,
  problemsInWitness,
  ProcessChannel,
} from '@bellwether/cluster/internal';
import { assert } from '../common/assert.ts';
import { EXIT_USAGE } from '../common/exit-codes.ts';
import { createLogger, type Logger } from '../common/log/logger.ts';
import { UserError } from '../common/user-error.ts';
import { NodeSecurity } from '../tls/node-security.ts';
import { AdminServer } from './admin/admin-server.ts';
import { withDiscovered } from './discovery/discover.ts';
import { StartupPorts } from './discovery/startup-ports.ts';
import type { NodeGroups } from './groups/node-groups.ts';
import type { HttpListener } from './http/http-listener.ts';
import { awaitOwnName, listenWithRetry } from './listen-retry.ts';
import { MetricsServer } from './metrics/metrics-server.ts';
import { additionAdvice } from './members/unadded-nodes.ts';
import type { NodeConfig } from './node-config.ts';
import { NodeCondition } from './probes/node-condition.ts';
import { probeListener } from './probes/probe-routes.ts';
import type { ProtocolService } from './protocol-service.ts';
import type { NodeExtension, Protocol } from './protocol.ts';
import type { NodeFacts, Replica } from './replica.ts';
import type { NodeResources } from './resources/node-resources.ts';
import { serverIdOf } from '../common/server-id.ts';
import { AssembledNode } from './assembled-node.ts';
import { renewalCheck } from './check-keys.ts';
import { consensusOptionsOf } from './consensus-options.ts';
import { consensusLines } from './log/consensus-lines.ts';
import { scheduleBackups } from './scheduled-backups.ts';

export interface NodeOptions<S extends ProtocolService> {
  readonly config: NodeConfig;
  readonly protocol: Protocol<S>;
  readonly log: Logger;
  /** Where the consensus runs: in a child process or in a worker thread. */
  readonly consensusAs: 'process' | 'thread';
  /** For a caller that reports on the node while it starts. */
  readonly condition?: NodeCondition;
  /** Default: no limits. */
  readonly resources?: NodeResources | undefined;
  /** The node cannot continue. Its clients are disconnected when this returns. */
  readonly onFatal: (error: Error) => void;
}

export interface RunningNode<S extends ProtocolService = ProtocolService> {
  readonly defaultGroup: Replica<S>;
  readonly groups: NodeGroups<S>;
  /** The bound addresses: a configured port 0 is replaced by the real one. */
  readonly clientAddress: AddressInfo;
  readonly adminAddress: AddressInfo | undefined;
  readonly healthAddress: AddressInfo | undefined;
  readonly metricsAddress: AddressInfo | undefined;
  /**
   * Transfers leadership if this node has it, answers the requests in flight, disconnects the
   * clients, and closes the data directory. After `onFatal`, it only closes what is still open.
   */
  stop(): Promise<void>;
}

/**
 * Starts a node that serves a protocol. It waits until its own host names resolve.
 *
 * @throws when a port is in use or the data directory cannot be opened
 */
export async function startNode<S extends ProtocolService>(
  options: NodeOptions<S>,
): Promise<RunningNode<S>> {
  const { config: given, protocol, log, condition = new NodeCondition() } = options;
  const [problem] = problemsInWitness(given.witness);
  if (problem !== undefined) throw new UserError(problem, EXIT_USAGE);
  condition.onStarting();
  // The probes answer first, so that a long start is not mistaken for a dead node.
  const health = given.health && probeListener(given.health, given, condition, log);
  const ports = new StartupPorts(protocol.discovery, condition);
  const reports = { log, condition };
  try {
    await awaitOwnName(given.health?.address, reports);
    await listenWithRetry(() => health?.listen(), reports);
    // These ports open after the consensus starts, and a node must not vote long before it serves.
    const places = [given.client, given.security?.clients?.listen, given.admin, given.metrics];
    for (const host of new Set(
      places.map((place) => (place?.port === undefined ? undefined : place.address)),
    ))
      await awaitOwnName(host, reports);
    const config = await withDiscovered(given, { log, condition, ports });
    const node = new Node({ ...options, config, condition }, health);
    await node.start(ports);
    return node;
  } catch (error) {
    await Promise.all([health?.close(), ports.close()]);
    throw error;
  }
}

function consensusOf(
  { config, consensusAs, condition }: Omit<NodeOptions<ProtocolService>, 'protocol'>,
  tls: PeerTls | undefined,
): NodeConsensus {
  const write = consensusLines(createLogger(config.log, 'consensus'), serverIdOf(config.nodeId));
  const onEvent: OnEvent = (text, note) => {
    const advice = note.event === 'notAdded' && note.peer && additionAdvice(config, note.peer);
    write(advice ? `${text}: ${advice}` : text, note);
    condition?.onEvent(text, note);
  };
  const common = consensusOptionsOf(config, tls);
  const listenOn = common.listenOn && { ...common.listenOn, ifUnresolved: 'wait' as const };
  const options = { ...common, listenOn };
  const channel = consensusAs === 'process' ? new ProcessChannel(options) : undefined;
  return nodeConsensus(options, onEvent, channel);
}

class Node<S extends ProtocolService> implements RunningNode<S> {
  readonly defaultGroup: Replica<S>;
  readonly groups: NodeGroups<S>;
  readonly #condition: NodeCondition;
  readonly #node: AssembledNode<S>;
  readonly #extension: NodeExtension<S>;
  readonly #security: NodeSecurity | undefined;
  readonly #health: HttpListener | undefined;
  #admin: AdminServer<S> | undefined;
  #metrics: MetricsServer | undefined;
  #schedule: ReturnType<typeof scheduleBackups>;
  #clientAddress: AddressInfo | undefined;
  #hasFailed = false;

  constructor(
    options: NodeOptions<S> & { readonly condition: NodeCondition },
    health: HttpListener | undefined,
  ) {
    const { config, protocol, log, condition, resources } = options;
    const check = renewalCheck(config, () => this.defaultGroup.members.configs);
    const security =
      config.security &&
      new NodeSecurity(config.security, log, check, (keys) =>
        this.#node.consensus.renewCertificates(keys),
      );
    const node = new AssembledNode({
      ...consensusOf(options, security?.peers),
      settings: config,
      log,
      resources,
      node: this.#facts(),
      createService: (replica) => protocol.createService(replica, security?.clients),
      onFatal: (error) => {
        this.#hasFailed = true;
        options.onFatal(error);
      },
    });
    this.#node = node;
    this.#condition = condition;
    this.#security = security;
    this.#health = health;
    this.defaultGroup = node.defaultGroup;
    this.groups = node.groups;
    this.#extension = protocol.extend(this.defaultGroup, this.groups);
    condition.observe(this.defaultGroup, this.groups);
  }

  get clientAddress(): AddressInfo {
    assert(this.#clientAddress !== undefined, 'the node has started');
    return this.#clientAddress;
  }

  get adminAddress(): AddressInfo | undefined {
    return this.#admin?.address;
  }

  get healthAddress(): AddressInfo | undefined {
    return this.#health?.address;
  }

  get metricsAddress(): AddressInfo | undefined {
    return this.#metrics?.address;
  }

  async start(ports: StartupPorts): Promise<void> {
    await this.#node.start();
    this.#condition.onNameWait(undefined);
    try {
      this.#node.consensus.useWitness(this.defaultGroup.settings.witness);
      await this.#openHttpPorts();
      await ports.close();
      this.#clientAddress = await this.#listen(() => this.defaultGroup.listen());
      this.groups.start(this.#clientAddress);
      const { backups } = this.#extension;
      this.#schedule = scheduleBackups(this.defaultGroup, backups);
      this.#node.consensus.watchOtherClusters(() => backups?.contents === 'empty');
      this.#condition.onStarted();
      this.#extension.onStarted?.('success');
    } catch (error) {
      this.#extension.onStarted?.('failure');
      this.#condition.onStopping();
      await this.#halt();
      throw error;
    }
  }

  async stop(): Promise<void> {
    // First, so that load balancers send no new clients while the connected ones leave.
    this.#condition.onStopping();
    const saved = this.#schedule?.stop();
    await (this.#hasFailed ? this.#halt() : this.#leave());
    await Promise.all([saved, this.#extension.close?.()]);
    await this.#health?.close();
  }

  async #leave(): Promise<void> {
    this.#node.consensus.announceStop('shutdown');
    const outcome = await this.defaultGroup.handOver();
    if (outcome !== 'not leading') {
      this.defaultGroup.options.log.event('handedOver', `leadership: ${outcome}`);
    }
    await this.groups.stop();
    await this.#closeHelpers();
    await this.defaultGroup.close();
    await this.#node.consensus.stop();
  }

  async #halt(): Promise<void> {
    await Promise.all([this.#node.halt(), this.#closeHelpers()]);
  }

  #facts(): NodeFacts {
    return {
      certificates: () => this.#security?.certificates ?? [],
      keyFault: () => this.#security?.fault,
      adminAddress: () => this.#admin?.reportedAddress,
      backups: () => this.#schedule?.status,
    };
  }

  async #openHttpPorts(): Promise<void> {
    const { defaultGroup, groups } = this;
    const { admin, metrics } = defaultGroup.settings;
    const { commands = [], createPages, metricsText } = this.#extension;
    const parts = { defaultGroup, groups, commands, tls: this.#security?.admin };
    this.#admin = admin && new AdminServer(admin, { ...parts, pages: createPages?.() });
    this.#metrics = metrics && new MetricsServer(metrics, defaultGroup, metricsText);
    await this.#listen(() => this.#admin?.listen());
    await this.#listen(() => this.#metrics?.listen());
  }

  #listen<T>(listen: () => T): Promise<Awaited<T>> {
    const { log } = this.defaultGroup.options;
    return listenWithRetry(listen, { log, condition: this.#condition });
  }

  async #closeHelpers(): Promise<void> {
    this.#security?.close();
    await Promise.all([this.#metrics?.close(), this.#admin?.close()]);
  }
}
