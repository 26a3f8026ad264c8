import type { EventEmitter } from 'node:events';
import { realTime } from '@bellwether/basics';
import type { ClusterError } from '../../shared/errors.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import type { ClusterOptions } from '../options.ts';
import type { Leadership } from '../../shared/service.ts';
import type { Divergence } from './replica-comparison.ts';

/** The events that a Cluster emits. */
export interface ClusterEvents {
  /** The leader has changed, was lost, or has started serving. */
  leadership: [leadership: Leadership];
  /** Replicas differ. */
  divergence: [divergence: Divergence];
  /** A repair has started or changed phase; undefined when it has ended. */
  repair: [repair: RepairStatus | undefined];
  /** A fatal error has stopped the node and rejected its promises. */
  error: [error: ClusterError];
}

type Callbacks = Pick<ClusterOptions, 'onLeadership' | 'onDivergence' | 'onFatal'>;

/** Delivers each event to its callback in the options and to the cluster's listeners. */
export class Notifier {
  readonly #emitter: EventEmitter<ClusterEvents>;
  readonly #callbacks: Callbacks;
  /** False until the caller of `start` has the cluster and can add listeners. */
  #isStarted = false;
  #unannounced: Leadership | undefined;
  #repair: RepairStatus | undefined;

  constructor(emitter: EventEmitter<ClusterEvents>, callbacks: Callbacks) {
    this.#emitter = emitter;
    this.#callbacks = callbacks;
  }

  /** `start` is about to resolve. The latest leader change of the replay is emitted afterwards. */
  onStarted(): void {
    this.#isStarted = true;
    realTime.setImmediate(() => this.#announce());
  }

  onLeadership(leadership: Leadership): void {
    this.#unannounced = leadership;
    if (this.#isStarted) this.#announce();
  }

  onDivergence(divergence: Divergence, message: string): void {
    const { onDivergence } = this.#callbacks;
    const hasListener = onDivergence !== undefined || this.#emitter.listenerCount('divergence') > 0;
    if (!hasListener) process.emitWarning(message, 'ReplicaDivergenceWarning');
    onDivergence?.(divergence);
    this.#emitter.emit('divergence', divergence);
  }

  /** Called with every status. */
  onRepair(repair: RepairStatus | undefined): void {
    const isSame = repair?.cause === this.#repair?.cause && repair?.phase === this.#repair?.phase;
    if (isSame || !this.#isStarted) return;
    this.#repair = repair;
    this.#emitter.emit('repair', repair);
  }

  /** During startup, `start` rejects with the error instead. */
  onFatal(error: ClusterError): void {
    if (!this.#isStarted) return;
    const { onFatal } = this.#callbacks;
    onFatal?.(error);
    if (this.#emitter.listenerCount('error') > 0) this.#emitter.emit('error', error);
    else if (onFatal === undefined) {
      realTime.setImmediate(() => {
        throw error;
      });
    }
  }

  #announce(): void {
    const leadership = this.#unannounced;
    this.#unannounced = undefined;
    if (leadership === undefined) return;
    this.#callbacks.onLeadership?.(leadership);
    this.#emitter.emit('leadership', leadership);
  }
}
