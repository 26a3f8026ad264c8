/* How an HTTP port ends a client's connection. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { forwardTo } from './local-ports.ts';

const GET = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n';
const LAST_CHUNK = '\r\n0\r\n\r\n';
/** Longer than the silence after which idle connections are closed. */
const LONG_MS = 1_000;

/** The port has been closing for long, during a response without `Connection: close`. */
async function closingDuringResponse() {
  const program = createServer();
  const { open, publicPorts } = await forwardTo(program, 'http');
  const requests: unknown[] = [];
  const onRequest = (it: unknown) => void requests.push(it);
  subscribe('http.server.request.start', onRequest);
  onTestFinished(() => void unsubscribe('http.server.request.start', onRequest));
  const client = open();
  client.write(GET);
  const [, response] = (await once(program, 'request')) as [IncomingMessage, ServerResponse];
  program.on('request', (_, next: ServerResponse) => next.end('next'));
  response.write('first');
  await once(client, 'readable');
  const port = requests[0] as { server: Server; socket: Socket; response: ServerResponse };
  const closed = publicPorts.close(3_600_000, new AbortController().signal);
  while (port.server.listening) await nextTurn();
  let nowMs = performance.now();
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  /** Resolves when the port has looked at its connections again, or has none left. */
  const pass = async (ms: number): Promise<void> => {
    nowMs += ms;
    clock.mockClear();
    await Promise.race([closed, vi.waitUntil(() => clock.mock.calls.length > 8, 30_000)]);
  };
  await pass(LONG_MS);
  return { client, response, port, pass };
}

it('a port that closes waits for the request that follows a long response', async () => {
  const { client, response, port, pass } = await closingDuringResponse();
  response.end();
  await once(port.response, 'close');
  await pass(0);
  client.write(GET);
  expect(await text(client)).toMatch(/Connection: close\r\n[^]*next$/);
});

it('a port that closes sends the end of a response to a slow client', async () => {
  const { client, response, port, pass } = await closingDuringResponse();
  while (port.socket.writableLength === 0) {
    const { bytesWritten } = port.socket;
    response.write(Buffer.alloc(16_000));
    while (port.socket.bytesWritten < bytesWritten + 16_000) await nextTurn();
  }
  response.end();
  while (!port.response.writableEnded) await nextTurn();
  await pass(LONG_MS);
  await pass(LONG_MS);
  expect((await text(client.end())).slice(-LAST_CHUNK.length)).toBe(LAST_CHUNK);
});

const UPGRADE = 'POST / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n';

it.each(['Content-Length: 2\r\n\r\nok', `Transfer-Encoding: chunked\r\n\r\n2\r\nok${LAST_CHUNK}`])(
  'a client learns that no request is read behind an upgrade with %j',
  async (body) => {
    const program = createServer((request, response) => void request.pipe(response));
    const client = (await forwardTo(program, 'http')).open();
    client.write(UPGRADE + body + GET);
    expect(await text(client)).toMatch(/^HTTP\/1.1 200 [^]*Connection: close\r\n[^]*ok/);
  },
);

it('an upload with an upgrade is not reset when the program refuses it early', async () => {
  const program = createServer((_, response) => response.writeHead(413).end());
  const client = (await forwardTo(program, 'http')).open();
  const body = Buffer.alloc(16 * 2 ** 20);
  client.write(`${UPGRADE}Content-Length: ${body.length + 1}\r\n\r\nx`);
  await once(client, 'readable');
  await once(client.end(body), 'finish');
  expect(await text(client)).toMatch(/^HTTP\/1.1 413/);
});

it('a port that closes does not reset an upload that the program refuses early', async () => {
  const program = createServer((_, response) =>
    response.writeHead(413, { 'Content-Length': 0 }).end(),
  );
  const { open, publicPorts } = await forwardTo(program, 'http');
  const client = open();
  client.write('PUT / HTTP/1.1\r\n');
  const probe = open();
  await once(probe, 'connect');
  const closed = publicPorts.close(3_600_000, new AbortController().signal);
  const ask = async () => (probe.write(GET), String(await once(probe, 'data')));
  while (!/^Connection: close/im.test(await ask()));
  const body = Buffer.alloc(16 * 2 ** 20);
  client.write(`Host: x\r\nContent-Length: ${body.length + 1}\r\n\r\nx`);
  await once(client, 'readable');
  await once(client.end(body), 'finish');
  expect(await text(client)).toMatch(/^HTTP\/1.1 413 [^]*Connection: close/);
  await closed;
});
