import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FORWARD_LIMITS } from '../../src/run/limits.ts';
import { connectLocally } from '../../src/run/process/listening.ts';
import type { ProgramSocket } from '../../src/run/process/program-socket.ts';

let [ours, program] = [] as unknown as [ProgramSocket, Socket];
let calls: { resolve(): void; reject(error: Error): void }[];
let seen: string[];

beforeEach(async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = once(server, 'connection') as Promise<[Socket]>;
  ours = await connectLocally((server.address() as AddressInfo).port, new AbortController().signal);
  [program] = await accepted;
  server.close();
  [calls, seen] = [[], []];
  program.on('error', () => undefined);
  ours.gate = () => new Promise((resolve, reject) => void calls.push({ resolve, reject }));
  ours.on('data', (chunk: Buffer) => seen.push(chunk.length > 99 ? 'much' : String(chunk)));
  ours.on('end', () => seen.push('end')).on('error', () => seen.push('error'));
});

afterEach(() => [ours, program].forEach((it) => it.destroy()));

const untilCalls = (count: number) => expect.poll(() => calls.length).toBe(count);

it('asks the gate again for output that comes while it waits, and for the end', async () => {
  program.write('one');
  await untilCalls(1);
  program.write('two');
  await expect.poll(() => ours.bytesRead).toBe(6);
  expect(seen).toEqual([]);
  calls[0]!.resolve();
  await untilCalls(2);
  expect(seen).toEqual(['one']);
  calls[1]!.resolve();
  program.end();
  await untilCalls(3);
  expect(seen).toEqual(['one', 'two']);
  calls[2]!.resolve();
  await expect.poll(() => seen).toEqual(['one', 'two', 'end']);
});

it('drops the output that the gate refuses', async () => {
  program.end('answer');
  await untilCalls(1);
  calls[0]!.reject(new Error('the lease has ended'));
  await expect.poll(() => seen).toEqual(['error']);
});

it('passes an answer on before the reset that has followed it', async () => {
  program.write('answer');
  await untilCalls(1);
  await once(program.resetAndDestroy(), 'close');
  calls[0]!.resolve();
  await expect.poll(() => seen).toEqual(['answer', 'error']);
});

it('stops reading while much output waits', async () => {
  const bytes = 64 * FORWARD_LIMITS.heldBytesMax;
  program.end(Buffer.alloc(bytes));
  await expect.poll(() => ours.bytesRead).toBeGreaterThanOrEqual(FORWARD_LIMITS.heldBytesMax);
  expect(ours.bytesRead).toBeLessThan(2 * FORWARD_LIMITS.heldBytesMax);
  const timer = setInterval(() => calls.splice(0).forEach((it) => it.resolve()), 1);
  await once(ours, 'end').finally(() => clearInterval(timer));
  expect(ours.bytesRead).toBe(bytes);
});

it('lets an upload wait at the gate', async () => {
  program.resume();
  ours.write(Buffer.alloc(FORWARD_LIMITS.pacedBytes));
  ours.end('more');
  await untilCalls(1);
  await expect.poll(() => program.bytesRead).toBe(FORWARD_LIMITS.pacedBytes);
  calls[0]!.resolve();
  await expect.poll(() => program.bytesRead).toBe(FORWARD_LIMITS.pacedBytes + 4);
});
