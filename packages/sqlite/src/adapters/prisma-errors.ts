/** Describes an SqlError in the terms from which Prisma derives its codes, such as P2002. */
import { isSqlError, type SqlError } from '../errors.ts';

type Description = { readonly kind: string } & Readonly<Record<string, unknown>>;

/** Prisma recognizes it by its name. */
export function adapterError(cause: Description, message = cause.kind): Error {
  return Object.assign(new Error(message, { cause }), { name: 'DriverAdapterError' });
}

/** A ClusterError passes unchanged, because no code of Prisma's says "may have committed". */
export function rethrowForPrisma(error: unknown): never {
  if (!isSqlError(error)) throw error;
  const { code, message } = error;
  throw adapterError({ originalCode: code, originalMessage: message, ...describe(error) }, message);
}

/** Prisma gives the failure of a commit no code, and programs retry by these two. */
export function rethrowFromCommit(error: unknown): never {
  if (!isSqlError(error, 'TRANSACTION_CONFLICT', 'TRANSACTION_TIMED_OUT')) rethrowForPrisma(error);
  const code = error.code === 'TRANSACTION_CONFLICT' ? 'P2034' : 'P2028';
  throw Object.assign(adapterError(describe(error), error.message), { code });
}

function describe(error: SqlError): Description {
  const { code, message } = error;
  if (isSqlError(error, 'SQLITE_CONSTRAINT_UNIQUE', 'SQLITE_CONSTRAINT_PRIMARYKEY')) {
    return { kind: 'UniqueConstraintViolation', ...columnsIn(message) };
  }
  if (code === 'SQLITE_CONSTRAINT_NOTNULL')
    return { kind: 'NullConstraintViolation', constraint: columnsIn(message).constraint };
  // SQLite reports ON DELETE RESTRICT as a trigger's failure.
  if (code === 'SQLITE_CONSTRAINT_FOREIGNKEY' || code === 'SQLITE_CONSTRAINT_TRIGGER') {
    return { kind: 'ForeignKeyConstraintViolation', constraint: { foreignKey: {} } };
  }
  if (code === 'TRANSACTION_CONFLICT') return { kind: 'TransactionWriteConflict' };
  if (code === 'TRANSACTION_TIMED_OUT') return { kind: 'TransactionAlreadyClosed', cause: message };
  const table = /^no such table: (.*)/.exec(message)?.[1];
  if (table !== undefined) return { kind: 'TableDoesNotExist', table };
  const column = /(?:^no such column:|has no column named) (.*)/.exec(message)?.[1];
  if (column !== undefined) return { kind: 'ColumnNotFound', column };
  return { kind: 'sqlite', extendedCode: 1, message };
}

/** Reads "UNIQUE constraint failed: t.a, t.b". */
function columnsIn(message: string) {
  const names = message.slice(message.indexOf(': ') + 2).split(', ');
  const fields = names.map((name) => name.slice(name.lastIndexOf('.') + 1));
  return { constraint: { fields }, table: /^(.*)\./.exec(names[0]!)?.[1] };
}
