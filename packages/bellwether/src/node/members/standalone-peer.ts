import { readIdentity, RealFileSystem } from '@bellwether/storage';
import type { Logger } from '../../common/log/logger.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { nameOf } from '../../remote/ask-word.ts';
import type { ViewExchange } from '../discovery/startup-ports.ts';
import type { NodeConfig } from '../node-config.ts';
import { configuredPeer } from '../own-address.ts';

const ANSWER_MS_MAX = 1_000;

/**
 * A listed peer that still runs without `peers` has data but no peer port, so the consensus would
 * take it for a node that is down. A node without a cluster therefore asks the client ports, and
 * makes the first election wait for such a peer.
 */
export async function awaitingStandalonePeers(
  config: NodeConfig,
  exchange: ViewExchange,
  log: Logger,
): Promise<NodeConfig> {
  const { members, nodeId, start, discovery, dataDir } = config;
  const others = members.filter(({ id }) => id !== nodeId);
  if (others.length === 0 || start === 'joins' || discovery || hasIdentity(dataDir)) return config;
  const untilMs = performance.now() + ANSWER_MS_MAX;
  const isStandalone = async (peer: number): Promise<boolean> => {
    const server = configuredPeer(config, peer);
    if (server === undefined) return false;
    const { view } = await exchange.ask(server, untilMs);
    if (view?.node !== serverIdOf(peer) || view.mode !== 'standalone') return false;
    const text = `node ${view.node} runs as a single server at ${nameOf(server)}, so this node does not bootstrap a cluster`;
    const advice = `unless node ${view.node} has them already, give it the same peers and TLS settings as this node, and restart it`;
    log.event('founderAwaited', text, { advice });
    return true;
  };
  const found = await Promise.all(others.map(({ id }) => isStandalone(id)));
  return found.includes(true) ? { ...config, firstElection: 'all' } : config;
}

function hasIdentity(dataDir: string): boolean {
  try {
    return readIdentity(new RealFileSystem(), dataDir) !== undefined;
  } catch {
    // The consensus reports a directory that cannot be read.
    return true;
  }
}
