import { realTime, sleep } from '@bellwether/basics';

/** Waits for `isDone`, but not longer than `timeoutMs`; looks every millisecond. */
export async function until(isDone: () => boolean, timeoutMs: number): Promise<void> {
  const end = realTime.nowMs() + timeoutMs;
  while (!isDone() && realTime.nowMs() < end) await sleep(1);
}
