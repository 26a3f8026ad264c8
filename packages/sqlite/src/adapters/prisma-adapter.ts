/** Prisma's interface for drivers is structural, so this imports none of its packages. */
import { isClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { TIME_LIMITS } from '../limits.ts';
import { classify } from '../sql/classify.ts';
import type { Queries, ResultSet } from '../types.ts';
import { type Executor, statementOf, withMethod } from './common.ts';
import { DateFormats } from './prisma-dates.ts';
import { adapterError, rethrowForPrisma, rethrowFromCommit } from './prisma-errors.ts';
import { PrismaQueue } from './prisma-queue.ts';
import {
  argumentOf,
  isDate,
  type PrismaResult,
  resultFor,
  type TimestampFormat,
} from './prisma-values.ts';
import { quoteName } from '../sql/values.ts';

interface Query {
  readonly sql: string;
  readonly args: readonly unknown[];
  readonly argTypes: readonly { readonly scalarType: string }[];
}

interface Identity {
  readonly provider: 'sqlite';
  readonly adapterName: string;
}

interface Queryable extends Identity {
  queryRaw(query: Query): Promise<PrismaResult>;
  executeRaw(query: Query): Promise<number>;
}

interface PrismaTransaction extends Queryable {
  readonly options: { usePhantomQuery: boolean };
  commit(): Promise<void>;
  rollback(): Promise<void>;
  createSavepoint(name: string): Promise<void>;
  rollbackToSavepoint(name: string): Promise<void>;
  releaseSavepoint(name: string): Promise<void>;
}

interface PrismaConnection extends Queryable {
  executeScript(script: string): Promise<void>;
  startTransaction(isolationLevel?: string): Promise<PrismaTransaction>;
  dispose(): Promise<void>;
}

/** Prisma's `SqlDriverAdapterFactory`. */
export interface PrismaAdapter extends Identity {
  connect(): Promise<PrismaConnection>;
}

const IDENTITY: Identity = { provider: 'sqlite', adapterName: 'bellwether' };

export function createAdapter(
  database: Executor,
  given: TimestampFormat | undefined,
): PrismaAdapter {
  const format = given ?? new DateFormats();
  const queue = new PrismaQueue();
  const connection: PrismaConnection = {
    ...queryable(database, format),
    executeScript: (script) => withMethod(database, 'exec').exec(script).catch(rethrowForPrisma),
    startTransaction: (level) => queue.waitFor(begin(database, format, level)),
    dispose: () => Promise.resolve(),
  };
  return { ...IDENTITY, connect: () => Promise.resolve(connection) };
}

async function begin(
  database: Executor,
  format: TimestampFormat | DateFormats,
  level = 'SERIALIZABLE',
): Promise<PrismaTransaction> {
  if (level && level !== 'SERIALIZABLE')
    throw adapterError({ kind: 'InvalidIsolationLevel', level });
  const tx = await withMethod(database, 'begin').begin().catch(rethrowForPrisma);
  const onSavepoint = (verb: string) => async (name: string) => {
    await tx.run(`${verb} ${quoteName(name)}`).catch(rethrowForPrisma);
  };
  return {
    ...queryable(tx, format),
    // Prisma then sends no COMMIT or ROLLBACK as SQL.
    options: { usePhantomQuery: true },
    commit: () => tx.commit().catch(rethrowFromCommit),
    rollback: () => tx.rollback().catch(rethrowForPrisma),
    createSavepoint: onSavepoint('SAVEPOINT'),
    rollbackToSavepoint: onSavepoint('ROLLBACK TO'),
    releaseSavepoint: onSavepoint('RELEASE'),
  };
}

/** @param linearizable undefined in a transaction */
async function run(
  executor: Executor,
  query: Query,
  dates: TimestampFormat | DateFormats,
  linearizable?: Queries,
): Promise<ResultSet> {
  const { sql, args, argTypes } = query;
  const runWith = (format: TimestampFormat): Promise<ResultSet> => {
    const params = args.map((value, at) => argumentOf(value, argTypes[at]?.scalarType, format));
    return executor.execute(statementOf(sql, params));
  };
  if (typeof dates === 'string') return runWith(dates);
  if (!args.some((value, at) => isDate(value, argTypes[at]?.scalarType))) return runWith('iso8601');
  if (classify(sql).isQuery) return dates.query(executor, sql, runWith);
  const { format, isGuess } = await dates.chooseForWrite(linearizable ?? executor, sql);
  if (!isGuess || linearizable === undefined) return runWith(format);
  // A load must not fill the table between the sample and the write.
  return linearizable
    .with({ transactionTimeoutMs: TIME_LIMITS.longMs })
    .transaction((tx) => run(tx, query, dates))
    .catch((error: unknown) => {
      if (isSqlError(error, 'TRANSACTION_CONFLICT')) {
        return run(executor, query, dates, linearizable);
      }
      if (isClusterError(error, 'VERSION_NOT_SUPPORTED')) return runWith(format);
      throw error;
    });
}

function queryable(executor: Executor, dates: TimestampFormat | DateFormats): Queryable {
  // A write meets the current rows, even through a stale view.
  const linearizable = (executor as Partial<Queries>).with?.({ consistency: 'linearizable' });
  const execute = (query: Query) =>
    run(executor, query, dates, linearizable).catch(rethrowForPrisma);
  return {
    ...IDENTITY,
    queryRaw: async (query) => resultFor(await execute(query)),
    executeRaw: async (query) => (await execute(query)).changes,
  };
}
