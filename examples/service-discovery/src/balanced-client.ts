import type { ServiceDirectory, ServiceInstance } from 'bellwether/recipes';

/** Instances that one request may try. After a failure, the directory skips that instance. */
const ATTEMPTS_MAX = 4;
const TIMEOUT_MS = 2_000;

/**
 * Sends HTTP GETs to the less busy of two random instances. If one does not answer, the next is
 * tried, so use it only for idempotent requests.
 */
export class BalancedClient {
  readonly #directory: ServiceDirectory;

  constructor(directory: ServiceDirectory) {
    this.#directory = directory;
  }

  /** Returns the body from the first instance that answers. */
  async get(path: string, { signal }: { readonly signal?: AbortSignal } = {}): Promise<string> {
    const failures: unknown[] = [];
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      try {
        return await this.#directory.call((instance) => getFrom(instance, path, signal));
      } catch (error) {
        signal?.throwIfAborted();
        failures.push(error);
      }
    }
    throw new AggregateError(failures, `no instance has answered ${path}`);
  }
}

async function getFrom(
  { address, port }: ServiceInstance,
  path: string,
  signal: AbortSignal | undefined,
): Promise<string> {
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const both = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
  const response = await fetch(`http://${address}:${port}${path}`, { signal: both });
  if (response.ok) return response.text();
  throw new Error(`${address}:${port} answered ${response.status}`);
}
