import { randomBytes } from 'node:crypto';
import { realTime } from '@bellwether/basics';
import type { ZookeeperServerOptions } from './zookeeper-server-options.ts';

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
