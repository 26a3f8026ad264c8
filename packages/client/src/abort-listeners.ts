const listeners = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls `callback` when the signal aborts, or immediately if it already has. Thousands of requests
 * may share a signal, so they share one listener: this avoids Node's leak warning and makes removal
 * O(1).
 */
export function addAbortListener(signal: AbortSignal | undefined, callback: () => void): void {
  if (signal === undefined) return;
  if (signal.aborted) return callback();
  let callbacks = listeners.get(signal);
  if (callbacks === undefined) {
    const all = new Set<() => void>();
    callbacks = all;
    listeners.set(signal, all);
    const callAll = (): void => {
      // A callback that an earlier one removes is not called.
      for (const each of all) each();
      listeners.delete(signal);
    };
    signal.addEventListener('abort', callAll, { once: true });
  }
  callbacks.add(callback);
}

/** Undoes `addAbortListener`. */
export function removeAbortListener(signal: AbortSignal | undefined, callback: () => void): void {
  if (signal !== undefined) listeners.get(signal)?.delete(callback);
}
