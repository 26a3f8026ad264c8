import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { diagnoseTls } from '../src/tls/diagnose.ts';

test.each([
  [[2, 4], 'the server does not use TLS'],
  [[2], 'closed'],
])('if a server answers only the probes %j, the cause is: %s', async (answered, cause) => {
  let probes = 0;
  const server = createServer((socket) => {
    socket.on('error', () => undefined).resume();
    socket.end(answered.includes(++probes) ? 'imok' : '');
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const end = { host: '127.0.0.1', port, tls: {}, certificate: 'absent' } as const;
  const why = await new Promise<Error>((resolve) => diagnoseTls(new Error('closed'), end, resolve));
  expect(why.message).toContain(cause);
});
