import { TlsError } from '@bellwether/basics';
import { ClientError } from '../errors.ts';
import type { Connection } from './connection.ts';
import { formatSessionId, type SessionKey } from './handshake.ts';

/** Why a connection ended, for people who read a log. */
export function connectionLost(
  { target }: Connection,
  cause: Error,
  isRefusal: boolean,
): ClientError {
  const why = isRefusal
    ? ' without an answer: it has no quorum, too many clients, or outdated data'
    : '';
  const at = target.address === undefined ? '' : ` at ${target.address}`;
  const message = `${target.host}:${target.port}${at}: ${cause.message}${why}`;
  const tlsFailure = cause instanceof TlsError ? cause.failure : undefined;
  return new ClientError('connectionLoss', { message, cause, tlsFailure });
}

/** The servers do not know the session any more. */
export function sessionExpired(key: SessionKey, timeoutMs: number): ClientError {
  const message =
    `session ${formatSessionId(key)} expired after ${timeoutMs} ms, or the ` +
    "servers' data was deleted. A new session begins";
  return new ClientError('sessionExpired', { message });
}

/** Known for certain: see HistoryCheck. */
export function otherHistory(): ClientError {
  const message =
    "the servers' data is older than this client has seen: it was deleted or restored. A new session begins";
  return new ClientError('sessionExpired', { message });
}
