import { CALL_OPTIONS, NO_OPTIONS, rethrowLater, type KnownOptions } from '@bellwether/basics';
import { ClusterError, type ReadOptions } from '@bellwether/cluster';
import { checkCall, isClusterError } from '@bellwether/cluster/internal';
import type { Callers } from './callers.ts';
import { ParametersTooLarge } from './errors.ts';
import type { OpenState } from './machine/open-state.ts';
import type { OpenReplica, Placement } from './open-replica.ts';
import { refusePut, sessionWithPuts } from './outbox/puts.ts';
import { valueOf } from './replica.ts';
import { classify } from './sql/classify.ts';
import { batchCommand, scriptCommand, statementCommand } from './sql/commands.ts';
import { classifyCommand, type Command } from './sql/commands.ts';
import type { Caller, Counters } from './sql/counters.ts';
import { badArgument, parametersOf } from './sql/parameters.ts';
import type { ReadMethod } from './sql/reader.ts';
import { toRunResult } from './sql/rows.ts';
import type { Outcome } from './sql/writer.ts';
import { Handle } from './transactions/handle.ts';
import { batchSteps, type Callback } from './transactions/level.ts';
import { LocalSession } from './transactions/local-session.ts';
import { runNamed } from './transactions/named.ts';
import { Scope } from './transactions/scope.ts';
import type { Beginner, Session } from './transactions/session.ts';
import type {
  Queries,
  QueryOptions,
  ResultSet,
  SqlArguments,
  SqlParameters,
  Statement,
} from './types.ts';
import { withFence } from './writes/fenced.ts';
import { counterUseOn, writeWithCounters } from './writes/own-counters.ts';

const QUERY_OPTIONS: KnownOptions<QueryOptions> = {
  ...CALL_OPTIONS,
  consistency: ['linearizable', 'lease', 'stale'],
  failFast: 'flag',
  isMigration: 'flag',
  statementTimeoutMs: 'positive',
  transactionTimeoutMs: 'positive',
};

const NO_APP = 'failFast: requires a database with `app`; use timeoutMs';

const setsOf = (outcome: Outcome): ResultSet[] => valueOf(outcome) as ResultSet[];
const setOf = (outcome: Outcome): ResultSet => setsOf(outcome)[0]!;
const runResultOf = (outcome: Outcome) => toRunResult(setOf(outcome));
const runResultsOf = (outcome: Outcome) => setsOf(outcome).map((set) => toRunResult(set));
const rowsOf = (outcome: Outcome) => runResultOf(outcome).rows;
const firstRowOf = (outcome: Outcome) => rowsOf(outcome)[0];

/** Runs statements, on this process's replica or on another's. Its methods may throw at once. */
export interface Runner {
  /** @param waiting the options that concern the wait for the cluster */
  read(
    method: ReadMethod,
    sql: string,
    params: SqlParameters | undefined,
    options: QueryOptions,
    waiting: ReadOptions,
  ): Promise<unknown>;
  /** Whether the write reads a counter that an earlier call has set. */
  needsCounters(command: Command): boolean;
  write(command: Command, options: QueryOptions, counters: Counters): Promise<Outcome>;
  transaction(
    name: string,
    args: unknown[],
    options: QueryOptions,
    caller: Caller,
  ): Promise<Outcome>;
  begin(options: QueryOptions, beginner: Beginner): Promise<Session>;
}

/** @param current throws if the database is closed */
export function localRunner(current: () => OpenReplica): Runner {
  return {
    read(method, sql, params, options, waiting) {
      const { cluster, clock } = current();
      const answer = ({ reads }: OpenState): unknown =>
        reads.pacer.run(options.signal, () => reads.read(method, sql, params, options, clock));
      return cluster.read(answer, waiting);
    },
    needsCounters: (command) => counterUseOn(current(), classifyCommand(command)).needed.length > 0,
    write: (...args) => writeWithCounters(current(), ...args),
    transaction: (...args) => runNamed(current(), ...args),
    begin(...args) {
      const replica = current();
      return LocalSession.begin(replica, ...args).then((it) => sessionWithPuts(it, replica.outbox));
    },
  };
}

