import { type CallOptions, containerMemoryBytes, realTime } from '@bellwether/basics';
import { withSteps, withTimeout } from '@bellwether/cluster/internal';
import type { DatabaseClock } from '../clock.ts';
import type { Store } from '../files/store.ts';
import { TIME_LIMITS } from '../limits.ts';
import { Pacer } from '../pace.ts';
import type { Read } from '../process/calls.ts';
import { interrupted, ProcessEnded, SqlProcess } from '../process/sql-process.ts';
import { type Classified, classifyQuery } from '../sql/classify.ts';
import type { Costs } from '../sql/costs.ts';
import { Postponed } from '../sql/failures.ts';
import { valuesFor } from '../sql/parameters.ts';
import { type Commits, type ReadMethod, unbound } from '../sql/reader.ts';
import { Readers } from '../sql/readers.ts';
import { mayBeLong, Stopped } from '../sql/watch.ts';
import type { Timing } from '../timing.ts';
import type { QueryOptions, SqlParameters } from '../types.ts';

const READ = { what: 'the read', afterwards: 'nothingHappens' } as const;
const WAIT = { ...READ, what: 'waiting for other long queries' };

interface Claim {
  readonly isLong: boolean;
  take(process: SqlProcess): void;
}

function isShortPass(costs: Costs, query: Classified): boolean {
  const rows = costs.passRowsOf(query);
  return rows > 0 && rows <= TIME_LIMITS.scanRowsMax;
}

/** Runs queries on the event loop, and those that take long there in child processes. */
export class Reads {
  readonly readers: Readers;
  /** Callers read through it, because the reads of one barrier would all run in one turn. */
  readonly pacer = new Pacer();
  readonly #commits: Commits;
  readonly #timing: Timing;
  readonly #processes: readonly SqlProcess[];
  /** The last one was used last, and so is the likeliest to be running. */
  readonly #idle: SqlProcess[];
  readonly #waiting: Claim[] = [];
  /** The queries whose last run was short, but had so many rows that ticks would triple its time. */
  readonly #scans = new WeakSet<Classified>();
  /** The running queries that are known to be long. They leave one process to the others. */
  #longOnes = 0;

  constructor(store: Store, commits: Commits, timing: Timing) {
    this.readers = new Readers(store.files.path, store.reading, commits);
    this.#commits = commits;
    this.#timing = timing;
    const fitting = Math.floor(containerMemoryBytes() / TIME_LIMITS.memoryBytesPerReadProcess);
    const length = 1 + Math.min(fitting, TIME_LIMITS.readProcessesMax);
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
    const isStrict = this.#timing.isStrict(options);
    let isLong = false;
    try {
      const canWatch = (): boolean => reader.costs.tickedOf(query) !== undefined;
      const isScan = !isStrict && this.#scans.has(query) && isShortPass(reader.costs, query);
      if (isScan || !mayBeLong(visits, canWatch)) return reader[method](sql, params);
      const limitMs = this.#timing.readLimitMs(options);
      return reader.watched(method, query, params, { limitMs, isStrict });
    } catch (error) {
      if (!(error instanceof Postponed)) throw error;
      isLong = error instanceof Stopped;
    } finally {
      const tookMs = realTime.nowMs() - beganMs;
      if (tookMs > TIME_LIMITS.scanMsMin && tookMs < TIME_LIMITS.inlineMs && !isLong)
        this.#scans.add(query);
      else this.#scans.delete(query);
      this.#timing.onRun(query, tookMs);
    }
    const { schemaGeneration } = this.#commits;
    const values = valuesFor(query.placeholders, params);
    const read = { method, sql, values, schemaGeneration, timeMs };
    return withSteps(READ, { signal: options.signal }, (signal) =>
      this.#readElsewhere(read, isLong, options, signal),
    );
  }

  async close(): Promise<void> {
    this.pacer.flush();
    this.readers.close();
    const reason = new ProcessEnded('the replica closed its file');
    await Promise.all(this.#processes.map((process) => process.close(reason)));
  }

  async #readElsewhere(
    read: Read,
    isLong: boolean,
    options: QueryOptions,
    signal: AbortSignal,
  ): Promise<unknown> {
    const limitMs = this.#timing.readLimitMs(options);
    const { sql } = read;
    const onTimedOut = (): Error => this.#timing.onTimedOut(sql, limitMs);
    // The processes may all be starting, which does not count against a short limit.
    const timeoutMs = options.timeoutMs ?? limitMs + TIME_LIMITS.processRestartMs;
    const process = await this.#claim(isLong, { signal, timeoutMs });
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
      this.#idle.push(process);
      if (isLong) this.#longOnes -= 1;
      this.#assign();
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

  #claim(isLong: boolean, options: CallOptions): Promise<SqlProcess> {
    return withTimeout(WAIT, options, (waiter) => {
      const claim = { isLong, take: (process: SqlProcess) => waiter.resolve(process) };
      this.#waiting.push(claim);
      this.#assign();
      return () => this.#waiting.splice(this.#waiting.indexOf(claim), 1);
    });
  }

  #assign(): void {
    while (this.#idle.length > 0) {
      const mayBeLongOne = this.#longOnes < Math.max(1, this.#processes.length - 1);
      const at = this.#waiting.findIndex(({ isLong }) => mayBeLongOne || !isLong);
      if (at < 0) return;
      const [claim] = this.#waiting.splice(at, 1) as [Claim];
      if (claim.isLong) this.#longOnes += 1;
      claim.take(this.#idle.pop()!);
    }
  }
}
