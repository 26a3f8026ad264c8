import type { ReplicaOptions } from '../node/replica.ts';
import type { TlsListener } from '../tls/tls-listener.ts';
import type { AuditLog } from './audit/audit-log.ts';
import type { ServerConfig } from './server-config.ts';

/** The environment of one group's ZooKeeper service. */
export interface ZookeeperServerOptions extends ReplicaOptions {
  readonly settings: ServerConfig;
  readonly audit?: AuditLog | undefined;
  /** Accepts clients over TLS. */
  readonly tls?: TlsListener | undefined;
}
