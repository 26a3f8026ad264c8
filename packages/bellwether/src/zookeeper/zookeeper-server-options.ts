import type { ReplicaOptions } from '../node/replica.ts';
import type { TlsListener } from '../tls/tls-listener.ts';
import type { AuditLog } from './audit/audit-log.ts';
import type { ServerConfig } from './server-config.ts';

/** The environment of one group's ZooKeeper service. */
export interface ZookeeperServerOptions extends ReplicaOptions {
  readonly settings: ServerConfig;
  readonly audit?: AuditLog | undefined;
  /** Its clients have no other server to move to, so they keep waiting for a leader for longer. */
  readonly isOnlyServer?: boolean | undefined;
  /** Replaces `SERVER_LIMITS.contactAskMs`. A client with a short session timeout lowers it. */
  readonly contactAskMs?: number | undefined;
  /** Accepts clients over TLS. */
  readonly tls?: TlsListener | undefined;
}
