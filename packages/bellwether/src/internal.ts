/**
 * The service of a node without its sockets and timers, for the simulator.
 *
 * @internal
 */
export type { LogFields, Logger } from './common/log/logger.ts';
export { LOG_EVENTS } from './common/log/log-events.ts';
export type { ClientSocket } from './zookeeper/connections/client-socket.ts';
export { encodeExpiry, readExpiry, type Expiry } from './zookeeper/sessions/expiry-command.ts';
export { SERVER_LIMITS } from './zookeeper/limits.ts';
export { completeConfig, type GivenConfig } from './config/complete-config.ts';
export type { ReadGuarantee, ServerConfig } from './zookeeper/server-config.ts';
export { NODE_LIMITS } from './node/limits.ts';
export type { Replica } from './node/replica.ts';
export { zookeeperReplica, type ZookeeperServer } from './zookeeper/zookeeper-server.ts';
export type { ZookeeperServerOptions } from './zookeeper/zookeeper-server-options.ts';
