import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { startConsensusAhead } from '@bellwether/cluster/internal';
import { EXIT_DONE } from '../../common/exit-codes.ts';
import { createLogger } from '../../common/log/logger.ts';
import { onStopSignals, outliveReaders } from '../../common/stop-signals.ts';
import { loadConfig } from '../../config/load-config.ts';
import type { RunningServer } from '../../node/start-node.ts';
import { LeaderDialer } from '../../tools/takeover/dial-leader.ts';
import { FollowingNode } from '../../tools/takeover/following-node.ts';
import { readOldServers } from '../../tools/takeover/old-servers.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { explainingFiles } from '../moving-trouble.ts';
import { logFindings, runNode } from '../serve/serve.ts';
import { asArgument, linkOf, type LinkOptions } from './takeover-link.ts';

export interface FollowOptions extends LinkOptions {
  readonly zookeeperData?: readonly string[];
  readonly plainQuorum: boolean;
}

/**
 * Follows until the takeover, and then runs the node until it is told to stop.
 *
 * @throws ConfigError; UserError
 */
export async function follow(hosts: string, options: FollowOptions): Promise<number> {
  const servers = asArgument(() => readOldServers(hosts));
  const loaded = loadConfig(options.config);
  const { config } = loaded;
  const link = linkOf(config, options);
  const log = createLogger(config.log, 'follow');
  // That ZooKeeper's data is not read holds for `serve` alone.
  const warnings = loaded.warnings.filter(({ what }) => !what.startsWith('data of a ZooKeeper'));
  logFindings({ ...loaded, warnings }, log);
  outliveReaders();
  const peers = config.security?.peers;
  const dialer = new LeaderDialer(
    peers?.call === 'tls' && !options.plainQuorum ? peers : undefined,
    log,
  );
  const oldPaths = options.zookeeperData ?? oldPathsBeside(config, options.config);
  let server: RunningServer | undefined;
  const isServing = (): boolean => server?.status().isServing ?? false;
  // What is on disk bears an end at any moment.
  const leaveSignals = onStopSignals(() => process.exit(EXIT_DONE));
  const node = new FollowingNode({ link, servers, oldPaths, dialer, log, isServing });
  startConsensusAhead();
  await explainingFiles(() => node.run()).finally(leaveSignals);
  return await runNode(config, { supervised: false, onStarted: (started) => (server = started) });
}

/** A node that is started with a zoo.cfg has its directories within those of ZooKeeper. */
function oldPathsBeside(
  { dataDir, dataLogDir = dataDir }: ServerConfig,
  file: string,
): readonly string[] {
  const snapshots = join(dirname(dataDir), 'version-2');
  if (!existsSync(snapshots)) return [];
  // A young 3.4 has no snapshot: only its settings say that the two directories belong together.
  const hasSnapshot = readdirSync(snapshots).some((name) => name.startsWith('snapshot.'));
  return hasSnapshot ? [...new Set([dirname(dataDir), dirname(dataLogDir)])] : [file];
}
