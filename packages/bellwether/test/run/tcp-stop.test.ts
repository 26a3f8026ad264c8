/* The TCP connections of a program that has got its stop signal. The test advances the clock. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, expect, it, vi } from 'vitest';
import { FORWARD_LIMITS } from '../../src/run/limits.ts';
import type { PortKind } from '../../src/run/settings.ts';
import { forwardTo } from './local-ports.ts';

const TIMEOUT_MS = 10_000;
const LATE_MS = TIMEOUT_MS * FORWARD_LIMITS.tcpLateShare;
const IDLE_MS = FORWARD_LIMITS.tcpIdleMs + FORWARD_LIMITS.tcpLookMs;

afterEach(() => void vi.useRealTimers());

/** Resolves when the text has arrived, and rejects if the end comes in its place. */
function send(from: Socket, to: Socket, sent: string): Promise<void> {
  from.write(sent, 'latin1');
  return new Promise((resolve, reject) => {
    const onEnd = () => reject(new Error('the connection has ended'));
    const onData = (chunk: Buffer): void => {
      if (!chunk.toString('latin1').endsWith(sent)) return;
      to.off('data', onData).off('end', onEnd).pause();
      resolve();
    };
    if (to.readableEnded) onEnd();
    to.on('data', onData).once('end', onEnd).resume();
  });
}

async function stoppingAfter(request: string, kind: PortKind = 'tcp') {
  const server = createServer({ allowHalfOpen: true });
  const { open, programPorts } = await forwardTo(server, kind);
  const client = open();
  const [program] = (await once(server, 'connection')) as [Socket];
  program.on('error', () => undefined);
  const ask = (it: string) => send(client, program, it);
  const answer = (it: string) => send(program, client, it);
  await ask(request);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  programPorts.close(TIMEOUT_MS);
  return { client, program, ask, answer };
}

it('an idle connection is ended, and what the program still sends arrives', async () => {
  const { client, program, answer } = await stoppingAfter('query');
  await answer('notice');
  vi.advanceTimersByTime(LATE_MS);
  await once(program.resume(), 'end');
  client.write('too late');
  program.end('rows');
  expect(await text(client)).toBe('rows');
});

it('a client that sends on without reading learns of the end', async () => {
  const { client, program, answer } = await stoppingAfter('query');
  await answer('rows');
  vi.advanceTimersByTime(LATE_MS);
  await once(program.resume(), 'end');
  program.end();
  const write = (error?: Error | null) =>
    void (error ?? setImmediate(() => client.write('x', write)));
  write();
  expect(await once(client, 'error')).toMatchObject([{ syscall: 'write' }]);
});

it('a connection on which the client has sent last stays open', async () => {
  const { ask } = await stoppingAfter('the first part');
  vi.advanceTimersByTime(TIMEOUT_MS);
  await expect(ask('the second part')).resolves.toBeUndefined();
});

it('a busy client is served until late, and its last request is answered', async () => {
  const { client, program, ask, answer } = await stoppingAfter('query');
  for (let passedMs = 0; passedMs < LATE_MS - 500; passedMs += 500) {
    await answer('rows');
    vi.advanceTimersByTime(500);
    await ask('query');
  }
  vi.advanceTimersByTime(500);
  await answer('rows');
  client.write('query');
  expect(await text(program)).toBe('');
});

it.each([
  ['BEGIN', 'tcp'],
  ['\u0016\u0003\u0001', 'tcp'],
  ['\u0016\u0003\u0001', 'proxy'],
  ['PRI * HTTP/2.0\r\n', 'tcp'],
  ['POST /report HTTP/1.1\r\n', 'tcp'],
] as const)('silence after %j on a %s port may be work, until late', async (start, kind) => {
  const { program, ask, answer } = await stoppingAfter(start, kind);
  await answer('acknowledged');
  vi.advanceTimersByTime(LATE_MS - FORWARD_LIMITS.tcpLookMs);
  await ask('more');
  await answer('done');
  vi.advanceTimersByTime(IDLE_MS);
  expect(await text(program)).toBe('');
});
