import { onceAborted } from '@bellwether/basics';

/**
 * Like `onceAborted`, but the signal is optional, and `callback` is called immediately if it has
 * already aborted.
 */
export function whenAborted(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal?.aborted === false) return onceAborted(signal, callback);
  if (signal !== undefined) callback();
  return () => undefined;
}
