const callbacks = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls `onAbort` when the signal aborts. Thousands of calls may share a signal, so they share one
 * listener. That avoids Node.js's leak warning and makes removal O(1).
 *
 * @returns a function that removes the callback
 */
export function onceAborted(signal: AbortSignal, onAbort: () => void): () => void {
  const all = callbacks.get(signal) ?? listenTo(signal);
  all.add(onAbort);
  return () => all.delete(onAbort);
}

function listenTo(signal: AbortSignal): Set<() => void> {
  const all = new Set<() => void>();
  callbacks.set(signal, all);
  signal.addEventListener('abort', () => all.forEach((onAbort) => onAbort()), { once: true });
  return all;
}
