import { connect } from 'node:net';
import { realTime } from '@bellwether/basics';
import type { Address } from './announcement.ts';
import { FORMATION_LIMITS } from './limits.ts';

/**
 * True if any of the addresses accepts a connection. The kernels do that, so unlike a probe it takes
 * one round trip even while the processes are short of CPU time.
 */
export async function isAnyListening(addresses: readonly Address[]): Promise<boolean> {
  const sockets = addresses.map((address) => connect(address));
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve) => {
      let left = sockets.length;
      if (left === 0) resolve(false);
      for (const socket of sockets) {
        socket.once('connect', () => resolve(true));
        socket.on('error', () => --left === 0 && resolve(false));
      }
      // If this thread was busy, an answer may be waiting unread.
      const giveUp = (): void => void realTime.setImmediate(() => resolve(false));
      timer = realTime.setTimeout(giveUp, FORMATION_LIMITS.roundTripMsMax);
    });
  } finally {
    realTime.clearTimeout(timer);
    for (const socket of sockets) socket.destroy();
  }
}
