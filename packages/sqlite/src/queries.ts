import {
  CALL_OPTIONS,
  NO_OPTIONS,
  realTime,
  rethrowLater,
  type KnownOptions,
} from '@bellwether/basics';
import type { CallOptions, ReadOptions } from '@bellwether/cluster';
import { checkCall, isClusterError } from '@bellwether/cluster/internal';
import type { OpenReplica } from './open-replica.ts';
import { inSteps, valueOf } from './replica.ts';
import { classify } from './sql/classify.ts';
import { batchCommand, scriptCommand, statementCommand } from './sql/commands.ts';
import { transactionCommand, type Command } from './sql/commands.ts';
import { parametersOf } from './sql/parameters.ts';
import { toRunResult } from './sql/rows.ts';
import type { Outcome } from './sql/writer.ts';
import type {
  Queries,
  QueryOptions,
  ResultSet,
  SqlArguments,
  SqlParameters,
  Statement,
} from './types.ts';

const QUERY_OPTIONS: KnownOptions<QueryOptions> = {
  ...CALL_OPTIONS,
  consistency: ['linearizable', 'lease', 'stale'],
};

const setsOf = (outcome: Outcome): ResultSet[] => valueOf(outcome) as ResultSet[];
const setOf = (outcome: Outcome): ResultSet => setsOf(outcome)[0]!;
const runResultOf = (outcome: Outcome) => toRunResult(setOf(outcome));
const runResultsOf = (outcome: Outcome) => setsOf(outcome).map((set) => toRunResult(set));
const rowsOf = (outcome: Outcome) => runResultOf(outcome).rows;
const firstRowOf = (outcome: Outcome) => rowsOf(outcome)[0];

export type ReadMethod = 'all' | 'get' | 'execute';

/** Runs statements, on this process's replica or on another's. Its methods may throw at once. */
export interface Runner {
  read(
    method: ReadMethod,
    sql: string,
    params: SqlParameters | undefined,
    options: QueryOptions,
  ): Promise<unknown>;
  write(command: Command, options: CallOptions): Promise<Outcome>;
  transaction(name: string, args: unknown[], options: CallOptions): Promise<Outcome>;
}

/** @param current throws if the database is closed */
export function localRunner(current: () => OpenReplica): Runner {
  return {
    read: (method, sql, params, options) =>
      current().cluster.read(({ reader }) => reader[method](sql, params), options as ReadOptions),
    write: (command, options) => current().cluster.propose(command, options),
    transaction: (name, args, options) => proposeTransaction(current(), name, args, options),
  };
}

/** Returns the calls of a database with the given options. They need no `this`. */
export function createQueries(runner: Runner, options: QueryOptions = NO_OPTIONS): Queries {
  const { signal, timeoutMs } = options;
  const writing =
    signal === undefined && timeoutMs === undefined ? NO_OPTIONS : { signal, timeoutMs };
  const write = (command: Command) => runner.write(command, writing);
  const writeOne = (sql: string, args: SqlArguments) =>
    write(statementCommand({ sql, params: parametersOf(args) }));
  const calls = {
    run: rejecting((sql: string, ...args: SqlArguments) => writeOne(sql, args).then(runResultOf)),
    all: rejecting((sql: string, ...args: SqlArguments) => {
      if (!classify(sql).isQuery) return writeOne(sql, args).then(rowsOf);
      return runner.read('all', sql, parametersOf(args), options);
    }),
    get: rejecting((sql: string, ...args: SqlArguments) => {
      if (!classify(sql).isQuery) return writeOne(sql, args).then(firstRowOf);
      return runner.read('get', sql, parametersOf(args), options);
    }),
    execute: rejecting((statement: Statement) => {
      if (!classify(statement?.sql).isQuery) return write(statementCommand(statement)).then(setOf);
      return runner.read('execute', statement.sql, statement.params, options);
    }),
    batch: rejecting((all: readonly Statement[]) => write(batchCommand(all)).then(runResultsOf)),
    executeBatch: rejecting((all: readonly Statement[]) => write(batchCommand(all)).then(setsOf)),
    exec: rejecting((script: string) => write(scriptCommand(script)).then(valueOf)),
    transaction: rejecting((name: string, ...args: unknown[]) =>
      runner.transaction(name, args, writing).then(valueOf),
    ),
    with(more: QueryOptions): Queries {
      checkCall(more, QUERY_OPTIONS);
      const given = Object.entries(more).filter(([, value]) => value !== undefined);
      return createQueries(runner, { ...options, ...Object.fromEntries(given) });
    },
  };
  return calls satisfies Record<keyof Queries, unknown> as Queries;
}

export function proposeTransaction(
  { cluster, gate }: OpenReplica,
  name: string,
  args: unknown[],
  options: CallOptions,
): Promise<Outcome> {
  const isSupported = gate.isSupported(name);
  const command = transactionCommand(name, args);
  if (isSupported) return cluster.propose(command, options);
  const beganMs = realTime.nowMs();
  const what = `the transaction "${name}"`;
  return inSteps(what, options, (signal) => gate.awaitSupport(name, signal)).then(() => {
    const timeoutMs = options.timeoutMs && options.timeoutMs - (realTime.nowMs() - beganMs);
    return cluster.propose(command, { ...options, timeoutMs });
  });
}

/** Turns an exception into a rejection. An async function would add turns to every call. */
function rejecting<Args extends readonly unknown[]>(call: (...args: Args) => Promise<unknown>) {
  return (...args: Args): Promise<unknown> => {
    try {
      return call(...args);
    } catch (error) {
      // A caller that retries on a closed database must not block the event loop.
      const rejected = Promise.reject(error);
      return isClusterError(error, 'STOPPED') ? rejected.catch(rethrowLater) : rejected;
    }
  };
}
