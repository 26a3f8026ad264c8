import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { FRAME, Tunnel } from '../../src/run/forward/tunnel.ts';

/** A tunnel whose output is collected, and whose input is pushed into its socket. */
function tunnelOf() {
  const output: Buffer[] = [];
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, onWritten) => onWritten(void output.push(chunk)),
  });
  const tunnel = new Tunnel(
    Object.assign(socket, { setKeepAlive: () => socket }) as never as Socket,
  );
  return { tunnel, socket, output };
}

function inPieces(bytes: Buffer, sizes: readonly number[]): readonly Buffer[] {
  const pieces = [];
  for (let at = 0; at < bytes.length; at += pieces.at(-1)!.length)
    pieces.push(bytes.subarray(at, at + sizes[pieces.length % sizes.length]!));
  return pieces;
}

const sizes = fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 });
const writes = fc.array(
  fc.uint8Array({ minLength: 1, maxLength: 300 }).map((it) => Buffer.from(it)),
);

it('carries one connection after another, however its bytes are divided', async () => {
  const property = fc.property(fc.array(writes), sizes, async (connections, pieces) => {
    const [sender, receiver] = [tunnelOf(), tunnelOf()];
    const received: Promise<Buffer>[] = [];
    receiver.tunnel.onControl = () => {
      const stream = receiver.tunnel.begin();
      stream.end();
      received.push(buffer(stream));
    };
    for (const chunks of connections) {
      sender.tunnel.send(FRAME.accept);
      for (const chunk of chunks) sender.tunnel.send(FRAME.data, chunk);
      sender.tunnel.send(FRAME.end);
      for (const piece of inPieces(Buffer.concat(sender.output.splice(0)), pieces))
        receiver.socket.emit('data', piece);
      await received.at(-1);
    }
    expect(await Promise.all(received)).toEqual(connections.map((it) => Buffer.concat(it)));
  });
  await fc.assert(property);
});

it('survives any input', async () => {
  const bytes = fc.array(fc.oneof(fc.nat(8), fc.constant(0), fc.nat(255)), { size: 'medium' });
  const property = fc.property(bytes, sizes, (input, pieces) => {
    const { tunnel, socket } = tunnelOf();
    tunnel.begin().resume();
    for (const piece of inPieces(Buffer.from(input), pieces))
      expect(() => socket.emit('data', piece)).not.toThrow();
  });
  await fc.assert(property, { numRuns: 1_000 });
});

it('resets its connection if it closes before the end', async () => {
  const { tunnel, socket } = tunnelOf();
  const received = buffer(tunnel.begin());
  socket.destroy();
  await expect(received).rejects.toMatchObject({ code: 'ECONNRESET' });
});
