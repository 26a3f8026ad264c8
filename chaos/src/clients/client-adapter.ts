import type { Change } from '@bellwether/simulator/oracle';

/** Adapts a client library to the workload. The recorder captures the replies separately. */
export interface ClientAdapter {
  readonly kind: string;
  /** True while connected, so that requests are sent immediately. */
  readonly isOpen: boolean;
  /** Number of requests without an outcome. */
  readonly pending: number;
  /** True if the library supports watches. */
  readonly canWatch: boolean;
  /** The values of the writes that the library reported as successful. */
  readonly acknowledged: ReadonlySet<string>;
  /** Errors that the library should never report. */
  readonly problems: readonly string[];
  /** One change, or several in a transaction. */
  write(changes: readonly Change[]): void;
  read(path: string, watch: 'watch' | 'none', onRead: (version: number) => void): void;
  /** Reads after a sync. */
  readNewest(path: string, onRead: (version: number) => void): void;
  exists(path: string): void;
  list(path: string, watch: 'watch' | 'none'): void;
  /** Ends the session; a new one follows. */
  renew(): void;
  /** Simulates a client crash, without closing the session. */
  abandon(how: 'closed' | 'silent'): void;
  /** Closes the session and the client. */
  end(): Promise<void>;
}
