import type { CommittedBatch } from '@bellwether/cluster/internal';
import { type Expiry, readExpiry } from 'bellwether/internal';

/** The live sessions, by id. */
type Sessions = ReadonlyMap<number, { readonly timeoutMs: number }>;

/**
 * Wraps a batch that is applied entry by entry, and calls `onEnded` for each session that exists
 * before an expiry entry but not after it. Other entries about the same session, such as a void
 * expiry or the client's own close, are not reported.
 */
export function watchExpiries(
  batch: CommittedBatch,
  sessions: Sessions,
  onEnded: (expiry: Expiry, entry: CommittedBatch, timeoutMs: number) => void,
): CommittedBatch {
  let onTaken = (): void => undefined;
  const next = (): boolean => {
    onTaken();
    onTaken = () => undefined;
    if (!batch.next()) return false;
    const expiry = batch.kind === 'command' ? readExpiry(batch.payload) : undefined;
    const session = expiry && sessions.get(expiry.sessionId);
    if (expiry === undefined || session === undefined) return true;
    const { timeoutMs } = session;
    onTaken = () => {
      if (!sessions.has(expiry.sessionId)) onEnded(expiry, batch, timeoutMs);
    };
    return true;
  };
  return new Proxy(batch, {
    get: (target, name) => (name === 'next' ? next : Reflect.get(target, name, target)),
  });
}
