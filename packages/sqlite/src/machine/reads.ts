import { type CallOptions, containerMemoryBytes, realTime } from '@bellwether/basics';
import { withSteps, withTimeout } from '@bellwether/cluster/internal';
import type { DatabaseClock } from '../clock.ts';
import type { Store } from '../files/store.ts';
import { TIME_LIMITS } from '../limits.ts';
import type { Read } from '../process/calls.ts';
import { interrupted, ProcessEnded, SqlProcess } from '../process/sql-process.ts';
import { classifyQuery } from '../sql/classify.ts';
import { Postponed } from '../sql/failures.ts';
import { valuesFor } from '../sql/parameters.ts';
import { type Commits, type ReadMethod, unbound } from '../sql/reader.ts';
import { Readers } from '../sql/readers.ts';
import type { Timing } from '../timing.ts';
import type { QueryOptions, SqlParameters } from '../types.ts';

const READ = { what: 'the read', afterwards: 'nothingHappens' } as const;
const WAIT = { ...READ, what: 'waiting for other long queries' };

/** Runs queries on the event loop, and those that take long there in child processes. */
export class Reads {
  readonly readers: Readers;
  readonly #commits: Commits;
  readonly #timing: Timing;
  readonly #processes: readonly SqlProcess[];
  /** The last one was used last, and so is the likeliest to be running. */
  readonly #idle: SqlProcess[];
  readonly #waiting: ((process: SqlProcess) => void)[] = [];

  constructor(store: Store, commits: Commits, timing: Timing) {
    this.readers = new Readers(store.files.path, store.reading, commits);
    this.#commits = commits;
    this.#timing = timing;
    const fitting = Math.floor(containerMemoryBytes() / TIME_LIMITS.memoryBytesPerReadProcess);
    const length = Math.max(1, Math.min(fitting, TIME_LIMITS.readProcessesMax));
    this.#processes = Array.from({ length }, () => new SqlProcess(store, timing.log));
    this.#idle = [...this.#processes];
  }

  /** @returns the result, or a promise of it */
  read(
    method: ReadMethod,
    sql: string,
    params: SqlParameters | undefined,
    options: QueryOptions,
    clock: Pick<DatabaseClock, 'forQuery'>,
  ): unknown {
    const query = classifyQuery(sql);
    const needsTime = query.mayReadClock || this.readers.usual.hasTimedViews;
    const timeMs = needsTime ? clock.forQuery : undefined;
    const reader = this.readers.at(timeMs);
    const visits = reader.costs.visitsOf(query) ?? 0;
    if (visits === 0) return reader[method](sql, params);
    const beganMs = realTime.nowMs();
    try {
      if (visits <= TIME_LIMITS.inlineRowsMax) return reader[method](sql, params);
      const limitMs = this.#timing.readLimitMs(options);
      const hasSignal = options.signal !== undefined;
      return reader.watched(method, query, params, { limitMs, hasSignal });
    } catch (error) {
      if (!(error instanceof Postponed)) throw error;
    } finally {
      this.#timing.onRun(query, realTime.nowMs() - beganMs);
    }
    const { schemaGeneration } = this.#commits;
    const values = valuesFor(query.placeholders, params);
    const read = { method, sql, values, schemaGeneration, timeMs };
    return withSteps(READ, { signal: options.signal }, (signal) =>
      this.#readElsewhere(read, options, signal),
    );
  }

  async close(): Promise<void> {
    this.readers.close();
    const reason = new ProcessEnded('the replica closed its file');
    await Promise.all(this.#processes.map((process) => process.close(reason)));
  }

  async #readElsewhere(read: Read, options: QueryOptions, signal: AbortSignal): Promise<unknown> {
    const limitMs = this.#timing.readLimitMs(options);
    const { sql } = read;
    const onTimedOut = (): Error => this.#timing.onTimedOut(sql, limitMs);
    // The processes may all be starting, which does not count against a short limit.
    const timeoutMs = options.timeoutMs ?? limitMs + TIME_LIMITS.processRestartMs;
    const process = this.#idle.pop() ?? (await this.#nextIdle({ signal, timeoutMs }));
    try {
      signal.throwIfAborted();
      if (!(await process.start())) return this.#readBlocking(read, limitMs);
      const beganMs = realTime.nowMs();
      const value = await process.within(
        { limitMs, signal, onTimedOut },
        process.call('read', read),
      );
      this.#timing.onRun(classifyQuery(sql), realTime.nowMs() - beganMs);
      return value;
    } catch (error) {
      throw error instanceof ProcessEnded ? interrupted(error) : error;
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#idle.push(process);
      else next(process);
    }
  }

  #readBlocking(read: Read, limitMs: number): unknown {
    const reader = this.readers.at(read.timeMs);
    const query = classifyQuery(read.sql);
    const { params } = unbound(read);
    if (reader.costs.tickedOf(query) === undefined) return reader[read.method](read.sql, params);
    try {
      return reader.watched(read.method, query, params, { limitMs, isWhole: true });
    } catch (error) {
      throw error instanceof Postponed ? this.#timing.onTimedOut(read.sql, limitMs) : error;
    }
  }

  #nextIdle(options: CallOptions): Promise<SqlProcess> {
    return withTimeout(WAIT, options, (waiter) => {
      const take = (process: SqlProcess): void => waiter.resolve(process);
      this.#waiting.push(take);
      return () => this.#waiting.splice(this.#waiting.indexOf(take), 1);
    });
  }
}
