import type { CommittedBatch, Consensus } from '@bellwether/cluster/internal';
import type { Logger } from '../common/log/logger.ts';
import type { TlsListener } from '../tls/tls-listener.ts';
import type { AuditLog } from './audit/audit-log.ts';
import type { ServerConfig } from './server-config.ts';

/** What the server takes from its surroundings. */
export interface ZookeeperServerOptions {
  /** The consensus of this node; it is started with the server as its service. */
  readonly consensus: Consensus;
  readonly settings: ServerConfig;
  readonly log: Logger;
  /** Who changed what; undefined: it is not written down. */
  readonly audit?: AuditLog | undefined;
  /** Where clients come by TLS. */
  readonly door?: TlsListener | undefined;
  /** Takes the entries that are about groups; only the group without a name has any. */
  readonly applyToCatalogue?: ((entry: CommittedBatch) => void) | undefined;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Wall clock, ms since 1970; only for reports. */
  readonly wallMs: () => number;
  /** Nobody can guess them: passwords of sessions. */
  readonly randomBytes: (count: number) => Uint8Array;
  /** Runs `action` every `intervalMs` until the returned function is called. */
  readonly every: (intervalMs: number, action: () => void) => () => void;
  /** Runs `action` once, when all that waits now has had its turn. */
  readonly soon: (action: () => void) => void;
  /** The node can't go on. */
  readonly onFatal: (error: Error) => void;
}
