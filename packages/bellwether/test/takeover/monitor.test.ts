import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { OldServerMonitor } from '../../src/tools/takeover/monitor.ts';

/** An election port that holds connections, or drops them as a proxy without a server does. */
async function watchedServer() {
  const port = { holds: true };
  const server = createServer((socket) => (port.holds ? socket.resume() : socket.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const electionPort = (server.address() as AddressInfo).port;
  const link = { leader: 'zk1:2888' as string | undefined, isCutOff: false };
  const monitor = new OldServerMonitor([{ host: '127.0.0.1', port: 2888, electionPort }], link);
  expect(await monitor.check()).toMatchObject([{ presence: 'running' }]);
  link.leader = undefined;
  return { port, server, link, monitor };
}

const NONE = { gone: [] };
const GONE = { gone: ['127.0.0.1'] };

it('behind a proxy, waits for a running server, and needs --gone for a stopped one', async () => {
  const { port, monitor } = await watchedServer();
  expect(await monitor.notStopped(GONE)).toEqual(['127.0.0.1:2888']);
  port.holds = false;
  expect(await monitor.notStopped(NONE)).toEqual(['127.0.0.1:2888']);
  expect(await monitor.notStopped(GONE)).toEqual([]);
});

it('believes a refused connection only if the leader has closed its own', async () => {
  const { server, link, monitor } = await watchedServer();
  server.close();
  expect(await monitor.notStopped(NONE)).toEqual([]);
  link.isCutOff = true;
  expect(await monitor.notStopped(NONE)).toEqual(['127.0.0.1:2888']);
  expect(await monitor.notStopped(GONE)).toEqual([]);
});
