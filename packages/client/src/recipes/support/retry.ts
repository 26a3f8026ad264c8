import { whenAborted } from '../../abort-listeners.ts';
import type { Client } from '../../client.ts';
import { isClientError } from '../../errors.ts';
import { throwIfAborted } from '../../deadline.ts';

/** Average delay between attempts. */
const PAUSE_MS = 50;

/** Returns true if a retry may succeed, in this session or the next. */
export function isTransient(error: unknown): boolean {
  return isClientError(error) && (error.retryable || error.code === 'sessionExpired');
}

/** A function, so that TypeScript does not narrow `aborted` across an `await` in a loop. */
export function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

/** Sleeps, with jitter by default. Resolves early if the signal aborts or the client closes. */
export function pause(
  client: Client,
  signal?: AbortSignal,
  delayMs: number = PAUSE_MS * (0.5 + client.runtime.random()),
): Promise<void> {
  return new Promise((resolve) => {
    // `end` may be called before `whenAborted` returns.
    let stopListening = (): void => undefined;
    const end = (): void => {
      client.runtime.clearTimer(timer);
      stopListening();
      client.off('closed', end);
      resolve();
    };
    const timer = client.runtime.setTimer(end, delayMs);
    client.on('closed', end);
    stopListening = whenAborted(signal, end);
  });
}

/**
 * Retries until the attempt succeeds or fails permanently.
 *
 * @param attempt must be idempotent
 */
export async function retry<T>(
  client: Client,
  attempt: () => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  for (;;) {
    throwIfAborted(signal);
    try {
      return await attempt();
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
    await pause(client, signal);
  }
}

/** An ephemeral znode of this client that is to be deleted. */
export interface OwnZnode {
  readonly path: string;
  /** The client's session number when the znode was created; it expires with that session. */
  readonly sessionNumber: number;
  /** Required if other clients create znodes at the same path. */
  readonly czxid?: number;
}

/**
 * The outcome of a deletion: deleted by us, already gone, or `unknown` because a reply was lost or
 * the session ended.
 */
export type Deletion = 'done' | 'goneBefore' | 'unknown';

/**
 * Deletes our znode, retrying across reconnects until it is gone. After a lost reply, another
 * client's znode may have taken the path; that one is left alone.
 */
export async function ensureDeleted(client: Client, znode: OwnZnode): Promise<Deletion> {
  const { path, sessionNumber } = znode;
  let isDoubtful = false;
  while (client.sessionNumber === sessionNumber) {
    try {
      if (isDoubtful && !(await isThere(client, znode))) return 'unknown';
      await client.delete(path);
      return 'done';
    } catch (error) {
      if (isClientError(error, 'noNode')) return isDoubtful ? 'unknown' : 'goneBefore';
      if (isClientError(error, 'closed', 'authFailed', 'sessionExpired')) return 'unknown';
      if (!isTransient(error)) throw error;
      isDoubtful ||= isClientError(error) && error.indeterminate;
    }
    await pause(client);
  }
  return 'unknown';
}

async function isThere(client: Client, { path, czxid }: OwnZnode): Promise<boolean> {
  const [, stat] = await Promise.all([client.sync(path), client.exists(path)]);
  return stat !== null && (czxid === undefined || stat.czxid === czxid);
}
