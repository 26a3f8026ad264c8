import { realTime } from '@bellwether/basics';
import { TRANSACTION_LIMITS } from './limits.ts';

let slice: { readonly beganMs: number; readonly ended: Promise<void> } | undefined;

/** Statements resolve without I/O, so a loop of them would starve timers, renewals and requests. */
export function pace(): Promise<void> | undefined {
  const nowMs = realTime.nowMs();
  slice ??= {
    beganMs: nowMs,
    ended: new Promise((resolve) => realTime.setImmediate(() => resolve((slice = undefined)))),
  };
  return nowMs - slice.beganMs > TRANSACTION_LIMITS.sliceMs ? slice.ended : undefined;
}
