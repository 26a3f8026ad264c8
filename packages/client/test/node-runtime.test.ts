import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { followFakeTimers, whyNoLoopbackAliases } from '@bellwether/testbed';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { realTime } from '@bellwether/basics';
import { Client } from '../src/client.ts';
import type { ClientError } from '../src/errors.ts';
import { NodeRuntime } from '../src/node-runtime.ts';
import type { DialTarget, Transport } from '../src/runtime.ts';

const NO_ALIASES = whyNoLoopbackAliases();
const servers: Server[] = [];
const transports: Transport[] = [];

afterEach(async () => {
  for (const transport of transports.splice(0)) transport.destroy();
  await Promise.all(servers.splice(0).map((server) => once(server.close(), 'close')));
});

async function listen(host: string, port = 0): Promise<number> {
  const server = createServer((socket: Socket) => socket.on('error', () => undefined).resume());
  servers.push(server);
  server.listen(port, host);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

function dial(runtime: NodeRuntime, target: DialTarget): Promise<'connected' | Error> {
  return new Promise((resolve) => {
    const transport = runtime.dial(target, {
      onConnected: () => resolve('connected'),
      onData: () => undefined,
      onClosed: resolve,
    });
    transports.push(transport);
  });
}

it('resolves a name on every dial, since its addresses can change', async ({ skip }) => {
  skip(NO_ALIASES !== undefined, NO_ALIASES);
  const port = await listen('127.0.0.1');
  let addresses = ['127.0.0.1'];
  const runtime = new NodeRuntime(undefined, () => Promise.resolve(addresses));
  expect(await dial(runtime, { host: 'zk', port })).toBe('connected');
  addresses = ['127.0.0.2'];
  expect(await dial(runtime, { host: 'zk', port })).toMatchObject({ code: 'ECONNREFUSED' });
  addresses = [];
  expect(await dial(runtime, { host: 'zk', port })).toMatchObject({
    message: 'zk has no address',
  });
});

it('falls back to the previous result when the name server stops responding', async ({ skip }) => {
  skip(NO_ALIASES !== undefined, NO_ALIASES);
  const port = await listen('127.0.0.1');
  let lookup = (): Promise<readonly string[]> => Promise.resolve(['127.0.0.1']);
  const runtime = new NodeRuntime(undefined, () => lookup());
  expect(await dial(runtime, { host: 'zk', port })).toBe('connected');
  lookup = () => Promise.reject(new Error('EAI_AGAIN'));
  expect(await dial(runtime, { host: 'zk', port })).toBe('connected');
  let answer = (_addresses: readonly string[]): void => undefined;
  lookup = () => new Promise((resolve) => (answer = resolve));
  expect(await dial(runtime, { host: 'zk', port })).toBe('connected');
  // The late result is cached for the next dial.
  answer(['127.0.0.2']);
  lookup = () => Promise.reject(new Error('EAI_AGAIN'));
  expect(await dial(runtime, { host: 'zk', port })).toMatchObject({ code: 'ECONNREFUSED' });
});

it('tries the other addresses of a name when one refuses the connection', async ({ skip }) => {
  skip(NO_ALIASES !== undefined, NO_ALIASES);
  const port = await listen('127.0.0.1');
  const all = ['127.0.0.2', '127.0.0.3', '127.0.0.1', '127.0.0.4'];
  const runtime = new NodeRuntime(undefined, () => Promise.resolve(all));
  for (let i = 0; i < 5; i++) expect(await dial(runtime, { host: 'zk', port })).toBe('connected');
});

it('clients spread over the addresses of a name', async ({ skip }) => {
  skip(NO_ALIASES !== undefined, NO_ALIASES);
  const port = await listen('127.0.0.1');
  await listen('127.0.0.2', port);
  const runtime = new NodeRuntime(undefined, () => Promise.resolve(['127.0.0.1', '127.0.0.2']));
  for (let i = 0; i < 40; i++) await dial(runtime, { host: 'zk', port });
  const counts = await Promise.all(
    servers.map(
      (server) =>
        new Promise<number>((resolve) => server.getConnections((_, count) => resolve(count))),
    ),
  );
  expect(Math.min(...counts)).toBeGreaterThan(0);
});

it('a failed lookup ends the attempt', async () => {
  const runtime = new NodeRuntime(undefined, () => Promise.reject(new Error('ENOTFOUND')));
  expect(await dial(runtime, { host: 'zk', port: 1 })).toMatchObject({ message: 'ENOTFOUND' });
});

it('rejects invalid keys and certificates before dialling', async () => {
  const tls = { cert: 'nonsense', key: 'nonsense' };
  expect(() => new Client('localhost', { tls })).toThrow(/invalid TLS options/);
  await expect(Client.connect('127.0.0.1', { tls })).rejects.toMatchObject({
    code: 'badArguments',
  });
});

it('a one-month timer fires after a month', () => {
  const monthMs = 30 * 86_400_000;
  const onTime = vi.fn();
  onTestFinished(followFakeTimers(realTime));
  vi.useFakeTimers();
  try {
    const runtime = new NodeRuntime(undefined);
    runtime.setTimer(onTime, monthMs);
    runtime.clearTimer(runtime.setTimer(onTime, monthMs));
    vi.advanceTimersByTime(monthMs - 1);
    expect(onTime).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(onTime).toHaveBeenCalledOnce();
  } finally {
    vi.useRealTimers();
  }
});

it('an infinite connect timeout does not expire immediately', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  const client = new Client(`127.0.0.1:${port}`, { connectTimeoutMs: Infinity });
  const ended = client.connected().then(
    () => 'connected',
    (error: ClientError) => error.code,
  );
  for (let attempt = 0; attempt < 3; attempt++) await once(client, 'problem');
  expect(await Promise.race([ended, Promise.resolve('waits')])).toBe('waits');
  await client.close();
  expect(await ended).toBe('closed');
});

it('treats several addresses of one family as separate servers', async () => {
  const target = { host: 'zk.test', port: 2181 };
  const addressesOf = async (...all: string[]) => {
    const found = await new NodeRuntime(undefined, () => Promise.resolve(all)).discover(target);
    return found.map((server) => server.target.address);
  };
  expect(await addressesOf('127.0.0.1', '127.0.0.2')).toEqual(['127.0.0.1', '127.0.0.2']);
  expect(await addressesOf('127.0.0.1', '::1')).toEqual([undefined]);
});
