import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { titled, whyNoPosix } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { FrameSocket } from '../src/shared/transport/frame-socket.ts';
import {
  DirectOutput,
  readDirectly,
  readIntoSharedBuffer,
} from '../src/shared/transport/shortcuts.ts';

async function socketPair(): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[far]] = await Promise.all([once(server, 'connection'), once(near, 'connect')]);
  server.close();
  const pair = [near, far as Socket] as const;
  for (const socket of pair) socket.on('error', () => undefined);
  onTestFinished(() => pair.forEach((socket) => socket.destroy()));
  return pair;
}

const WORD = Buffer.from('word');

const missing = whyNoPosix('file descriptors for sockets');

describe.skipIf(missing !== undefined)(titled('bypassing the stream for writes', missing), () => {
  it('works with this version of Node.js', async () => {
    const [near, far] = await socketPair();
    expect(new DirectOutput(near).write(WORD)).toBe(WORD.length);
    expect(await once(far, 'data')).toEqual([WORD]);
  });

  it('does not overtake data queued in the stream', async () => {
    const [near] = await socketPair();
    near.cork();
    near.write(WORD);
    expect(new DirectOutput(near).write(WORD)).toBe(0);
  });

  it.each(['end', 'destroy'] as const)('writes nothing after %s()', async (ending) => {
    const [near] = await socketPair();
    const output = new DirectOutput(near);
    output.write(WORD);
    near[ending]();
    expect(output.write(WORD)).toBe(0);
  });

  it('leaves TLS to its stream', async () => {
    const [near] = await socketPair();
    expect(new DirectOutput(Object.assign(near, { encrypted: true })).write(WORD)).toBe(0);
  });

  it('keeps frames intact and in order after a partial write', async () => {
    const [near, far] = await socketPair();
    const sender = new FrameSocket(near, { onFrame: () => undefined, onClose: () => undefined });
    const sent: number[] = [];
    while (sender.queuedBytes < 1_000_000) {
      const mark = sent.length % 256;
      sender.write((writer) => writer.raw(Buffer.alloc(100_003, mark)));
      sent.push(mark);
    }
    sender.end();
    const received: unknown[] = [];
    const onFrame = (body: Uint8Array): void => void received.push(body.at(-1));
    const error = await new Promise((resolve) => {
      new FrameSocket(far, { onFrame, onClose: resolve }).onIntroduced();
    });
    expect([error, received]).toEqual([undefined, sent]);
  });
});

describe('bypassing the stream for reads', () => {
  it('holds back data during a pause, and emits the end after it', async () => {
    const [near, far] = await socketPair();
    let text = '';
    readDirectly(far);
    far.on('data', (chunk) => (text += String(chunk)));
    near.write('one');
    await once(far, 'data');
    far.pause();
    near.write('two');
    await vi.waitUntil(() => far.readableLength > 0, { timeout: 20_000 });
    expect(text).toBe('one');
    far.resume();
    near.end('three');
    await once(far, 'end');
    expect(text).toBe('onetwothree');
  });
});

describe('reading into the shared buffer', () => {
  it('works with this version of Node.js', async () => {
    const [near, far] = await socketPair();
    let text = '';
    expect(readIntoSharedBuffer(far, (chunk) => (text += Buffer.from(chunk).toString()))).toBe(
      true,
    );
    near.end(WORD);
    await once(far.resume(), 'end');
    expect(text).toBe('word');
  });

  it('skips TLS sockets, and streams with queued data', async () => {
    const [near, far] = await socketPair();
    far.unshift(WORD);
    expect(readIntoSharedBuffer(far, () => undefined)).toBe(false);
    expect(readIntoSharedBuffer(Object.assign(near, { encrypted: true }), () => undefined)).toBe(
      false,
    );
  });

  it('delivers frames that stay intact while two sockets share it', async () => {
    const lengths = [1, 70, 300_000, 5, 60_000, 700_000, 2];
    const carry = async (mark: number): Promise<boolean[]> => {
      const [near, far] = await socketPair();
      const sent = lengths.map((length, at) => Buffer.alloc(length, mark + at));
      const sender = new FrameSocket(near, { onFrame: () => undefined, onClose: () => undefined });
      for (const body of sent) sender.write((writer) => writer.raw(body));
      sender.end();
      const kept: Uint8Array[] = [];
      await new Promise((resolve) => {
        // As after a handshake: in the middle of a chunk.
        const onFrame = (body: Uint8Array): void => {
          if (kept.push(body) === 1) receiver.onIntroduced();
        };
        const receiver: FrameSocket = new FrameSocket(far, { onFrame, onClose: resolve });
      });
      return kept.map((body, at) => sent[at]!.equals(body));
    };
    const whole = lengths.map(() => true);
    expect(await Promise.all([carry(10), carry(20)])).toEqual([whole, whole]);
  });
});
