import { StorageError, type StorageErrorCode } from '@bellwether/storage';
import { ClusterError, type ClusterErrorCode } from './errors.ts';

/** What an error loses on its way between threads and processes: its class, and its own fields. */
export interface ErrorTraits {
  readonly kind: 'cluster' | 'storage' | 'other';
  readonly code: string | undefined;
  readonly syscall: string | undefined;
  readonly file: string | undefined;
  readonly offset: number | undefined;
  readonly cause: ErrorTraits | undefined;
}

/** Enough for every chain of causes there is; one that leads back to its beginning ends too. */
const CAUSES_MAX = 5;

/** Also holds for an error of another realm: under Jest, those of Node.js's modules and of workers. */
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

/** The error as it was before it lost them. */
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

/** What keeps a node from starting, by a code of its own where it has one. */
export function startError(error: Error): ClusterError {
  if (error instanceof ClusterError) return error;
  const code = error instanceof StorageError ? error.code : 'CONSENSUS_FAILED';
  return new ClusterError(code, error.message, { cause: error });
}
