import { constants } from 'node:os';

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

/** All applications of this process share one listener, so that each can tell if it is the only one. */
const closers = new Set<() => Promise<void>>();

/**
 * Runs `close` before SIGTERM or SIGINT ends the process. A program that listens for the signal has
 * a shutdown order of its own, so the signal is then left to it. A second signal ends the process at
 * once.
 *
 * @returns a function that cancels this
 */
export function closeOnStopSignals(close: () => Promise<void>): () => void {
  stopListening();
  closers.add(close);
  // First, so that listeners that run only once are still there to be counted.
  for (const signal of SIGNALS) process.prependListener(signal, onSignal);
  return () => {
    closers.delete(close);
    if (closers.size === 0) stopListening();
  };
}

function stopListening(): void {
  for (const signal of SIGNALS) process.off(signal, onSignal);
}

function onSignal(signal: NodeJS.Signals): void {
  // Some libraries end the process only if theirs is the last listener.
  process.off(signal, onSignal);
  if (process.listenerCount(signal) > 0) return;
  stopListening();
  void Promise.allSettled([...closers].map((close) => close())).then(() => {
    process.kill(process.pid, signal);
    // Process 1 of a container is not ended by a signal that it does not handle.
    process.exit(128 + constants.signals[signal]);
  });
}
