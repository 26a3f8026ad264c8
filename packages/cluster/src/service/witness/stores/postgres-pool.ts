import { onceAborted, realTime } from '@bellwether/basics';
import { STORE_LIMITS } from './limits.ts';
import { DirectConnections } from './postgres-direct.ts';
import { type PostgresClient, type Rows, Session } from './postgres-session.ts';

/** The part of a `Pool` of the package `pg` that the witness uses. */
export interface PostgresPool {
  connect(): Promise<PostgresClient>;
  readonly idleCount?: number;
  readonly waitingCount?: number;
}

interface Waiter {
  resolve(session: Session): void;
  reject(error: unknown): void;
}

const ignore = (): void => {};

const ALL_OCCUPIED =
  'every free connection of the pool is inside a transaction of the program. Send COMMIT or ' +
  'ROLLBACK before release(), or give the witness a pool of its own';

/** Runs transactions that can be aborted, each on a session that holds no work of the program. */
export class Transactions {
  readonly #borrowed: AbortablePool;
  readonly #direct: AbortablePool | undefined;
  readonly #comment: string;
  /**
   * True once the pool has handed out the program's work. Further borrowing would keep that
   * connection from expiring, and could divert the program's COMMIT to another.
   */
  #avoidsPool = false;

  /** @param comment an SQL comment that begins each message */
  constructor(pool: PostgresPool, comment: string) {
    const direct = DirectConnections.of(pool);
    this.#borrowed = new AbortablePool(pool);
    this.#direct = direct && new AbortablePool(direct);
    this.#comment = comment;
  }

  /** Resolves when the statements are committed. */
  async run(statements: string, signal: AbortSignal): Promise<Rows> {
    const runOnce = async (session: Session | undefined): Promise<Rows | undefined> =>
      session && this.#runOn(session, statements, signal).finally(() => session.release());
    if (this.#direct === undefined) return this.runBorrowed(statements, signal);
    if (!this.#avoidsPool) {
      const rows = await runOnce(await this.#borrowed.take(signal));
      if (rows !== undefined) return rows;
      this.#avoidsPool = true;
    }
    // The server may allow no more connections than the pool has.
    const session = await this.#direct.take(signal).catch(() => undefined);
    return (await runOnce(session)) ?? this.runBorrowed(statements, signal);
  }

  /** Uses only the pool. It holds on to the occupied sessions, so that the pool hands out another. */
  async runBorrowed(statements: string, signal: AbortSignal): Promise<Rows> {
    const held: Session[] = [];
    // In this order, the program's next query gets the connection that it would have got anyway.
    const releaseAll = (): void => held.toReversed().forEach((it) => it.release());
    let isExhausted = false;
    const giveUp = (): void => {
      isExhausted = held.length > 0;
      releaseAll();
    };
    try {
      while (held.length < STORE_LIMITS.occupiedMax) {
        const taking = this.#borrowed.take(signal);
        const timer = realTime.setTimeout(giveUp, STORE_LIMITS.holdOccupiedMs);
        const session = await taking.finally(() => realTime.clearTimeout(timer));
        held.push(session);
        const rows = await this.#runOn(session, statements, signal);
        if (rows !== undefined) return rows;
        if (isExhausted) break;
      }
      throw new Error(ALL_OCCUPIED);
    } finally {
      releaseAll();
    }
  }

  #runOn(session: Session, statements: string, signal: AbortSignal): Promise<Rows | undefined> {
    const onAbort = (): void => {
      this.#avoidsPool ||= session.isBehindProgram;
      this.#borrowed.needsNewConnection = true;
      session.release();
    };
    this.#borrowed.needsNewConnection = false;
    return untilAborted(signal, () => session.transact(statements, this.#comment), onAbort);
  }
}

/** @param onAbort is called at once, because the caller may send its next query in the same turn */
export function untilAborted<Result>(
  signal: AbortSignal,
  work: () => Promise<Result>,
  onAbort = ignore,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const stopListening = onceAborted(signal, () => {
      onAbort();
      reject(signal.reason as Error);
    });
    work().finally(stopListening).then(resolve, reject);
  });
}

/** Requests for a connection that can be aborted, on a pool whose own cannot. */
class AbortablePool {
  /** True after a query without an answer. The idle connections may lead to the same lost machine. */
  needsNewConnection = false;
  readonly #pool: PostgresPool;
  readonly #waiters = new Set<Waiter>();
  /** At most one request waits in the pool's queue, however many callers have given up. */
  #isConnecting = false;

  constructor(pool: PostgresPool) {
    this.#pool = pool;
  }

  take(signal: AbortSignal): Promise<Session> {
    signal.throwIfAborted();
    let abort = ignore;
    return new Promise<Session>((resolve, reject) => {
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
    if (!this.needsNewConnection) return pool.connect();
    const length = (pool.idleCount ?? 0) - (pool.waitingCount ?? 0);
    const idle = await Promise.allSettled(Array.from({ length }, () => pool.connect()));
    const connecting = pool.connect();
    for (const it of idle.reverse()) if (it.status === 'fulfilled') it.value.release();
    return connecting;
  }

  #handOver(client: PostgresClient): void {
    const [waiter] = this.#waiters;
    if (waiter === undefined) return client.release();
    this.#waiters.delete(waiter);
    waiter.resolve(new Session(client));
  }
}
