import type { TlsFailure } from '@bellwether/basics';
import { ErrorCode } from '@bellwether/protocol';

/** What this client itself reports, beside what servers answer. */
type OwnCode =
  /** The caller's signal aborted; `cause` is the signal's reason. */
  | 'aborted'
  /** The client is closed. */
  | 'closed'
  /** Too many requests, bytes or watches at once: slow down and try again. */
  | 'tooMany'
  /** The request is longer than servers take; it says how long it is, and what may be done. */
  | 'tooLarge'
  /** The other side does not speak the protocol as it should. */
  | 'protocolViolation'
  /** The servers' certificate or the client's proof was refused, or no server could be reached. */
  | 'cannotConnect'
  /** A recipe's participation ended: its session or its znode is gone. */
  | 'lost'
  /** An answer that this client does not know; `number` has it. */
  | 'unknown';

/**
 * What went wrong: the names of ZooKeeper's error codes (`noNode`, `nodeExists`, `badVersion`,
 * `connectionLoss`, `sessionExpired`, ...) and the client's own.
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

/** The details of an error. */
export interface ClientErrorDetails {
  readonly operation?: string;
  readonly path?: string | undefined;
  readonly indeterminate?: boolean;
  readonly number?: number;
  readonly tlsFailure?: TlsFailure | undefined;
  readonly cause?: unknown;
  /** In place of all that would be said. */
  readonly message?: string;
  /** Added to what is said. */
  readonly why?: string | undefined;
}

/** By it every copy of this package knows its errors: a program may have one and bring another. */
const MARK = Symbol.for('bellwether.ClientError');

/** The one class of error that operations and recipes reject with. */
export class ClientError extends Error {
  /** What went wrong. */
  declare readonly code: ClientErrorCode;
  /** The operation that failed, by its name in the protocol. */
  declare readonly operation: string | undefined;
  /** What it was about, as the caller named it. */
  declare readonly path: string | undefined;
  /** Whether the same request may succeed later. A write that is indeterminate may happen twice. */
  declare readonly retryable: boolean;
  /** The outcome is unknown: the request reached a server, maybe, and may have been executed. */
  declare readonly indeterminate: boolean;
  /** The code on the wire; 0 for errors of the client's own. */
  declare readonly number: number;
  /** Why there is no connection by TLS, where that is the reason. */
  declare readonly tlsFailure: TlsFailure | undefined;

  constructor(code: ClientErrorCode, details: ClientErrorDetails = {}) {
    const { operation, path, indeterminate = false, number = 0, cause, message } = details;
    const { tlsFailure } = details;
    super(message ?? describe(code, details), cause === undefined ? undefined : { cause });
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

/** The name of a code that a server answered. */
export function codeOf(number: number): ClientErrorCode {
  return names.get(number) ?? 'unknown';
}

/**
 * Narrows what was caught. It holds for errors of another copy of this package too, where
 * `instanceof` does not.
 *
 * @param codes any of which it has to be; none: any ClientError
 */
export function isClientError(
  error: unknown,
  ...codes: readonly ClientErrorCode[]
): error is ClientError {
  return isMarked(error) && (codes.length === 0 || codes.includes(error.code));
}

const isMarked = (error: unknown): error is ClientError =>
  typeof error === 'object' && error !== null && MARK in error;
