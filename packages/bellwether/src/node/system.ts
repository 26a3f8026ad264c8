import { randomBytes } from 'node:crypto';
import { realTime, sleep } from '@bellwether/basics';
import { SERVER_LIMITS } from '../zookeeper/limits.ts';
import type { ZookeeperServerOptions } from '../zookeeper/zookeeper-server-options.ts';

/** The real clocks, timers and randomness; the simulator supplies its own. */
export const SYSTEM = {
  nowMs: () => realTime.nowMs(),
  wallMs: () => realTime.wallMs(),
  randomBytes,
  every: (intervalMs, action) => {
    const timer = realTime.setInterval(action, intervalMs);
    return () => realTime.clearTimeout(timer);
  },
  soon: (action) => void realTime.setImmediate(action),
} satisfies Partial<ZookeeperServerOptions>;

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
