import type { QueueStore } from './queue-store.ts';
import type { JobContext } from '../context.ts';
import type { QueueSettings } from './options.ts';
import type { Probation } from '../crashes/probation.ts';

/** What the parts of one queue share in a process. */
export interface QueueScope {
  readonly context: JobContext;
  readonly store: QueueStore;
  /** Names the queue in errors. */
  readonly source: string;
  /** A later `app.queue(name, options)` changes them. */
  readonly settings: Readonly<QueueSettings>;
  /** Shared by all queues. */
  readonly probation: Probation;
}
