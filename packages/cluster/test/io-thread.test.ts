import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DedicatedIo } from '../src/consensus/channel/io-thread.ts';
import { LIMITS } from '../src/shared/limits.ts';
import { temporaryDirectory } from './support.ts';

const io = new DedicatedIo();

function open(path: string, flags: string): number {
  const descriptor = openSync(path, flags);
  onTestFinished(() => closeSync(descriptor));
  return descriptor;
}

const write = (descriptor: number, bytes: Uint8Array, position: number): Promise<unknown> =>
  new Promise((resolve) => io.write({ descriptor, bytes, position, needsFlush: true }, resolve));
const flush = (descriptor: number): Promise<unknown> =>
  new Promise((resolve) => io.flush(descriptor, resolve));

it('writes in order, also while its buffer grows and shrinks', async () => {
  const path = join(temporaryDirectory(), 'file');
  const descriptor = open(path, 'w');
  const parts = [10, 2 * LIMITS.ioBufferBytes + 1, 20, 0, 30].map((length) => randomBytes(length));
  let end = 0;
  const writes = parts.map((part) => write(descriptor, part, (end += part.length) - part.length));
  const errors = await Promise.all([...writes, write(descriptor, Uint8Array.of(7), 0)]);
  expect(errors.filter((error) => error !== undefined)).toEqual([]);
  expect(await flush(descriptor)).toBeUndefined();
  expect(readFileSync(path).equals(Buffer.concat(parts).fill(7, 0, 1))).toBe(true);
});

it('reports the errors of the system with their codes, and continues', async () => {
  const path = join(temporaryDirectory(), 'file');
  const writable = open(path, 'w');
  const failure = await write(open(path, 'r'), Uint8Array.of(1), 0);
  expect(failure).toBeInstanceOf(Error);
  expect(failure).toMatchObject({ code: 'EBADF', syscall: 'write' });
  expect(await flush(99_999)).toMatchObject({ code: 'EBADF', syscall: 'fsync' });
  expect(await write(writable, Uint8Array.of(1), 0)).toBeUndefined();
});

it('flushes again after its idle thread has ended', async () => {
  const descriptor = open(join(temporaryDirectory(), 'file'), 'w');
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const own = new DedicatedIo();
  for (let round = 0; round < 2; round += 1) {
    const flushed = new Promise((resolve) => own.flush(descriptor, resolve));
    // A busy thread is not stopped.
    vi.advanceTimersByTime(LIMITS.flusherIdleMs);
    expect(await flushed).toBeUndefined();
    vi.advanceTimersByTime(LIMITS.flusherIdleMs);
    expect(vi.getTimerCount()).toBe(0);
  }
});
