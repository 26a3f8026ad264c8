import { realTime } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { EXIT_FATAL } from '../common/exit-codes.ts';
import { createLogger, type Logger } from '../common/log/logger.ts';
import { withServerIds } from '../common/server-id.ts';
import { logFatalError } from '../node/log/zookeeper-lines.ts';
import type { NodeCondition } from '../node/probes/node-condition.ts';
import { processLimits, serverBudgets } from '../node/resources/budgets.ts';
import { NodeResources } from '../node/resources/node-resources.ts';
import { type RunningNode, startNode } from '../node/start-node.ts';
import { mibText } from '../remote/reports/quota-view.ts';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import { zookeeperProtocol } from '../zookeeper/zookeeper-protocol.ts';
import type { ZookeeperServer } from '../zookeeper/zookeeper-server.ts';

/**
 * A service that has lost its consensus exits after this delay. Freeing a large heap keeps a core
 * busy, which other nodes on the same machine may need to elect a leader.
 */
const EXIT_DELAY_MS = 300;

export type RunningServer = RunningNode<ZookeeperServer>;

export interface StartedServer {
  readonly server: RunningServer;
  /** Resolves if the node has given up a cluster of its own, and rejoins once it is restarted. */
  readonly mustRestart: Promise<void>;
}

/**
 * Starts a node that serves ZooKeeper's protocol and owns its process: a fatal error ends it.
 *
 * @param condition for a caller that reports on the node while it starts
 * @throws when a port is in use or the data directory cannot be opened
 */
export async function startServer(
  config: ServerConfig,
  condition: NodeCondition,
): Promise<StartedServer> {
  const log = createLogger(config.log, 'server');
  const protocol = zookeeperProtocol(config, log, async (node) => {
    const { predictFor } = await import('../tools/plan/predict.ts');
    return predictFor(node);
  });
  let restart: () => void;
  const mustRestart = new Promise<void>((resolve) => (restart = resolve));
  const onFatal = (error: Error): void => {
    if (isClusterError(error, 'SPLIT_CLUSTER')) {
      log.event('rejoining', withServerIds(error.message));
      return restart();
    }
    logFatalError(log, error, config);
    if (!isClusterError(error, 'CONSENSUS_FAILED')) process.exit(EXIT_FATAL);
    realTime.setTimeout(() => process.exit(EXIT_FATAL), EXIT_DELAY_MS);
  };
  const resources = resourcesOf(config, log);
  const server = await startNode({
    config,
    protocol,
    log,
    resources,
    consensusAs: 'process',
    condition,
    onFatal,
  });
  return { server, mustRestart };
}

function resourcesOf({ limits, security }: ServerConfig, log: Logger): NodeResources {
  const given = processLimits();
  const clients = security?.clients === undefined ? 'plaintext' : 'tls';
  const budgets = serverBudgets(given, limits.memoryQuotaBytes, clients);
  log.event('limits', 'resource limits', {
    memory: mibText(given.memoryBytes),
    memoryQuota: budgets.data < Infinity ? mibText(budgets.data) : 'off',
    descriptors: given.descriptors < Infinity ? given.descriptors : undefined,
    connectionsMax: Math.min(budgets.connections, budgets.descriptors, limits.connectionsMax),
  });
  return new NodeResources(budgets, log, () => realTime.nowMs());
}
