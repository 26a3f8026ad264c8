/** Prisma's interface for drivers is structural, so this imports none of its packages. */
import { type Executor, statementOf, withMethod } from './common.ts';
import { adapterError, rethrowForPrisma, rethrowFromCommit } from './prisma-errors.ts';
import {
  argumentOf,
  detectTimestampFormat,
  type PrismaResult,
  resultFor,
  type TimestampFormat,
  withRealDivision,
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
  let known = given && Promise.resolve(given);
  // Not in `connect`, which may precede the migrations, and should not need a majority.
  const format = (): Promise<TimestampFormat> =>
    (known ??= detectTimestampFormat(database).catch((error: unknown) => {
      known = undefined;
      return rethrowForPrisma(error);
    }));
  const connection: PrismaConnection = {
    ...queryable(database, format),
    executeScript: (script) => withMethod(database, 'exec').exec(script).catch(rethrowForPrisma),
    async startTransaction(level = 'SERIALIZABLE') {
      if (level && level !== 'SERIALIZABLE')
        throw adapterError({ kind: 'InvalidIsolationLevel', level });
      await format();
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
    },
    dispose: () => Promise.resolve(),
  };
  return { ...IDENTITY, connect: () => Promise.resolve(connection) };
}

function queryable(executor: Executor, format: () => Promise<TimestampFormat>): Queryable {
  async function execute({ sql, args, argTypes }: Query) {
    const timestamps = await format();
    const params = args.map((value, at) => argumentOf(value, argTypes[at]?.scalarType, timestamps));
    return executor
      .execute(statementOf(withRealDivision(sql, argTypes), params))
      .catch(rethrowForPrisma);
  }
  return {
    ...IDENTITY,
    queryRaw: async (query) => resultFor(await execute(query)),
    executeRaw: async (query) => (await execute(query)).changes,
  };
}
