/* Connections with the settings of a `Pool` of the package `pg`, which the program never gets. */
import { WITNESS_LIMITS } from '../../../shared/witness/limits.ts';
import type { PostgresClient } from './postgres-session.ts';

type Hook = (client: PostgresClient) => unknown;

interface PgPool {
  readonly Client: new (options: object) => Omit<PostgresClient, 'release'> & {
    connect(): Promise<unknown>;
    end(): Promise<unknown>;
  };
  readonly options: {
    readonly password?: unknown;
    readonly connectionTimeoutMillis?: number;
    readonly onConnect?: Hook;
    readonly verify?: (client: PostgresClient, done: (error?: unknown) => void) => void;
  };
  readonly ending: boolean;
  listeners(event: string): Hook[];
}

const ignore = (): void => {};

/** Each connection serves one request, so none outlasts the program's pool. */
export class DirectConnections {
  readonly #pool: PgPool;

  private constructor(pool: PgPool) {
    this.#pool = pool;
  }

  /** Undefined for any other pool, and if the program has overridden `connect`. */
  static of(pool: object): DirectConnections | undefined {
    const { Client, options, listeners } = pool as Partial<PgPool>;
    if (typeof Client !== 'function' || !options || !listeners) return undefined;
    let definitions = 0;
    for (let it: object | null = pool; it !== null; it = Reflect.getPrototypeOf(it)) {
      if (Object.hasOwn(it, 'connect')) definitions += 1;
    }
    return definitions === 1 ? new DirectConnections(pool as PgPool) : undefined;
  }

  /** The program's functions that prepare a new connection, in the order in which the pool calls them. */
  get hooks(): readonly Hook[] {
    const pool = this.#pool;
    const { onConnect, verify } = pool.options;
    const listeners = pool.listeners('connect');
    const verified: Hook | undefined = verify && ((it) => new Promise((done) => verify(it, done)));
    return [onConnect ?? [], listeners.map((it) => it.bind(pool)), verified ?? []].flat();
  }

  /** True if the program may also prepare a connection each time that it is borrowed. */
  get hasCheckoutHooks(): boolean {
    return this.#pool.listeners('acquire').length > 0;
  }

  /** Runs no hooks. */
  async connect(): Promise<PostgresClient> {
    const { Client, options, ending } = this.#pool;
    if (ending) throw new Error('the pool has ended');
    const client = new Client({
      ...options,
      // The pool makes this property non-enumerable.
      password: options.password,
      connectionTimeoutMillis: options.connectionTimeoutMillis || WITNESS_LIMITS.requestTimeoutMs,
    });
    const release = (): void => void client.end().catch(ignore);
    client.on('error', ignore);
    await client.connect().catch((error: unknown) => {
      release();
      throw error;
    });
    const send = client.query.bind(client);
    // A hook often does not await its query, whose failure here must not end the process.
    const query: typeof send = (...args) => {
      const result = send(...args);
      Promise.resolve(result).catch(ignore);
      return result;
    };
    return Object.assign(client, { release, query });
  }
}
