import { StorageError, type StorageErrorCode } from '@bellwether/storage';
import { ClusterError, type ClusterErrorCode } from './errors.ts';

/** The class and own fields of an error, which are lost between threads and processes. */
export interface ErrorTraits {
  readonly kind: 'cluster' | 'storage' | 'other';
  readonly code: string | undefined;
  readonly syscall: string | undefined;
  readonly file: string | undefined;
  readonly offset: number | undefined;
  readonly cause: ErrorTraits | undefined;
}

/** Covers every real chain of causes, and ends a circular one. */
const CAUSES_MAX = 5;

/** Also recognizes errors from another realm, such as Node.js's own errors under Jest. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === '[object Error]';
}

export function traitsOf(error: Error, causesMax: number = CAUSES_MAX): ErrorTraits {
  const { code, syscall } = error as NodeJS.ErrnoException;
  const isStorage = error instanceof StorageError;
  const kind = error instanceof ClusterError ? 'cluster' : isStorage ? 'storage' : 'other';
  return {
    kind,
    code,
    syscall,
    file: isStorage ? error.file : undefined,
    offset: isStorage ? error.offset : undefined,
    cause: isError(error.cause) && causesMax > 0 ? traitsOf(error.cause, causesMax - 1) : undefined,
  };
}

/** Restores the class and fields of an error. */
export function withTraits(error: Error, traits: ErrorTraits): Error {
  const { code, syscall, file = '', offset = 0 } = traits;
  const cause = causeOf(error, traits.cause);
  switch (traits.kind) {
    case 'cluster':
      return new ClusterError(code as ClusterErrorCode, error.message, { cause });
    case 'storage':
      return new StorageError(code as StorageErrorCode, file, offset, error.message, cause);
    case 'other':
      return Object.assign(error, code === undefined ? {} : { code, syscall });
    default:
      return traits.kind satisfies never;
  }
}

function causeOf({ cause }: Error, traits: ErrorTraits | undefined): unknown {
  return traits !== undefined && isError(cause) ? withTraits(cause, traits) : cause;
}

/** Converts a startup failure to a ClusterError, keeping its code if it has one. */
export function startError(error: Error): ClusterError {
  if (error instanceof ClusterError) return error;
  const code = error instanceof StorageError ? error.code : 'CONSENSUS_FAILED';
  return new ClusterError(code, error.message, { cause: error });
}
