import type { Socket } from 'node:net';

/**
 * Reads exactly `count` bytes, and leaves the socket paused with any further input unread. `then`
 * is not called if the connection ends first.
 */
export function readBytes(socket: Socket, count: number, then: (bytes: Buffer) => void): void {
  let received: Buffer = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    received = Buffer.concat([received, chunk]);
    if (received.length < count) return;
    socket.pause().off('data', onData);
    if (received.length > count) socket.unshift(received.subarray(count));
    then(received.subarray(0, count));
  };
  socket.on('data', onData).resume();
}
