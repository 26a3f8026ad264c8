import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { MemoryLog } from '@bellwether/raft';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import { FrameSocket } from '../src/shared/transport/frame-socket.ts';
import { sendSnapshot, takeSnapshot } from '../src/shared/transport/snapshot-stream.ts';

const CHUNK = 0x43;
const IGNORE = { onFrame: () => {}, onClose: () => {} };

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

/** A connection whose far end is passive. */
async function connection() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
  server.close();
  const far = new FrameSocket(accepted as Socket, IGNORE);
  onTestFinished(() => far.destroy());
  return { socket, near: new FrameSocket(socket, IGNORE), far };
}

it('a receiver waits for a slow sender, and aborts when it falls silent', async () => {
  const { socket, near, far } = await connection();
  const events = new EventTarget();
  const emit = (name: string) => () => void events.dispatchEvent(new Event(name));
  const sink = { write: emit('write'), abort: emit('abort'), commit: emit('commit') };
  const onStalled = vi.fn();
  takeSnapshot(near, sink, onStalled);
  for (let chunk = 0; chunk < 3; chunk += 1) {
    vi.advanceTimersByTime(LIMITS.snapshotStallMsMax - 1);
    expect(socket.destroyed).toBe(false);
    far.write((writer) => writer.u8(CHUNK));
    await once(events, 'write');
  }
  vi.advanceTimersByTime(LIMITS.snapshotStallMsMax);
  expect(socket.destroyed).toBe(true);
  expect(onStalled.mock.calls).toEqual([['no progress for 30 s']]);
  await once(events, 'abort');
});

it('a sender reports a failure when the receiver never answers', async () => {
  const { near } = await connection();
  const source = {
    metadata: new MemoryLog().snapshot(),
    readChunk: () => undefined,
    close: vi.fn(),
  };
  const onStalled = vi.fn();
  const outcome = new Promise((resolve) => sendSnapshot(near, source, resolve, onStalled));
  vi.advanceTimersByTime(LIMITS.snapshotStallMsMax);
  expect(await outcome).toBe('failed');
  expect(onStalled).toHaveBeenCalledOnce();
  expect(source.close).toHaveBeenCalledOnce();
});

it('a sender lets its event loop run, although the receiver keeps up', async () => {
  const socket = { isDestroyed: false, write: () => true };
  const readChunk = vi.fn((): Uint8Array | undefined =>
    readChunk.mock.calls.length > 100 ? undefined : new Uint8Array(LIMITS.snapshotBytesPerTurn),
  );
  const source = { metadata: new MemoryLog().snapshot(), readChunk, close: () => {} };
  const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
  sendSnapshot(socket as unknown as FrameSocket, source, vi.fn(), vi.fn());
  await nextTurn();
  expect(readChunk).toHaveBeenCalledTimes(2);
  socket.isDestroyed = true;
  await nextTurn();
  expect(readChunk).toHaveBeenCalledTimes(2);
});
