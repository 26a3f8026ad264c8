import { NODE_LIMITS } from './limits.ts';
import type { System } from './system.ts';

interface Ticked {
  tick(): void;
  /** For how long no tick is needed, unless there is an event. */
  restMs(): number;
}

/** Runs a replica's ticks, and suspends them while it is idle: a node may have thousands. */
export class ReplicaTimer {
  readonly #every: System['every'];
  readonly #replica: Ticked;
  #cancel: (() => void) | undefined;
  #state: 'ticking' | 'resting' | 'stopped' = 'ticking';
  /** Ticks since the last event. */
  #quietTicks = 0;

  constructor(every: System['every'], replica: Ticked) {
    this.#every = every;
    this.#replica = replica;
    this.#repeat(NODE_LIMITS.tickMs, this.#onTick);
  }

  /** Call it before an event is handled. After a rest, a tick first brings all times up to date. */
  wake(): void {
    this.#quietTicks = 0;
    if (this.#state === 'resting') this.#resume();
  }

  stop(): void {
    this.#state = 'stopped';
    this.#cancel?.();
  }

  readonly #resume = (): void => {
    this.#state = 'ticking';
    this.#repeat(NODE_LIMITS.tickMs, this.#onTick);
    this.#onTick();
  };

  readonly #onTick = (): void => {
    this.#replica.tick();
    this.#quietTicks += 1;
    if (this.#quietTicks < NODE_LIMITS.restAfterTicks || this.#state === 'stopped') return;
    const restMs = this.#replica.restMs();
    if (restMs <= NODE_LIMITS.tickMs) return;
    this.#state = 'resting';
    this.#repeat(Math.min(Math.ceil(restMs), NODE_LIMITS.restMsMax), this.#resume);
  };

  #repeat(intervalMs: number, action: () => void): void {
    this.#cancel?.();
    this.#cancel = this.#every(intervalMs, action);
  }
}
