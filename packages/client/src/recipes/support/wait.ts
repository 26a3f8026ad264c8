import type { Client } from '../../client.ts';
import { ClientError, isClientError } from '../../errors.ts';
import { withDeadline, withWriteDeadline, type WaitOptions } from '../../deadline.ts';

export { throwIfAborted } from '../../deadline.ts';
export type { WaitOptions } from '../../deadline.ts';

/** Time allowed for finding out why a call timed out. */
const REASON_MS_MAX = 200;

const noTime = (): Promise<string> =>
  Promise.resolve('no server answers that fast; to avoid a wait, use tryAcquire or tryTake');

/** Describes a wait, for cleanup and error messages. */
export interface Waiting<T> {
  /** Receives a result that arrives too late. */
  readonly discard?: (late: T) => void;
  /** The path that the error names when the wait fails. */
  readonly path?: string;
  /** Describes what blocks the caller; called when the wait times out. */
  readonly findReason?: () => Promise<string>;
}

/** Runs a recipe's work under the caller's deadline, and explains a timeout. See `withDeadline`. */
export async function waitFor<T>(
  client: Client,
  options: WaitOptions,
  work: (signal: AbortSignal) => Promise<T>,
  waiting: Waiting<T> = {},
): Promise<T> {
  try {
    return await withDeadline(client.runtime, options, work, waiting.discard);
  } catch (error) {
    if (!isClientError(error, 'operationTimeout') || waiting.path === undefined) throw error;
    const findReason = options.timeoutMs === 0 ? noTime : waiting.findReason;
    throw await explain(client, error, waiting.path, findReason);
  }
}

/** Like `waitFor`, for work that writes. See `withWriteDeadline`. */
export function waitForChange<T>(
  client: Client,
  options: WaitOptions,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return withWriteDeadline(client.runtime, options, work);
}

async function explain(
  client: Client,
  { code, message, cause, indeterminate }: ClientError,
  path: string,
  findReason: (() => Promise<string>) | undefined,
): Promise<ClientError> {
  const waitOptions = { timeoutMs: REASON_MS_MAX };
  const find = async (): Promise<string | undefined> => {
    if (client.state !== 'connected') return `the client is ${client.state}`;
    return findReason?.();
  };
  const reason = await withDeadline(client.runtime, waitOptions, find).catch(() => undefined);
  const why = reason === undefined ? '' : `: ${reason}`;
  return new ClientError(code, {
    path,
    message: `${path}: ${message}${why}`,
    cause,
    indeterminate,
  });
}
