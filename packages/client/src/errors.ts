import type { TlsFailure } from '@bellwether/basics';
import { ErrorCode } from '@bellwether/protocol';

/** Error codes raised by the client rather than by a server. */
type OwnCode =
  /** The caller's signal aborted; `cause` is the signal's reason. */
  | 'aborted'
  /** The client is closed. */
  | 'closed'
  /** Too many pending requests, bytes or watches. Slow down and retry. */
  | 'tooMany'
  /** The request exceeds the servers' size limit. The message gives its size. */
  | 'tooLarge'
  /** The server violated the protocol. */
  | 'protocolViolation'
  /** No server was reachable, or a certificate or credential was rejected. */
  | 'cannotConnect'
  /** A recipe lost its session or its znode. */
  | 'lost'
  /** The server returned an unknown error code; see `number`. */
  | 'unknown';

/**
 * An error code: either one of ZooKeeper's (`noNode`, `nodeExists`, `badVersion`, `connectionLoss`,
 * `sessionExpired`, ...) or one of the client's own.
 */
export type ClientErrorCode = Exclude<keyof typeof ErrorCode, 'ok' | 'apiError'> | OwnCode;

const RETRYABLE: ReadonlySet<ClientErrorCode> = new Set<ClientErrorCode>([
  'connectionLoss',
  'operationTimeout',
  'requestTimeout',
  'sessionMoved',
  'throttledOp',
  'tooMany',
  'newConfigNoQuorum',
  'reconfigInProgress',
  'cannotConnect',
  // Another server may have a quorum.
  'notReadOnly',
]);

/** Optional fields for constructing a `ClientError`. */
export interface ClientErrorDetails {
  readonly operation?: string;
  readonly path?: string | undefined;
  readonly indeterminate?: boolean;
  readonly number?: number;
  readonly tlsFailure?: TlsFailure | undefined;
  readonly cause?: unknown;
  /** Replaces the generated message. */
  readonly message?: string;
  /** Appended to the generated message. */
  readonly why?: string | undefined;
}

/** Identifies errors across copies of this package, since a program may load more than one. */
const MARK = Symbol.for('bellwether.ClientError');

/** The error that all operations and recipes reject with. */
export class ClientError extends Error {
  /** The kind of failure. */
  declare readonly code: ClientErrorCode;
  /** The protocol name of the operation that failed. */
  declare readonly operation: string | undefined;
  /** The path, as the caller passed it. */
  declare readonly path: string | undefined;
  /** True if a retry may succeed. Retrying an indeterminate write may apply it twice. */
  declare readonly retryable: boolean;
  /** True if the outcome is unknown: the request may have been applied. */
  declare readonly indeterminate: boolean;
  /** The numeric code on the wire; 0 for errors raised by the client. */
  declare readonly number: number;
  /** The kind of TLS failure, if TLS caused the error. */
  declare readonly tlsFailure: TlsFailure | undefined;

  constructor(code: ClientErrorCode, details: ClientErrorDetails = {}) {
    const { operation, path, indeterminate = false, number = 0, cause, message } = details;
    const { tlsFailure } = details;
    const advice = code === 'quotaExceeded' && !message?.endsWith(QUOTA_ADVICE) ? QUOTA_ADVICE : '';
    super(
      (message ?? describe(code, details)) + advice,
      cause === undefined ? undefined : { cause },
    );
    this.name = code === 'aborted' ? 'AbortError' : 'ClientError';
    this.code = code;
    this.operation = operation;
    this.path = path;
    this.retryable = RETRYABLE.has(code) && tlsFailure === undefined;
    this.indeterminate = indeterminate;
    this.number = number;
    this.tlsFailure = tlsFailure;
    Object.defineProperty(this, MARK, { value: true });
  }
}

const QUOTA_ADVICE =
  ': the memory quota or another limit is reached; delete data or watches, raise ' +
  "memoryQuotaBytes, or see the node's log";

function describe(code: ClientErrorCode, details: ClientErrorDetails): string {
  const { operation, path, indeterminate, number, why } = details;
  const subject = [operation, path].filter((part) => part !== undefined).join(' ');
  const what = code === 'unknown' ? `unknown(${number ?? 0})` : code;
  const outcome = indeterminate === true ? ' (it may have happened)' : '';
  const reason = why === undefined ? '' : `: ${why}`;
  return `${subject === '' ? '' : `${subject}: `}${what}${outcome}${reason}`;
}

const names: ReadonlyMap<number, ClientErrorCode> = new Map(
  Object.entries(ErrorCode).map(([name, number]) => [number, name as ClientErrorCode]),
);

/** Maps a server's numeric error code to its name. */
export function codeOf(number: number): ClientErrorCode {
  return names.get(number) ?? 'unknown';
}

/**
 * Type guard for caught errors. Unlike `instanceof`, it also recognizes errors from another copy of
 * this package.
 *
 * @param codes the codes to match; if empty, any `ClientError` matches
 */
export function isClientError(
  error: unknown,
  ...codes: readonly ClientErrorCode[]
): error is ClientError {
  return isMarked(error) && (codes.length === 0 || codes.includes(error.code));
}

const isMarked = (error: unknown): error is ClientError =>
  typeof error === 'object' && error !== null && MARK in error;

/** Resolves with undefined if `operation` fails with `code`. */
export async function ignoreError<T>(
  code: ClientErrorCode,
  operation: Promise<T>,
): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (isClientError(error, code)) return undefined;
    throw error;
  }
}
