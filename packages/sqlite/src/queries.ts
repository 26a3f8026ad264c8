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
import type { Queries, QueryOptions, ResultSet, SqlArguments, Statement } from './types.ts';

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

/**
 * Returns the calls of a database with the given options. They need no `this`.
 *
 * @param current throws if the database is closed
 */
export function createQueries(
  current: () => OpenReplica,
  options: QueryOptions = NO_OPTIONS,
): Queries {
  const { signal, timeoutMs } = options;
  const writing =
    signal === undefined && timeoutMs === undefined ? NO_OPTIONS : { signal, timeoutMs };
  const reading = options as ReadOptions;
  const write = (command: Command) => current().cluster.propose(command, writing);
  const writeOne = (sql: string, args: SqlArguments) =>
    write(statementCommand({ sql, params: parametersOf(args) }));
  const calls = {
    run: rejecting((sql: string, ...args: SqlArguments) => writeOne(sql, args).then(runResultOf)),
    all: rejecting((sql: string, ...args: SqlArguments) => {
      if (!classify(sql).isQuery) return writeOne(sql, args).then(rowsOf);
      return current().cluster.read(({ reader }) => reader.all(sql, parametersOf(args)), reading);
    }),
    get: rejecting((sql: string, ...args: SqlArguments) => {
      if (!classify(sql).isQuery) return writeOne(sql, args).then(firstRowOf);
      return current().cluster.read(({ reader }) => reader.get(sql, parametersOf(args)), reading);
    }),
    execute: rejecting((statement: Statement) => {
      if (!classify(statement?.sql).isQuery) return write(statementCommand(statement)).then(setOf);
      const { sql, params } = statement;
      return current().cluster.read(({ reader }) => reader.execute(sql, params), reading);
    }),
    batch: rejecting((all: readonly Statement[]) => write(batchCommand(all)).then(runResultsOf)),
    executeBatch: rejecting((all: readonly Statement[]) => write(batchCommand(all)).then(setsOf)),
    exec: rejecting((script: string) => write(scriptCommand(script)).then(valueOf)),
    transaction: rejecting((name: string, ...args: unknown[]) =>
      proposeTransaction(current(), name, args, writing).then(valueOf),
    ),
    with(more: QueryOptions): Queries {
      checkCall(more, QUERY_OPTIONS);
      const given = Object.entries(more).filter(([, value]) => value !== undefined);
      return createQueries(current, { ...options, ...Object.fromEntries(given) });
    },
  };
  return calls satisfies Record<keyof Queries, unknown> as Queries;
}

function proposeTransaction(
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
