/* The calls of a script to a database. They belong to version 1 of the scripts' protocol. */
import { inspect, types } from 'node:util';
import {
  ClusterError,
  type ClusterErrorCode,
  CommandRejected,
  isClusterError,
  type ReadConsistency,
  valueCodec,
} from '@bellwether/cluster';
import { isSqlError, SqlError, type SqlErrorCode } from '../errors.ts';
import type { BoundStatement } from '../sql/command-codec.ts';

export interface ReadRequest extends BoundStatement {
  readonly type: 'get' | 'execute';
  readonly consistency: ReadConsistency | undefined;
  /** The highest index that the script has seen. Not even a stale read may be older. */
  readonly seen: number;
}

export type Request =
  | ReadRequest
  /** The bytes are those of `commandCodec`. */
  | { readonly type: 'write'; readonly command: Uint8Array }
  /** Answered with a `Change` once there is one after this index. */
  | { readonly type: 'change'; readonly after: number }
  | { readonly type: 'index' | 'backup' };

export interface Reply {
  /** The replica has applied the log up to here. */
  readonly index: number;
  readonly value?: unknown;
  readonly thrown?: Thrown;
}

/** What a statement or a transaction function has thrown. */
type Thrown =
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
