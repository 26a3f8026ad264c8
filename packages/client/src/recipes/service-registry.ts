import { describeJsonLoss, NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { checkNoOptions, checkOptions, type NoOptions } from '../arguments.ts';
import { ClientError } from '../errors.ts';
import { joinPath } from '../paths.ts';
import { keepEphemeral } from './persistent-ephemeral.ts';
import { ServiceDirectory } from './service-directory.ts';
import { encodeInstance, type ServiceInstance } from './service-instance.ts';
import { HEALTH_CHECK, Registration, type HealthCheck } from './service-registration.ts';
import { waitFor, type WaitOptions } from './support/wait.ts';
import { retry } from './support/retry.ts';
import { childrenOf } from './support/contenders.ts';

/** The details of an instance to register. */
export interface RegisterOptions {
  readonly address: string;
  readonly port?: number;
  readonly sslPort?: number;
  /** Default: a random UUID. */
  readonly id?: string;
  /** Application-defined JSON data. */
  readonly payload?: unknown;
  /** A periodic health check. Default: always healthy. */
  readonly health?: HealthCheck;
}

/** @deprecated Use {@link RegisterOptions}. */
export type Registering = RegisterOptions;

const REGISTER_OPTIONS: KnownOptions<RegisterOptions> = {
  address: true,
  port: true,
  sslPort: true,
  id: true,
  payload: true,
  health: true,
};

/**
 * Service registration and discovery.
 *
 * Guarantees: an instance is discoverable from `register` for as long as its client is connected,
 * plus at most one session timeout. A directory uses one watch on the service and one on each
 * instance, and each view is newer than the previous one.
 *
 * While the client is suspended, instances stay registered and directories serve their last view.
 * If the session is lost, the instance disappears and registers again automatically in the next
 * session. Compatible with Curator's service discovery.
 *
 * @example
 * ```ts
 * import { Client } from 'bellwether/client';
 * import { ServiceRegistry } from 'bellwether/recipes';
 *
 * const client = await Client.connect('zk1:2181,zk2:2181,zk3:2181');
 * const registry = new ServiceRegistry(client, '/services');
 * const registration = await registry.register('web', { address: '10.0.0.7', port: 8080 });
 * await registration.close();
 * ```
 */
export class ServiceRegistry {
  readonly #client: Client;
  readonly #path: string;

  /** @param path the registry's znode, created if missing; its children are the services */
  constructor(client: Client, path: string, options?: NoOptions) {
    checkNoOptions(options);
    this.#client = client;
    this.#path = path;
  }

  /**
   * Registers an instance, and resolves once it is discoverable. Close the result to unregister.
   */
  async register(
    name: string,
    details: RegisterOptions,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<Registration> {
    checkOptions(details, REGISTER_OPTIONS);
    if (details.health !== undefined) checkOptions(details.health, HEALTH_CHECK);
    const instance: ServiceInstance = {
      name,
      id: details.id ?? this.#client.runtime.uuid(),
      address: details.address,
      port: details.port ?? null,
      sslPort: details.sslPort ?? null,
      payload: details.payload ?? null,
      registrationTimeUTC: this.#client.runtime.wallMs(),
      enabled: true,
    };
    const path = joinPath(joinPath(this.#path, name), instance.id);
    const data = encodeInstance(instance);
    const loss = describeJsonLoss(instance.payload);
    if (loss !== undefined) {
      const message = `the payload of the service ${JSON.stringify(name)}: ${loss}`;
      throw new ClientError('badArguments', { path, message });
    }
    const node = await keepEphemeral(this.#client, path, data, options);
    return new Registration(this.#client, node, instance, details.health);
  }

  /** Starts tracking the instances of a service. Close the directory when you are done. */
  async discover(name: string, options: WaitOptions = NO_OPTIONS): Promise<ServiceDirectory> {
    const directory = new ServiceDirectory(this.#client, joinPath(this.#path, name), name);
    try {
      await waitFor(this.#client, options, () => directory.ready, { path: this.#path });
      return directory;
    } catch (error) {
      directory.close();
      throw error;
    }
  }

  /** Lists the names of all services that have ever been registered. */
  services(options: WaitOptions = NO_OPTIONS): Promise<readonly string[]> {
    const read = (): Promise<readonly string[]> => childrenOf(this.#client, this.#path);
    const check = (signal: AbortSignal): Promise<readonly string[]> =>
      retry(this.#client, read, signal);
    return waitFor(this.#client, options, check, { path: this.#path });
  }
}
