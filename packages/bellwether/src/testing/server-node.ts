import type { Leadership } from '@bellwether/cluster';
import { nodeConsensus } from '@bellwether/cluster/internal';
import { createLogger } from '../common/log/logger.ts';
import { completeConfig } from '../config/complete-config.ts';
import { consensusLines } from '../node/log/consensus-lines.ts';
import { consensusOptionsOf } from '../node/consensus-options.ts';
import type { Replica } from '../node/replica.ts';
import { SYSTEM } from '../node/system.ts';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import { ZookeeperServer } from '../zookeeper/zookeeper-server.ts';
import { AssembledNode } from '../node/assembled-node.ts';
import type { ClientPort } from './client-port.ts';
import type { NodePlan, RunningNode } from './ensemble.ts';
import { LOOPBACK } from './ports.ts';

export interface ServerNodeOptions {
  /** The client ports of all nodes, in ID order. */
  readonly ports: readonly ClientPort[];
  readonly onLog: ((line: string) => void) | undefined;
}

/**
 * A server node inside the test's process: the production service and consensus, without the parts
 * of `startServer` that own a process, such as its exit on failure and its HTTP ports.
 */
export class ServerNode implements RunningNode {
  readonly id: number;
  readonly #port: ClientPort;
  readonly #node: AssembledNode<ZookeeperServer>;
  readonly #replica: Replica<ZookeeperServer>;

  private constructor(plan: NodePlan, { ports, onLog }: ServerNodeOptions) {
    const { id, partitionTable } = plan;
    const settings = settingsOf(plan, ports);
    const sink = { write: (line: string) => onLog?.(line.trimEnd()), nowMs: SYSTEM.wallMs };
    const log = createLogger(settings.log, `node-${id}`, sink);
    const options = { ...consensusOptionsOf(settings, undefined), partitionTable };
    this.id = id;
    this.#port = ports[id - 1]!;
    this.#node = new AssembledNode({
      ...nodeConsensus(options, consensusLines(log, id)),
      settings,
      log,
      createService: (replica) => new ZookeeperServer({ ...replica.options, settings }, replica),
      onFatal: (error) => {
        this.#port.accept = undefined;
        plan.onFailed(error);
      },
    });
    this.#replica = this.#node.defaultGroup;
  }

  static async start(plan: NodePlan, options: ServerNodeOptions): Promise<ServerNode> {
    const node = new ServerNode(plan, options);
    try {
      await node.#node.start();
      await node.#replica.listen();
    } catch (error) {
      await node.stop();
      throw error;
    }
    node.#port.accept = (socket) => node.#replica.service.accept(socket);
    return node;
  }

  get address(): string {
    return this.#port.address;
  }

  /** Not serving until `srvr` and the other reports, which lag a little, say so too. */
  get leadership(): Leadership {
    const { leadership, mode } = this.#replica;
    return { ...leadership, isServing: leadership.isServing && mode !== undefined };
  }

  get appliedIndex(): number {
    return this.#replica.service.coordinator.lastAppliedIndex;
  }

  hasSession(sessionId: number): boolean {
    return this.#replica.service.coordinator.sessions.has(sessionId);
  }

  /** Proposes the end of the session. */
  closeSession(sessionId: number): void {
    this.#replica.service.inspection.closeSession(sessionId);
  }

  /** Closes the connections of one session, or all of them. */
  dropConnections(sessionId: number | undefined): void {
    for (const connection of this.#replica.service.inspection.connections()) {
      const ids = [connection.sessionId, connection.greeting?.sessionId];
      if (sessionId === undefined || ids.includes(sessionId)) connection.destroy();
    }
  }

  stop(): Promise<void> {
    this.#port.accept = undefined;
    return this.#node.halt();
  }
}

function settingsOf(
  { id, peers, clusterId, dataDir }: NodePlan,
  ports: readonly ClientPort[],
): ServerConfig {
  const peerPort = peers[id - 1]!.port;
  return completeConfig({
    nodeId: id,
    clusterId,
    dataDir,
    members: peers.map((peer, index) => ({
      ...peer,
      role: 'voter',
      clientAddress: LOOPBACK,
      clientPort: ports[index]!.port,
    })),
    peerListen: peers.length === 1 ? undefined : { address: LOOPBACK, port: peerPort },
    // The service needs a port of its own, although clients arrive through the ClientPort.
    client: { address: LOOPBACK, port: 0 },
    // All clients of a test have the same address.
    limits: { connectionsPerAddressMax: 0 },
  });
}
