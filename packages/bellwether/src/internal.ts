/**
 * The service of a node without its sockets and timers, for the simulator.
 *
 * @internal
 */
export type { LogFields, Logger } from './logger.ts';
export { LOG_EVENTS } from './log/log-events.ts';
export type { ClientSocket } from './server/connections/client-socket.ts';
export { encodeExpiry, readExpiry, type Expiry } from './server/sessions/expiry-command.ts';
export { SERVER_LIMITS } from './server/limits.ts';
export { completeConfig, type GivenConfig } from './config/complete-config.ts';
export type { NodeConfig, ReadGuarantee } from './node-config.ts';
export { ZookeeperServer } from './server/zookeeper-server.ts';
export type { ZookeeperServerOptions } from './server/zookeeper-server-options.ts';
