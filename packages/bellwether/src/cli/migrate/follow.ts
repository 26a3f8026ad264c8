import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { exitPromptly, startConsensusAhead } from '@bellwether/cluster/internal';
import { createLogger } from '../../common/log/logger.ts';
import { setCommandTarget } from '../../common/printed-commands.ts';
import { onStopSignals, ignoreClosedOutput } from '../../common/stop-signals.ts';
import { loadConfig } from '../../config/load-config.ts';
import { withPeerSecret } from '../../config/peer-secret.ts';
import { renewalCheck } from '../../node/check-keys.ts';
import type { RunningServer } from '../../serve/start-server.ts';
import { NodeSecurity } from '../../tls/node-security.ts';
import { LeaderDialer } from '../../tools/takeover/dial-leader.ts';
import { FollowingNode } from '../../tools/takeover/following-node.ts';
import { readOldServers } from '../../tools/takeover/old-servers.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { withFileErrors } from '../file-work.ts';
import { logFindings, logReopenings, runNode } from '../serve/serve.ts';
import { asArgument, linkOf, type LinkOptions } from './takeover-link.ts';

export interface FollowOptions extends LinkOptions {
  readonly zookeeperData?: readonly string[];
  readonly plainQuorum: boolean;
}

/**
 * Follows ZooKeeper until the takeover, then runs the node until it is stopped.
 *
 * @throws ConfigError; UserError
 */
export async function follow(hosts: string, options: FollowOptions): Promise<number> {
  const servers = asArgument(() => readOldServers(hosts));
  setCommandTarget({ '--config': resolve(options.config) });
  const loaded = withPeerSecret(loadConfig(options.config), options.config);
  const { config } = loaded;
  const link = linkOf(config, options);
  const log = createLogger(config.log, 'follow');
  // The warning that ZooKeeper's data is not read applies only to `serve`.
  const warnings = loaded.warnings.filter(({ code }) => code !== 'unreadZooKeeperData');
  logFindings({ ...loaded, warnings }, log);
  logReopenings(log);
  ignoreClosedOutput();
  const security =
    config.security &&
    new NodeSecurity(config.security, log, renewalCheck(config), (keys) => dialer.renew(keys));
  const peers = security?.peers;
  const dialer: LeaderDialer = new LeaderDialer(
    peers?.call === 'tls' && !options.plainQuorum ? peers : undefined,
  );
  const keyFault = (): string | undefined => security?.fault;
  const oldPaths = options.zookeeperData ?? oldPathsBeside(config, options.config);
  let server: RunningServer | undefined;
  const isServing = (): boolean => server?.defaultGroup.leadership.isServing ?? false;
  // The data on disk is crash-safe.
  const leaveSignals = onStopSignals(() => void exitPromptly());
  const node = new FollowingNode({ link, servers, oldPaths, dialer, log, isServing, keyFault });
  startConsensusAhead();
  await withFileErrors(() => node.run()).finally(leaveSignals);
  // The server watches the files from here on.
  security?.close();
  return await runNode(config, { supervised: false, onStarted: (started) => (server = started) });
}

/** A node started from a zoo.cfg keeps its directories inside ZooKeeper's. */
function oldPathsBeside(
  { dataDir, dataLogDir = dataDir }: ServerConfig,
  file: string,
): readonly string[] {
  const snapshots = join(dirname(dataDir), 'version-2');
  if (!existsSync(snapshots)) return [];
  // A new 3.4 server has no snapshot, so only its zoo.cfg links the two directories.
  const hasSnapshot = readdirSync(snapshots).some((name) => name.startsWith('snapshot.'));
  return hasSnapshot ? [...new Set([dirname(dataDir), dirname(dataLogDir)])] : [file];
}
