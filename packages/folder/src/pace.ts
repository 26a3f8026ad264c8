import { setImmediate as nextTurn } from 'node:timers/promises';
import { FOLDER_LIMITS } from './limits.ts';

let sliceEndMs = 0;

/**
 * Files are read and written synchronously, which is several times faster for small changes. Long
 * work awaits this between its steps.
 */
export async function pace(): Promise<void> {
  if (performance.now() < sliceEndMs) return;
  await nextTurn();
  sliceEndMs = performance.now() + FOLDER_LIMITS.sliceMs;
}
