import { randomBytes } from 'node:crypto';
import { seedPathHashes } from '@bellwether/coordination';
import type { Logger } from '../common/log/logger.ts';
import type { Protocol } from '../node/protocol.ts';
import { zookeeperCommands } from './admin/admin-commands.ts';
import { AuditLog } from './audit/audit-log.ts';
import { ClusterBackups } from './backups/cluster-backups.ts';
import { Dashboard } from './dashboard/dashboard.ts';
import type { Predict } from './dashboard/tree-view.ts';
import { serverHosting } from './dashboard/server-hosting.ts';
import { zookeeperMetricsText } from './metrics/zookeeper-metrics.ts';
import type { ServerConfig } from './server-config.ts';
import { viewExchange } from './view-exchange.ts';
import { ZookeeperServer } from './zookeeper-server.ts';

/**
 * ZooKeeper's protocol for one node: its service, admin commands, dashboard, metrics and backups.
 *
 * @param predict computes the dashboard's availability forecast
 */
export function zookeeperProtocol(
  config: ServerConfig,
  log: Logger,
  predict: Predict,
): Protocol<ZookeeperServer> {
  const audit = config.audit && new AuditLog(config.audit, config.nodeId, log);
  seedPathHashes(randomBytes(4).readInt32LE());
  return {
    createService: (replica, tls) => {
      const { groupName } = replica.settings;
      const settings = { ...config, ...replica.settings, ...(groupName && NAMED_GROUP) };
      const groupAudit = groupName === undefined ? audit : audit?.ofGroup(groupName);
      return new ZookeeperServer({ ...replica.options, settings, audit: groupAudit, tls }, replica);
    },
    extend: (defaultGroup, groups) => {
      const { service } = defaultGroup;
      const backups = new ClusterBackups(groups);
      return {
        commands: zookeeperCommands(backups),
        createPages: () => new Dashboard(service, predict, serverHosting(groups)),
        metricsText: zookeeperMetricsText(service.inspection, groups),
        backups,
        onStarted: (result) => audit?.onStarted(result),
        close: () => audit?.close(),
      };
    },
    discovery: viewExchange(config, log),
  };
}

/** A named group has one port, and its members follow those of the cluster. */
const NAMED_GROUP = { linearizablePort: undefined, reconfig: 'refused' } as const;
