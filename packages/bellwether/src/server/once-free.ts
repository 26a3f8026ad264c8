import { realTime, sleep } from '@bellwether/basics';
import { SERVER_LIMITS } from './limits.ts';

const POLL_MS = 20;

/**
 * Retries `listen` while its port is taken. The previous run of this node may hold the port for a
 * moment: when its consensus is killed, the service has yet to notice. A host name whose look-up
 * failed temporarily is retried too.
 */
export async function onceFree<T>(listen: () => T): Promise<Awaited<T>> {
  const untilMs = realTime.nowMs() + SERVER_LIMITS.portFreeMsMax;
  for (;;) {
    try {
      return await listen();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const mayPass = code === 'EADDRINUSE' || code === 'EAI_AGAIN';
      if (!mayPass || realTime.nowMs() > untilMs) throw error;
      await sleep(POLL_MS);
    }
  }
}
