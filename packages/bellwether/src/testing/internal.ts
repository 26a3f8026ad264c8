/** The names of `bellwether/internal`. */
export type { LogFields, Logger } from '../common/log/logger.ts';
export { LOG_EVENTS } from '../common/log/log-events.ts';
export type { ClientSocket } from '../zookeeper/connections/client-socket.ts';
export { encodeExpiry, readExpiry, type Expiry } from '../zookeeper/sessions/expiry-command.ts';
export { SERVER_LIMITS } from '../zookeeper/limits.ts';
export { completeConfig, type GivenConfig } from '../config/complete-config.ts';
export type { ReadGuarantee, ServerConfig } from '../zookeeper/server-config.ts';
export { NODE_LIMITS } from '../node/limits.ts';
export type { Replica } from '../node/replica.ts';
export { zookeeperReplica, type ZookeeperServer } from '../zookeeper/zookeeper-server.ts';
export type { ZookeeperServerOptions } from '../zookeeper/zookeeper-server-options.ts';

export { realTime } from '@bellwether/basics';
export { openApp, type App } from '../app/app.ts';
export { EmbeddedBackend } from '../app/embedded/embedded-backend.ts';
export type { Platform, ReplicaNode } from '../app/embedded/platform.ts';
export type { HostProcess, ProcessEnd, Work } from '../objects/crashes/host-process.ts';
export { loggerFor } from '../app/log.ts';

export type { MapEntryRow, MapRow, MapsPage } from '../app/handler/map-questions.ts';
export type { DatabaseRow, DatabasesPage } from '../node/dashboard/databases.ts';
export type { FailoversJson } from '../node/reports/failover-report.ts';
export type { NodeHealth } from '../remote/cluster-check/node-health.ts';
export type { ClusterSeen, NodeSeen } from '../node/dashboard/cluster-watch.ts';
export type { GroupRow, GroupsPage } from '../node/dashboard/groups.ts';
export type { GroupElsewhere, LiveNode } from '../node/dashboard/live-stream.ts';
export type { OutlookReport } from '../zookeeper/dashboard/tree-view.ts';
export type { Who } from '../node/dashboard/questions.ts';
export type { SearchResult } from '../zookeeper/dashboard/search.ts';
export type { SessionRow, SessionsPage } from '../zookeeper/dashboard/sessions.ts';
export type { ChildrenPage, ChildRow, ZnodeShown } from '../zookeeper/dashboard/znodes.ts';
export type { ClusterLoadReport } from '../zookeeper/load/cluster-load.ts';
export type { ContenderRow } from '../zookeeper/recipes/contenders.ts';
export type { JobRow, JobsReport } from '../zookeeper/recipes/jobs.ts';
export type { LockRow, LocksReport } from '../zookeeper/recipes/locks.ts';
export type { ItemRow, QueueItemsReport } from '../zookeeper/recipes/queue-items.ts';
export type { FailureRow, QueueRow, QueuesReport } from '../zookeeper/recipes/queues.ts';
export type { InstanceRow, ServiceRow, ServicesReport } from '../zookeeper/recipes/services.ts';
