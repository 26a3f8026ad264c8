import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import type { PersistentEphemeral } from './persistent-ephemeral.ts';
import { encodeInstance, type ServiceInstance } from './service-instance.ts';
import { waitFor, type WaitOptions } from './support/wait.ts';
import { pause } from './support/retry.ts';

const HEALTH_INTERVAL_MS_DEFAULT = 5_000;

/** A periodic check that decides whether an instance should receive calls. */
export interface HealthCheck {
  /** Returning false, rejecting or timing out disables the instance. */
  readonly check: (signal: AbortSignal) => boolean | Promise<boolean>;
  /** The interval between checks, and the timeout of each. Default: 5,000 ms. */
  readonly intervalMs?: number;
}
export const HEALTH_CHECK: KnownOptions<HealthCheck> = { check: true, intervalMs: 'positive' };

/** A registered service instance. */
export class Registration {
  readonly #client: Client;
  readonly #node: PersistentEphemeral;
  readonly #controller = new AbortController();
  #instance: ServiceInstance;

  constructor(
    client: Client,
    node: PersistentEphemeral,
    instance: ServiceInstance,
    health: HealthCheck | undefined,
  ) {
    this.#client = client;
    this.#node = node;
    this.#instance = instance;
    if (health !== undefined) void this.#keepChecking(health);
  }

  get instance(): ServiceInstance {
    return this.#instance;
  }

  /** Sets the instance's health. An `unhealthy` instance is not picked. */
  async setHealth(
    health: 'healthy' | 'unhealthy',
    options: WaitOptions = NO_OPTIONS,
  ): Promise<void> {
    this.#instance = { ...this.#instance, enabled: health === 'healthy' };
    await this.#node.setData(encodeInstance(this.#instance), options);
  }

  /** Unregisters the instance. */
  close(options: WaitOptions = NO_OPTIONS): Promise<void> {
    this.#controller.abort();
    return this.#node.close(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #keepChecking({ check, intervalMs }: HealthCheck): Promise<void> {
    const { signal } = this.#controller;
    const pauseMs = intervalMs ?? HEALTH_INTERVAL_MS_DEFAULT;
    while (!signal.aborted && this.#client.state !== 'closed') {
      const isHealthy = await waitFor(this.#client, { signal, timeoutMs: pauseMs }, async (ended) =>
        check(ended),
      ).catch(() => false);
      if (isHealthy !== this.#instance.enabled && !signal.aborted) {
        // Ignore errors: closing the client also ends this loop.
        await this.setHealth(isHealthy ? 'healthy' : 'unhealthy').catch(() => undefined);
      }
      await pause(this.#client, signal, pauseMs);
    }
  }
}
