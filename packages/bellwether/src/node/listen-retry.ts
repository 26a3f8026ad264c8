import { mayBePartialAnswer, realTime, sleep } from '@bellwether/basics';
import { NODE_LIMITS } from './limits.ts';

const RETRY_MS = 20;

/**
 * Retries `listen` while its port is in use, or while the lookup of its host name fails
 * temporarily. This node's previous run may hold the port for a moment: after its consensus is
 * killed, the service has yet to notice.
 */
export async function listenWithRetry<T>(listen: () => T): Promise<Awaited<T>> {
  const untilMs = realTime.nowMs() + NODE_LIMITS.portFreeMsMax;
  for (;;) {
    try {
      return await listen();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const isTemporary =
        code === 'EADDRINUSE' || code === 'EAI_AGAIN' || mayBePartialAnswer(error);
      if (!isTemporary || realTime.nowMs() > untilMs) throw error;
      await sleep(RETRY_MS);
    }
  }
}
