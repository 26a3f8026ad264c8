import { ClientError, isClientError } from '../../errors.ts';

/** Something that is held while somebody works: a hold, or a queue's item. */
interface Held {
  readonly signal: AbortSignal;
  readonly loss: ClientError | undefined;
  release(): Promise<void>;
}

/**
 * Works while something is held, and gives it back whatever happens. What the work returned counts
 * only if it was held to the end: otherwise this rejects with `lost`, whose `cause` is what the
 * work rejected with. What it rejected with before is passed on as it is.
 */
export async function workWith<T, Thing extends Held>(
  held: Thing,
  work: (held: Thing) => Promise<T> | T,
): Promise<T> {
  const [outcome] = await Promise.allSettled([(async () => work(held))()]);
  const { loss } = held;
  const released = held.release();
  if (loss !== undefined) {
    // It goes with the session, or as soon as there is a connection: nobody has to wait for that.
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

/** Work that ends since the signal says so has nothing to add. */
function withCause(loss: ClientError, cause: unknown, signal: AbortSignal): ClientError {
  if (isClientError(cause, 'lost')) return cause;
  if (isStop(cause, signal)) return loss;
  const { path, message } = loss;
  return new ClientError('lost', { message, cause, path });
}

/** Whether somebody rejected only because the signal told it to stop. */
export function isStop(error: unknown, signal: AbortSignal): boolean {
  if (!signal.aborted) return false;
  // Not `instanceof Error`: under Jest, the errors of Node.js's own modules are of another realm.
  return error === signal.reason || (error as Error | undefined)?.name === 'AbortError';
}