/** Returns the calls of a database with the given options. They need no `this`. */
export function createQueries(
  callers: Callers,
  settings: QueryOptions = NO_OPTIONS,
  placement: Placement = {},
  scope = new Scope(placement.app?.context),
): Queries {
  const { failFast, ...others } = settings;
  const options = failFast === undefined ? settings : others;
  const waiting = waitingOf(options);
  const outages = placement.app?.context?.outages;
  const source = `database "${placement.name}"`;
  const outside = (): Callers => {
    scope.checkOutside();
    const refusal = outages?.refusal(source, settings);
    if (refusal !== undefined) throw refusal;
    return callers;
  };
  /** With `failFast`, a call that is waiting when an outage begins fails too. */
  const guarded = <T>(kind: 'read' | 'write', call: Promise<T>): Promise<T> =>
    outages?.follow(source, kind, settings, call) ?? call;
  const read = (method: ReadMethod, sql: string, params: SqlParameters | undefined) =>
    options.consistency === 'stale'
      ? callers.read(method, sql, params, options, waiting)
      : guarded('read', outside().read(method, sql, params, options, waiting));
  const fenced = () => withFence(options, placement.app?.context?.holds.fence);
  const write = (command: Command) => guarded('write', outside().write(command, fenced()));
  const begin = () => {
    const beginning = outside().begin(fenced());
    const result = guarded('read', beginning);
    // A transaction that begins after its caller has given up would hold the write lock.
    result.catch(async () => (await beginning).finish('rollback')).catch(() => undefined);
    return result.then((session) => new Handle(session, scope));
  };
  const writeAll = (all: readonly Statement[]) =>
    inAnySize(all, () => write(batchCommand(all)), begin);
  const writeStatement = (it: Statement) =>
    inAnySize([it], () => write(statementCommand(it)), begin);
  const writeOne = (sql: string, args: SqlArguments) =>
    writeStatement({ sql, params: parametersOf(args) });
  const calls = {
    run: rejecting((sql: string, ...args: SqlArguments) => writeOne(sql, args).then(runResultOf)),
    all: rejecting((sql: string, ...args: SqlArguments) => {
      if (!classify(sql).isQuery) return writeOne(sql, args).then(rowsOf);
      return read('all', sql, parametersOf(args));
    }),
    get: rejecting((sql: string, ...args: SqlArguments) => {
      if (!classify(sql).isQuery) return writeOne(sql, args).then(firstRowOf);
      return read('get', sql, parametersOf(args));
    }),
    execute: rejecting((statement: Statement) => {
      refusePut(statement?.sql);
      if (!classify(statement?.sql).isQuery) return writeStatement(statement).then(setOf);
      return read('execute', statement.sql, statement.params);
    }),
    batch: rejecting((all: readonly Statement[]) => writeAll(all).then(runResultsOf)),
    executeBatch: rejecting((all: readonly Statement[]) => writeAll(all).then(setsOf)),
    exec: rejecting((script: string) => write(scriptCommand(script)).then(valueOf)),
    transaction: rejecting((what: string | Callback, ...args: unknown[]) => {
      if (typeof what !== 'function')
        return guarded('write', outside().transaction(what, args, fenced())).then(valueOf);
      if (args.length > 0)
        throw badArgument('a callback takes no arguments: for options, use db.with()');
      return begin().then((handle) => handle.runCallback(what));
    }),
    begin: rejecting(() => begin().then((handle) => handle.open())),
    with: (more: QueryOptions): Queries =>
      createQueries(callers, merged(settings, more, outages !== undefined), placement, scope),
  };
  return calls satisfies Record<keyof Queries, unknown> as Queries;
}

/** The options that concern the wait for the cluster. */
function waitingOf(options: QueryOptions): ReadOptions {
  const { consistency = 'linearizable', signal, timeoutMs } = options;
  return options === NO_OPTIONS ? NO_OPTIONS : { consistency, signal, timeoutMs };
}

/** Parameters that exceed a log entry need a transaction, which may have many entries. */
function inAnySize(
  all: readonly Statement[],
  writeAtOnce: () => Promise<Outcome>,
  begin: () => Promise<Handle>,
): Promise<Outcome> {
  try {
    return writeAtOnce();
  } catch (error) {
    if (!(error instanceof ParametersTooLarge)) throw error;
  }
  const steps = batchSteps(all);
  return begin().then(async (handle) => ({ ok: true, value: await handle.runOnly(steps) }));
}

function merged(settings: QueryOptions, more: QueryOptions, hasApp: boolean): QueryOptions {
  checkCall(more, QUERY_OPTIONS);
  if (more.failFast === true && !hasApp) throw new ClusterError('BAD_OPTIONS', NO_APP);
  const given = Object.entries(more).filter(([, value]) => value !== undefined);
  return { ...settings, ...Object.fromEntries(given) };
}

/** Turns an exception into a rejection. An async function would add turns to every call. */
function rejecting<Args extends readonly unknown[]>(call: (...args: Args) => Promise<unknown>) {
  return (...args: Args): Promise<unknown> => {
    try {
      return call(...args);
    } catch (error) {
      // A caller that retries after a refusal must not block the event loop.
      const rejected = Promise.reject(error);
      const isLost = (error as { code?: unknown } | undefined)?.code === 'lost';
      return isLost || isClusterError(error, 'STOPPED', 'NO_MAJORITY', 'OVERLOADED')
        ? rejected.catch(rethrowLater)
        : rejected;
    }
  };
}
