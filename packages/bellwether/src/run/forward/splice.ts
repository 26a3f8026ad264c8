import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** Copies both ways with backpressure. An end closes one direction, and a reset is passed on. */
export function splice(one: Duplex, other: Duplex): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    const onClose = (): void => void ((from.readableEnded && from.writableFinished) || reset(to));
    from.allowHalfOpen = true;
    from.on('error', () => undefined).once('close', onClose);
    if (from.destroyed) onClose();
    else from.pipe(to);
  }
}

/** Closes a connection so that its far end cannot take what it has received for complete. */
export function reset(connection: Duplex): void {
  if (connection.destroyed) return;
  const canReset = connection instanceof Socket && !('encrypted' in connection);
  // libuv refuses a reset after a shutdown.
  if (canReset && !connection.writableEnded) connection.resetAndDestroy();
  else connection.destroy(new Error('the connection was reset'));
}
