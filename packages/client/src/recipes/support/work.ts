import { checkHolder } from '@bellwether/basics';
import { ClientError, isClientError } from '../../errors.ts';
import { Hold } from './hold.ts';

/** A hold or a queue item. */
interface Held {
  readonly signal: AbortSignal;
  readonly loss: ClientError | undefined;
  release(): Promise<void>;
}

/**
 * Runs `work` while `held` is held, and always releases it. The result counts only if the hold
 * lasted to the end; otherwise this rejects with `lost`, whose `cause` is the error of `work`. An
 * error thrown while the hold is intact is rethrown unchanged.
 */
export async function workWith<T, Thing extends Held>(
  held: Thing,
  work: (held: Thing) => Promise<T> | T,
): Promise<T> {
  let outcome: PromiseSettledResult<T>;
  try {
    checkHolder(work);
    outcome = { status: 'fulfilled', value: await work(held) };
  } catch (reason) {
    outcome = { status: 'rejected', reason };
  }
  if (held instanceof Hold) Hold.onWorkEnded(held);
  const { loss } = held;
  const mayWait = held instanceof Hold && loss === undefined;
  const released = mayWait ? Hold.releaseInTime(held) : held.release();
  if (loss !== undefined) {
    // Do not wait: the znode is removed on reconnect or when the session expires.
    released.catch(() => undefined);
    throw outcome.status === 'fulfilled' ? loss : withCause(loss, outcome.reason, held.signal);
  }
  if (outcome.status === 'fulfilled') {
    await released;
    return outcome.value;
  }
  await released.catch(() => undefined);
  throw outcome.reason;
}

/** Attaches the work's error as the cause, unless the work only reacted to the signal. */
function withCause(loss: ClientError, cause: unknown, signal: AbortSignal): ClientError {
  if (isClientError(cause, 'lost')) return cause;
  if (isStop(cause, signal)) return loss;
  const { path, message } = loss;
  return new ClientError('lost', { message, cause, path });
}

/** Returns true if the error is only a reaction to the aborted signal. */
export function isStop(error: unknown, signal: AbortSignal): boolean {
  if (!signal.aborted) return false;
  // Not `instanceof Error`: under Jest, the errors of Node.js's own modules are of another realm.
  return error === signal.reason || (error as Error | undefined)?.name === 'AbortError';
}
