import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { ClientError } from '../errors.ts';
import { ChildrenCache, type ChildrenByName } from './children-cache.ts';
import { randomOfTwo, type PickStrategy } from './load-balancing.ts';
import { decodeInstance, type ServiceInstance } from './service-instance.ts';
import type { ChangesOptions } from './support/follower.ts';
import { waitFor, type WaitOptions } from './support/wait.ts';

/** Time for which an instance is skipped after a failed call; doubles with each further failure. */
const SKIP_MS_MIN = 1_000;
const SKIP_MS_MAX = 30_000;

interface Record {
  callsInFlight: number;
  failuresInRow: number;
  skippedUntilMs: number;
}

/** The instances of one service, kept up to date. */
export class ServiceDirectory {
  /** Resolves when the instances have been read for the first time. */
  readonly ready: Promise<void>;
  readonly #client: Client;
  readonly #path: string;
  readonly #name: string;
  readonly #cache: ChildrenCache;
  readonly #records = new Map<string, Record>();
  readonly #strategy: PickStrategy;

  constructor(client: Client, path: string, name: string) {
    this.#client = client;
    this.#path = path;
    this.#name = name;
    this.#cache = new ChildrenCache(client, path);
    this.#strategy = randomOfTwo(() => client.runtime.random());
    this.ready = this.#cache.ready;
  }

  /** All instances, including disabled ones. */
  get instances(): readonly ServiceInstance[] {
    return toInstances(this.#cache.current ?? new Map());
  }

  /** Yields all instances now, and again at each change. */
  async *changes(
    options: ChangesOptions = NO_OPTIONS,
  ): AsyncGenerator<readonly ServiceInstance[], void> {
    for await (const children of this.#cache.changes(options)) yield toInstances(children);
  }

  /**
   * Picks an enabled instance, preferring those without recent failures. Returns undefined if no
   * instance is enabled.
   */
  pick(strategy: PickStrategy = this.#strategy): ServiceInstance | undefined {
    const enabled = this.instances.filter((instance) => instance.enabled);
    const nowMs = this.#client.runtime.nowMs();
    const isHealthy = ({ id }: ServiceInstance): boolean =>
      (this.#records.get(id)?.skippedUntilMs ?? 0) <= nowMs;
    const healthy = enabled.filter(isHealthy);
    const choice = healthy.length > 0 ? healthy : enabled;
    if (choice.length === 0) return undefined;
    return strategy.pick(choice, (id) => this.#records.get(id)?.callsInFlight ?? 0);
  }

  /**
   * Picks an instance and runs `work` with it. If `work` rejects, the instance is skipped for a
   * while. Rejects with `lost` if no instance is available. The instance is skipped for a second at
   * first, and longer after repeated failures.
   */
  async call<T>(
    work: (instance: ServiceInstance) => Promise<T>,
    strategy: PickStrategy = this.#strategy,
  ): Promise<T> {
    const instance = this.pick(strategy);
    if (instance === undefined) {
      throw new ClientError('lost', { message: `there is no instance of ${this.#name}` });
    }
    const record = this.#recordOf(instance.id);
    record.callsInFlight++;
    try {
      const result = await work(instance);
      record.failuresInRow = 0;
      record.skippedUntilMs = 0;
      return result;
    } catch (error) {
      this.#skip(record);
      throw error;
    } finally {
      record.callsInFlight--;
      this.#forgetGone();
    }
  }

  /** Waits until an instance is available, and picks one. */
  waitForInstance(options: WaitOptions = NO_OPTIONS): Promise<ServiceInstance> {
    const wait = async (signal: AbortSignal): Promise<ServiceInstance> => {
      for await (const _instances of this.changes({ signal })) {
        const instance = this.pick();
        if (instance !== undefined) return instance;
      }
      throw new ClientError('closed');
    };
    const findReason = async (): Promise<string> =>
      `none of the ${this.instances.length} instances of ${this.#name} is enabled`;
    return waitFor(this.#client, options, wait, { path: this.#path, findReason });
  }

  /** Stops watching the service. */
  close(): void {
    this.#cache.close();
  }

  #recordOf(id: string): Record {
    const known = this.#records.get(id);
    if (known !== undefined) return known;
    const record = { callsInFlight: 0, failuresInRow: 0, skippedUntilMs: 0 };
    this.#records.set(id, record);
    return record;
  }

  #skip(record: Record): void {
    const skipMs = Math.min(SKIP_MS_MIN * 2 ** record.failuresInRow, SKIP_MS_MAX);
    record.failuresInRow++;
    record.skippedUntilMs = this.#client.runtime.nowMs() + skipMs;
  }

  #forgetGone(): void {
    const instances = this.instances;
    if (this.#records.size <= instances.length) return;
    const ids = new Set(instances.map(({ id }) => id));
    for (const [id, { callsInFlight }] of this.#records) {
      if (!ids.has(id) && callsInFlight === 0) this.#records.delete(id);
    }
  }
}

function toInstances(children: ChildrenByName): readonly ServiceInstance[] {
  const instances: ServiceInstance[] = [];
  for (const { data } of children.values()) {
    const instance = decodeInstance(data);
    if (instance !== undefined) instances.push(instance);
  }
  return instances.sort((a, b) => (a.id < b.id ? -1 : 1));
}
