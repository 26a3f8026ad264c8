import type { Client } from '@bellwether/client';
import type { Coordinator } from '@bellwether/coordination';
import type { CrashGate } from './crashes/crash-gate.ts';
import { Receipts } from './data/receipts.ts';
import { Holds } from './holds.ts';
import { type OutageOptions, Outages } from './outages.ts';
import type { Patience } from './patience.ts';
import type { EnclosingTransactions } from './queues/enclosing-transactions.ts';
import { Startup } from './startup.ts';
import type { WindDown } from './wind-down.ts';

/** Identifies one running replica. A restarted process is a new replica. */
export interface ReplicaIdentity {
  /** Random, and unique to this process. */
  readonly id: string;
  /** A label for logs and dashboards. Default: the host name. */
  readonly name: string;
  /** Set for the process of `connectToCluster`, which is not in `app.members`. */
  readonly isScript?: true;
}

/** The tree, for a client in this process that saves requests and watch events. */
export interface LocalTree extends Pick<Coordinator, 'observe'> {
  /** Reads with the session's permissions. Valid only in this turn, as is its result. */
  getData(path: string): ReturnType<Coordinator['getData']>;
}

/** Returns an embedded server's tree, or undefined while the client is disconnected. */
export type LocalTreeOf = (client: Client) => LocalTree | undefined;

/** What singletons, maps and the other objects of an application are built on. */
export interface AppContext {
  /**
   * Connected to the embedded server, or to external servers. It starts a new session when one
   * expires, and when an embedded cluster restarts from its survivors.
   */
  readonly client: Client;
  /** Absent if the server is in another process. */
  readonly localTree?: LocalTreeOf | undefined;
  /** The znode that holds all of this application's data, such as `/apps/shop`. It exists. */
  readonly root: string;
  readonly replica: ReplicaIdentity;
  readonly holds: Holds;
  readonly outages: Outages;
  readonly receipts: Receipts;
  readonly startup: Startup;
  /** The application's time, in ms since 1970. See `AppClock`. */
  readonly wallMs: () => number;
  /** Reports a background failure. `source` names the object, such as `singleton "mailer"`. */
  reportError(error: unknown, source: string): void;
  /** Logs something that is not a failure, but needs attention. */
  readonly warn?: (message: string) => void;
  /**
   * Registers work for `app.close()`. All hooks run concurrently, while the client is still usable.
   * Returns a function that removes the hook.
   */
  onClose(hook: () => Promise<void> | void): () => void;
}

/** What singletons, cron jobs and queues need besides. */
export interface JobContext extends AppContext {
  /** The time that running work gets when the application closes. */
  readonly drainTimeoutMs: number;
  /** The further time for runs that continue after that, unless they have a `stopTimeoutMs`. */
  readonly overtimeMs?: number;
  readonly crashGate: CrashGate;
  readonly patience: Patience;
  readonly windDown: WindDown;
  readonly transactions: EnclosingTransactions;
}

export type ContextOptions = Omit<
  AppContext,
  'onClose' | 'wallMs' | 'holds' | 'outages' | 'receipts' | 'startup'
> &
  OutageOptions & { readonly startup?: Startup };

/** A context, and the function that runs its close hooks. */
export interface OpenContext extends AppContext {
  /** Runs the close hooks. Their failures are reported, not thrown. */
  close(): Promise<void>;
}

/** Returns a context whose time is that of the local clock. */
export function openContext(options: ContextOptions): OpenContext {
  const hooks = new Set<() => Promise<void> | void>();
  const run = async (hook: () => Promise<void> | void): Promise<void> => {
    try {
      await hook();
    } catch (error) {
      options.reportError(error, 'close');
    }
  };
  const receipts = new Receipts(options.client, options.root);
  return {
    ...options,
    receipts,
    holds: new Holds(),
    outages: new Outages(options),
    startup: options.startup ?? new Startup(),
    wallMs: () => options.client.runtime.wallMs(),
    onClose(hook) {
      hooks.add(hook);
      return () => void hooks.delete(hook);
    },
    async close() {
      const running = [...hooks];
      hooks.clear();
      await Promise.all(running.map(run));
      receipts.close();
    },
  };
}
