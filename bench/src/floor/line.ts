import type { Socket } from 'node:net';
import { DirectOutput, readIntoSharedBuffer } from '@bellwether/cluster/internal';
import { assert } from '../assert.ts';

export const LEADER_ID = 1;
export const Kind = { ready: 0, propose: 1, append: 2, flushed: 3, committed: 4 } as const;

/** @param origin the node whose client wrote the entry at `index` */
export type Message = (kind: number, index: number, origin: number) => void;

const MESSAGE = Buffer.alloc(128);

/**
 * Exchanges fixed-length messages with the same socket shortcuts as a real node. Returns the send
 * function.
 */
export function openLine(socket: Socket, onMessage: Message): Message {
  const isLent = readIntoSharedBuffer(socket, (chunk) => {
    assert(chunk.length % MESSAGE.length === 0, 'short messages come whole');
    for (let at = 0; at < chunk.length; at += MESSAGE.length) {
      const index = chunk[at + 2]! | (chunk[at + 3]! << 8) | (chunk[at + 4]! << 16);
      onMessage(chunk[at]!, index, chunk[at + 1]!);
    }
  });
  assert(isLent, 'this version of Node.js reads into a given buffer');
  socket.on('error', () => undefined).on('close', () => process.exit());
  socket.setNoDelay(true).resume();
  const output = new DirectOutput(socket);
  return (kind, index, origin) => {
    MESSAGE[0] = kind;
    MESSAGE[1] = origin;
    MESSAGE.writeUIntLE(index, 2, 3);
    output.write(MESSAGE);
  };
}
