import { setTimeout as sleep } from 'node:timers/promises';
import { isClusterError } from 'bellwether';
import type { PoolTiming } from './assigner.ts';
import type { PoolCluster, Shard } from './pool.ts';

/** Works on a shard until the signal aborts. The epoch is the fencing token for its changes. */
export type Work = (shard: number, epoch: number, signal: AbortSignal) => Promise<void>;

/**
 * Transient errors: the next heartbeat's result shows what took effect. A release is rejected if
 * the leader has expired this worker meanwhile.
 */
const TRANSIENT = ['COMMAND_REJECTED', 'OUTCOME_UNKNOWN', 'OVERLOADED', 'TIMED_OUT'] as const;

interface Task {
  readonly owned: Shard;
  readonly controller: AbortController;
  readonly done: Promise<void>;
}

/**
 * Works on the shards that it owns. It proposes regular heartbeats, whose results list those
 * shards. Without a result for `lifeMs` it stops all work, before the leader can reassign it.
 */
export class Worker {
  readonly #cluster: PoolCluster;
  readonly #name: string;
  readonly #timing: PoolTiming;
  readonly #work: Work;
  readonly #tasks = new Map<number, Task>();
  #deadline: NodeJS.Timeout | undefined;

  constructor(cluster: PoolCluster, name: string, timing: PoolTiming, work: Work) {
    this.#cluster = cluster;
    this.#name = name;
    this.#timing = timing;
    this.#work = work;
  }

  /** Never resolves. Rejects when the node has stopped. */
  async run(): Promise<never> {
    for (;;) {
      try {
        await this.#beat();
      } catch (error) {
        if (!isClusterError(error, ...TRANSIENT)) throw error;
      }
      await sleep(this.#timing.beatMs);
    }
  }

  async #beat(): Promise<void> {
    // Count from when the heartbeat was sent. The leader starts counting later.
    const sentMs = performance.now();
    const owned = await this.#cluster.propose({ kind: 'beat', worker: this.#name });
    this.#liveUntil(sentMs + this.#timing.lifeMs);
    await this.#follow(owned);
  }

  #liveUntil(untilMs: number): void {
    clearTimeout(this.#deadline);
    this.#deadline = setTimeout(() => this.#stopAll(), untilMs - performance.now());
  }

  #stopAll(): void {
    for (const { controller } of this.#tasks.values()) controller.abort();
    this.#tasks.clear();
  }

  async #follow(owned: readonly Shard[]): Promise<void> {
    for (const [shard, { owned: known, controller }] of this.#tasks) {
      if (owned.some((still) => still.shard === shard && still.epoch === known.epoch)) continue;
      controller.abort();
      this.#tasks.delete(shard);
    }
    for (const mine of owned) {
      if (mine.isRecalled) await this.#release(mine.shard);
      else if (!this.#tasks.has(mine.shard)) this.#begin(mine);
    }
  }

  /** The next owner starts only after this one has finished. */
  async #release(shard: number): Promise<void> {
    const task = this.#tasks.get(shard);
    task?.controller.abort();
    await task?.done;
    this.#tasks.delete(shard);
    await this.#cluster.propose({ kind: 'release', worker: this.#name, shard });
  }

  #begin(owned: Shard): void {
    const controller = new AbortController();
    const { signal } = controller;
    const done = this.#work(owned.shard, owned.epoch, signal).catch((error: unknown) => {
      if (!signal.aborted) console.error(`${this.#name}: shard ${owned.shard}: ${String(error)}`);
      // The next heartbeat restarts the task. Leave a newer task alone.
      if (this.#tasks.get(owned.shard)?.controller === controller) this.#tasks.delete(owned.shard);
    });
    this.#tasks.set(owned.shard, { owned, controller, done });
  }
}
