import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { CallHandler } from '@bellwether/cluster/internal';
import { describe, expect, it } from 'vitest';
import { SCRIPT_LIMITS } from '../../src/app/scripts/limits.ts';
import { CallMemory } from '../../src/app/scripts/replica/call-memory.ts';
import { ServedCalls } from '../../src/app/scripts/replica/served-calls.ts';

/** Frames of version 1, whose bodies are `7`, or `[]` for the goodbye. */
const READ = '00000001 01 00000001 37';
const WRITE = '00000001 02 00000001 37';
const REPLY = '00000001 03 00000001 37';
const GOODBYE = '00000002 07 00000000 5b5d';

const bytesOf = (frames: string): Buffer => Buffer.from(frames.replaceAll(' ', ''), 'hex');
const echo: CallHandler = async (request, call) => call.reply(request);

function serve(handle: CallHandler, { memory = new CallMemory(), isReading = true } = {}) {
  const output: Buffer[] = [];
  const stream = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _encoding, onDone) {
      output.push(chunk);
      if (isReading) onDone();
    },
  });
  const calls = new ServedCalls(stream, { handle, isUsable: () => true }, memory);
  const send = (frames: string): Promise<unknown> => nextTurn(stream.push(bytesOf(frames)));
  return { stream, calls, send, received: () => Buffer.concat(output) };
}

describe('the calls of a script, on a replica', () => {
  it('end with a goodbye after the running write, and no later one starts', async () => {
    const finishers: (() => void)[] = [];
    const { calls, send, received } = serve((request, call) =>
      new Promise<void>((resolve) => finishers.push(resolve)).then(() => call.reply(request)),
    );
    await send(WRITE);
    calls.leave();
    await send(WRITE);
    expect(finishers).toHaveLength(1);
    finishers[0]!();
    await expect.poll(received).toEqual(bytesOf(REPLY + GOODBYE));
  });

  it.each(['ffffffff 01 00000001', '00000001 01 00000001 7b', REPLY])(
    'end at the bad frame %s',
    async (frame) => {
      const { stream, send, received } = serve(echo);
      await Promise.all([once(stream, 'close'), send(frame)]);
      expect(received()).toHaveLength(0);
    },
  );

  it('wait while the script does not read', async () => {
    const large = 'x'.repeat(SCRIPT_LIMITS.unsentBytesMax);
    const { stream, send } = serve(async (_, call) => call.reply(large), { isReading: false });
    await send(READ.repeat(20));
    expect(Math.round(stream.writableLength / large.length)).toBe(1);
  });

  it('wait for memory, until the scripts that stall with it are disconnected', async () => {
    const memory = new CallMemory();
    const stalled = Array.from({ length: 4 }, () => serve(echo, { memory }));
    for (const { send } of stalled) await send('00800000 02 00000001');
    const { send, received } = serve(echo, { memory });
    await send(READ);
    expect(received()).toHaveLength(0);
    for (let ms = 0; ms <= SCRIPT_LIMITS.stallMsMax; ms += SCRIPT_LIMITS.tickMs)
      stalled[0]!.calls.tick();
    await expect.poll(received).toEqual(bytesOf(REPLY));
  });
});
