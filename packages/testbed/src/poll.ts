import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Polls until there is a result, for events that another process does not announce. The deadline
 * only stops a test that would hang.
 */
export async function poll<T>(
  what: string,
  deadlineMs: number,
  ask: () => Promise<T | undefined>,
  intervalMs = 20,
): Promise<T> {
  const startedMs = performance.now();
  for (;;) {
    const answer = await ask();
    if (answer !== undefined) return answer;
    if (performance.now() - startedMs > deadlineMs) {
      throw new Error(`${what}: not within ${deadlineMs} ms`);
    }
    await sleep(intervalMs);
  }
}
