import { once } from 'node:events';
import { createServer, isIP } from 'node:net';
import { realTime, sleep } from '@bellwether/basics';
import { listenOnName } from '@bellwether/cluster/internal';
import type { Logger } from '../common/log/logger.ts';
import { NODE_LIMITS } from './limits.ts';
import type { NodeCondition } from './probes/node-condition.ts';

const RETRY_MS = 20;

/** Where a wait for a host name is reported. */
export interface NameReports {
  readonly log: Logger;
  readonly condition?: NodeCondition;
}

/** Retries `listen` for as long as its host name has no address, and as `listenWhenFree` does. */
export function listenWithRetry<T>(listen: () => T, reports: NameReports): Promise<Awaited<T>> {
  return whenResolved(() => listenWhenFree(listen), undefined, reports);
}

/**
 * Retries `listen` while its port is in use. This node's previous run may hold the port for a
 * moment: after its consensus is killed, the service has yet to notice.
 */
export async function listenWhenFree<T>(listen: () => T): Promise<Awaited<T>> {
  const untilMs = realTime.nowMs() + NODE_LIMITS.portFreeMsMax;
  for (;;) {
    try {
      return await listen();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'EADDRINUSE' || realTime.nowMs() > untilMs) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/**
 * Waits until a name resolves, and waits out a record that still has this node's previous address.
 * Any other failure is left for the listener to report.
 */
export async function awaitOwnName(host: string | undefined, reports: NameReports): Promise<void> {
  if (host === undefined || isIP(host) !== 0) return;
  const tryListening = async (): Promise<void> => {
    const probe = createServer((socket) => socket.destroy());
    await once(probe.listen({ host, port: 0, exclusive: true }), 'listening');
    probe.close();
  };
  await whenResolved(tryListening, host, reports).catch(() => undefined);
}

async function whenResolved<T>(
  listen: () => Promise<T>,
  host: string | undefined,
  { log, condition }: NameReports,
): Promise<Awaited<T>> {
  const onWaiting = (text: string): void => {
    log.event('waitingForName', text);
    condition?.onNameWait(text);
  };
  try {
    return await listenOnName(listen, { host, ifUnresolved: 'wait', onWaiting });
  } finally {
    condition?.onNameWait(undefined);
  }
}
