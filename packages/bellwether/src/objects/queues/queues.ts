import { withDefaults } from '@bellwether/basics';
import { QUEUE_LIMITS } from './limits.ts';
import { QueueStore } from './queue-store.ts';
import { checkOptions } from '../arguments.ts';
import type { JobContext } from '../context.ts';
import type { Activity } from '../locks/activity.ts';
import { objectPath } from '../object-path.ts';
import { settlesWithin } from '../within.ts';
import {
  type AppQueueOptions,
  QUEUE_DEFAULTS,
  QUEUE_OPTIONS,
  type QueueSettings,
} from './options.ts';
import { Probation } from '../crashes/probation.ts';
import { AppQueue, type QueueOwner } from './queue.ts';
import type { QueueWorker } from './worker.ts';

interface OpenQueue {
  readonly queue: AppQueue;
  readonly settings: QueueSettings;
}

/** The queues that this process has opened. */
export class Queues implements QueueOwner {
  readonly activity: Activity;
  readonly workers = new Set<QueueWorker>();
  readonly #context: JobContext;
  readonly #probation = new Probation();
  readonly #open = new Map<string, OpenQueue>();
  #isClosing = false;

  constructor(context: JobContext, activity: Activity) {
    this.activity = activity;
    this.#context = context;
    context.onClose(async () => {
      const closing = [...this.#open.values()].map(({ queue }) => queue.close());
      await settlesWithin(Promise.all(closing), QUEUE_LIMITS.closeMsMax);
    });
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  get<T>(name: string, options?: AppQueueOptions): AppQueue<T> {
    const { queue, settings } = this.#open.get(name) ?? this.#add(name);
    if (options !== undefined) {
      checkOptions(options, QUEUE_OPTIONS, `queue "${name}"`);
      Object.assign(settings, withDefaults(settings, options));
      for (const time of ['keepFailedMs', 'keepKeysMs'] as const) {
        settings[time] = Math.min(settings[time], QUEUE_LIMITS.delayMsMax);
      }
    }
    return queue as AppQueue<T>;
  }

  /** The next worker of each queue takes the place of its present ones. */
  allowReplacements(): void {
    for (const { queue } of this.#open.values()) queue.allowReplacement();
  }

  async stopWorkers(): Promise<void> {
    this.#isClosing = true;
    await Promise.all([...this.workers].map((worker) => worker.stop()));
  }

  #add(name: string): OpenQueue {
    const context = this.#context;
    const store = new QueueStore(
      context.client,
      objectPath(context, 'queue', name),
      context.receipts,
    );
    const settings = { ...QUEUE_DEFAULTS };
    const scope = {
      context,
      store,
      settings,
      source: `queue "${name}"`,
      probation: this.#probation,
    };
    const open = { queue: new AppQueue(scope, this), settings };
    this.#open.set(name, open);
    return open;
  }
}
