/** The part of a `Pool` of the package `pg` that the witness uses. */
export interface PostgresPool {
  connect(): Promise<PostgresClient>;
  readonly idleCount?: number;
  readonly waitingCount?: number;
}

/** A connection that was taken from a `PostgresPool`. */
export interface PostgresClient {
  /** Runs several statements, and resolves with an array of their results. */
  query(text: string): Promise<unknown>;
  release(destroy?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  removeListener(event: 'error', listener: () => void): unknown;
}

interface Waiter {
  resolve(client: PostgresClient): void;
  reject(error: unknown): void;
}

/** The query rejects too. Without a listener, the event would end the process. */
const ignore = (): void => {};

/** Queries that can be aborted, on a pool whose own cannot. */
export class AbortablePool {
  readonly #pool: PostgresPool;
  readonly #waiters = new Set<Waiter>();
  /** At most one request waits in the pool's queue, however many callers have given up. */
  #isConnecting = false;
  /** True after a query without an answer. The idle connections may lead to the same lost machine. */
  #needsNewConnection = false;

  constructor(pool: PostgresPool) {
    this.#pool = pool;
  }

  async query(text: string, signal: AbortSignal): Promise<unknown> {
    signal.throwIfAborted();
    const client = await this.#take(signal);
    let isReleased = false;
    let abort = ignore;
    const release = (outcome: 'answered' | 'failed' | 'silent'): void => {
      if (isReleased) return;
      isReleased = true;
      signal.removeEventListener('abort', abort);
      // As in `pool.query`, a failure closes the connection. It may lead to a former primary.
      client.release(outcome !== 'answered');
      client.removeListener('error', ignore);
      this.#needsNewConnection = outcome === 'silent';
    };
    try {
      signal.throwIfAborted();
      const result = await new Promise((resolve, reject) => {
        // At once, because the caller may send its next query in the same turn.
        abort = () => {
          release('silent');
          reject(signal.reason as Error);
        };
        signal.addEventListener('abort', abort);
        client.query(text).then(resolve, reject);
      });
      release('answered');
      return result;
    } finally {
      release('failed');
    }
  }

  #take(signal: AbortSignal): Promise<PostgresClient> {
    let abort = ignore;
    return new Promise<PostgresClient>((resolve, reject) => {
      const waiter = { resolve, reject };
      abort = () => {
        this.#waiters.delete(waiter);
        reject(signal.reason as Error);
      };
      signal.addEventListener('abort', abort);
      this.#waiters.add(waiter);
      if (!this.#isConnecting) void this.#serveWaiters();
    }).finally(() => signal.removeEventListener('abort', abort));
  }

  async #serveWaiters(): Promise<void> {
    this.#isConnecting = true;
    while (this.#waiters.size > 0) {
      try {
        this.#handOver(await this.#connect());
      } catch (error) {
        for (const waiter of this.#waiters) waiter.reject(error);
        this.#waiters.clear();
      }
    }
    this.#isConnecting = false;
  }

  /** A pool opens a connection only while none is idle, so those are taken out for a moment. */
  async #connect(): Promise<PostgresClient> {
    const pool = this.#pool;
    if (!this.#needsNewConnection) return pool.connect();
    const length = (pool.idleCount ?? 0) - (pool.waitingCount ?? 0);
    const idle = await Promise.allSettled(Array.from({ length }, () => pool.connect()));
    const connecting = pool.connect();
    for (const it of idle) if (it.status === 'fulfilled') it.value.release();
    return connecting;
  }

  #handOver(client: PostgresClient): void {
    const [waiter] = this.#waiters;
    if (waiter === undefined) return client.release();
    client.on('error', ignore);
    this.#waiters.delete(waiter);
    waiter.resolve(client);
  }
}
