import { once } from 'node:events';
import { createServer, isIP } from 'node:net';
import { mayBePartialAnswer, mayResolveLater, realTime, sleep } from '@bellwether/basics';
import type { Logger } from '../common/log/logger.ts';
import { NODE_LIMITS } from './limits.ts';

const RETRY_MS = 20;
const LOOKUP_PAUSE_MS = 200;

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

/**
 * Waits out a short DNS outage, or a record that still has this node's previous address. A lasting
 * failure is left for the listener to report.
 */
export async function awaitOwnName(host: string | undefined, log: Logger): Promise<void> {
  if (host === undefined || isIP(host) !== 0) return;
  const untilMs = realTime.nowMs() + NODE_LIMITS.ownNameMsMax;
  for (let attempt = 1; realTime.nowMs() < untilMs; attempt += 1) {
    const probe = createServer((socket) => socket.destroy());
    try {
      await once(probe.listen({ host, port: 0, exclusive: true }), 'listening');
      return void probe.close();
    } catch (error) {
      if (!mayResolveLater(error)) return;
      const { code } = error as NodeJS.ErrnoException;
      const text = `waiting for the name servers to resolve ${host} to this machine (${code})`;
      if (attempt === 2) log.event('waitingForName', text);
      await sleep(LOOKUP_PAUSE_MS);
    }
  }
}
