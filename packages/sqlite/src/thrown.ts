/* Errors as plain data, for another process. */
import { inspect, types } from 'node:util';
import {
  ClusterError,
  type ClusterErrorCode,
  CommandRejected,
  isClusterError,
  valueCodec,
} from '@bellwether/cluster';
import { isSqlError, SqlError, type SqlErrorCode } from './errors.ts';

/** What a statement or a transaction function has thrown. */
export type Thrown =
  | { readonly kind: 'value'; readonly value: unknown }
  | {
      readonly kind: 'sql' | 'cluster' | 'error';
      readonly name: string;
      readonly message: string;
      readonly fields: Readonly<Record<string, unknown>>;
    };

const BUILT_IN_ERRORS = [TypeError, RangeError, SyntaxError, ReferenceError];

export function describeThrown(error: unknown): Thrown {
  if (!types.isNativeError(error)) {
    return { kind: 'value', value: isEncodable(error) ? error : inspect(error) };
  }
  const kind = isSqlError(error) ? 'sql' : isClusterError(error) ? 'cluster' : 'error';
  const fields = Object.fromEntries(Object.entries(error).filter(isEncodable));
  return { kind, name: error.name, message: error.message, fields };
}

/** An error of the program's own class becomes an Error with its name and fields. */
export function restoreThrown(thrown: Thrown): unknown {
  if (thrown.kind === 'value') return thrown.value;
  const error = blankError(thrown);
  return Object.assign(error, thrown.fields, error.name !== thrown.name && { name: thrown.name });
}

function blankError({ kind, name, message, fields }: Exclude<Thrown, { kind: 'value' }>): Error {
  const { code } = fields;
  if (kind === 'sql') return new SqlError(code as SqlErrorCode, message);
  if (kind === 'error')
    return new (BUILT_IN_ERRORS.find((it) => it.name === name) ?? Error)(message);
  if (code === 'COMMAND_REJECTED') return new CommandRejected(message);
  return new ClusterError(code as ClusterErrorCode, message);
}

function isEncodable(value: unknown): boolean {
  try {
    valueCodec().encode([value]);
    return true;
  } catch {
    return false;
  }
}
