import type { Entry, LogIndex, NodeId } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import { commandOrigin } from '../../shared/command.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { ToService } from '../../shared/messages.ts';
import type { ServicePort } from './service-port.ts';

/**
 * Joins small deliveries that follow each other closely, while no call of this node waits for them.
 * A durable state machine commits after each delivery, which costs more than a small command does.
 */
export class BatchingPort implements ServicePort {
  readonly #service: ServicePort;
  readonly #clock: Pick<Clock, 'nowMs' | 'after'>;
  readonly #nodeId: NodeId;
  #held: Entry[] = [];
  #heldBytes = 0;
  #hasTimer = false;
  #deliveredAtMs = -Infinity;
  #ownCommandAtMs = -Infinity;
  #readIndex: LogIndex = 0;

  constructor(service: ServicePort, clock: Pick<Clock, 'nowMs' | 'after'>, nodeId: NodeId) {
    this.#service = service;
    this.#clock = clock;
    this.#nodeId = nodeId;
  }

  deliver(entries: readonly Entry[]): void {
    const nowMs = this.#clock.nowMs();
    let isUrgent = !this.#hasTimer && nowMs - this.#deliveredAtMs >= LIMITS.batchingMs;
    for (const entry of entries) {
      this.#held.push(entry);
      this.#heldBytes += entry.data.length;
      if (entry.kind !== 'command' || entry.index <= this.#readIndex) isUrgent = true;
      else if (commandOrigin(entry.data, 0) === this.#nodeId) this.#ownCommandAtMs = nowMs;
    }
    // A writer may be waiting for another node's command, such as the release of a lock.
    const isWriter = nowMs - this.#ownCommandAtMs < LIMITS.unbatchedAfterWriteMs;
    if (isUrgent || isWriter || this.#heldBytes >= LIMITS.batchingBytesMax) return this.flush();
    if (!this.#hasTimer) this.#clock.after(LIMITS.batchingMs, this.#onTimer);
    this.#hasTimer = true;
  }

  post(message: ToService): void {
    this.flush();
    if (message.type === 'readIndex') this.#readIndex = Math.max(this.#readIndex, message.index);
    this.#service.post(message);
  }

  flush(): void {
    const entries = this.#held;
    if (entries.length === 0) return;
    this.#held = [];
    this.#heldBytes = 0;
    this.#deliveredAtMs = this.#clock.nowMs();
    this.#service.deliver(entries);
  }

  readonly #onTimer = (): void => {
    this.#hasTimer = false;
    this.flush();
  };
}
