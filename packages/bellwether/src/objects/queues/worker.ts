import { inCallersContext } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { QUEUE_LIMITS } from './limits.ts';
import { isRefusal } from '../refusals.ts';
import { settlesWithin } from '../within.ts';
import type { Claim } from './claim.ts';
import type { Consumer, Demand } from './consumer.ts';
import type { WorkSettings } from './options.ts';
import { type QueueFunction, Run } from './run.ts';
import type { QueueScope } from './scope.ts';

export interface WorkerParts {
  readonly scope: QueueScope;
  readonly consumer: Consumer;
  readonly work: QueueFunction<never>;
  readonly settings: WorkSettings;
  readonly onStopped: () => void;
  readonly isClosing: () => boolean;
}

/** Runs a function on the items of a queue, from `queue.work`. */
export class QueueWorker {
  readonly #parts: WorkerParts;
  readonly #demand: Demand;
  /** Until the cluster has recorded their end. */
  readonly #runs = new Set<Run>();
  #running = 0;
  #onIdle: (() => void) | undefined;
  #stopped: Promise<void> | undefined;

  /** @internal Use `queue.work`. */
  constructor(parts: WorkerParts) {
    const { scope, consumer, settings } = parts;
    this.#parts = parts;
    this.#demand = {
      policy: settings,
      clusterConcurrency: settings.clusterConcurrency,
      claimsSingly: false,
      room: () => (this.#stopped ? 0 : settings.concurrency - this.#running),
      pick: (picker, request, window) => picker.spread(request, window),
      start: inCallersContext((claim: Claim) => this.#start(claim)),
      onError: (error) => void (isRefusal(error) || scope.context.reportError(error, scope.source)),
    };
    consumer.add(this.#demand);
  }

  /** The number of items that it runs at this moment. */
  get running(): number {
    return this.#running;
  }

  /**
   * Starts no further item, and resolves when the runs have ended. After `stopTimeoutMs`, their
   * signals abort, and each item returns to the queue when its run has ended. `app.close()` does this by itself.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #start(claim: Claim): void {
    const { scope, consumer, work, settings, isClosing } = this.#parts;
    const onPlaceFree = (): void => {
      if (--this.#running === 0) this.#onIdle?.();
      consumer.onRunEnded(claim);
    };
    const run = new Run(claim, settings, { onPlaceFree, isClosing });
    this.#running++;
    this.#runs.add(run);
    void run.recorded.then(() => this.#runs.delete(run));
    const { crashGate, holds } = scope.context;
    void run.perform((given) => crashGate.runAs(claim, () => work(given)), holds);
  }

  async #stop(): Promise<void> {
    const { consumer, settings, onStopped } = this.#parts;
    const { stopTimeoutMs } = settings;
    consumer.remove(this.#demand);
    const idle = new Promise<void>((resolve) => (this.#onIdle = resolve));
    if (this.#running > 0 && !(await settlesWithin(idle, stopTimeoutMs))) {
      const message =
        `it was still running ${stopTimeoutMs} ms after its worker began to stop: ` +
        "raise drainTimeoutMs, or the worker's stopTimeoutMs";
      const error = new ClusterError('STOPPED', message);
      for (const run of this.#runs) run.interrupt('stopped', error);
      await idle;
    }
    const recorded = Promise.all([...this.#runs].map((run) => run.recorded));
    const left = recorded.then(() => (consumer.isInUse ? undefined : consumer.close()));
    await settlesWithin(left, QUEUE_LIMITS.closeMsMax);
    onStopped();
  }
}
