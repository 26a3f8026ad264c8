import type { SimulatedThread } from '../thread.ts';

/** As a repeating timer does it: after a pause the missed ones are one. */
export function repeat(
  thread: SimulatedThread,
  intervalMs: () => number,
  action: () => void,
): () => void {
  let isStopped = false;
  const plan = (): void =>
    thread.post(intervalMs(), () => {
      if (isStopped) return;
      action();
      plan();
    });
  plan();
  return () => (isStopped = true);
}
