import type { Runtime } from '../runtime.ts';

/** Clears a timer, if set. Returns undefined, to be assigned to the timer's field. */
export function cleared(runtime: Runtime, timer: unknown): undefined {
  if (timer !== undefined) runtime.clearTimer(timer);
}
