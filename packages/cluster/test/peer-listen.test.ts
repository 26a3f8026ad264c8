import { once } from 'node:events';
import { connect } from 'node:net';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { OnEvent } from '../src/shared/log-note.ts';
import { TcpTransport } from '../src/shared/transport/tcp-transport.ts';
import { Recorder } from './recorder.ts';
import { Signal } from './support.ts';

it('listens at the address that its name servers give, also after an outage or a stale record', async () => {
  const [port = 0] = await findFreePorts(1);
  const lookup = vi
    .fn<(host: string) => Promise<string[]>>()
    .mockRejectedValueOnce(Object.assign(new Error('try again'), { code: 'EAI_AGAIN' }))
    .mockRejectedValueOnce(Object.assign(new Error('no answer'), { code: 'ETIMEOUT' }))
    .mockRejectedValueOnce(Object.assign(new Error('no data'), { code: 'ENOTFOUND', errno: -3007 }))
    .mockResolvedValueOnce(['192.0.2.1'])
    .mockResolvedValue(['127.0.0.1']);
  const listenOn = { host: 'db1.test', port };
  const onEvent = vi.fn<OnEvent>();
  const options = { id: 1, clusterId: 'c', listenOn, lookup, onEvent };
  const transport = new TcpTransport(options, new Recorder(new Signal()));
  onTestFinished(() => transport.close());
  await transport.listen();
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.destroy();
  expect(lookup.mock.calls).toEqual(Array.from({ length: 5 }, () => ['db1.test']));
  expect(onEvent.mock.calls).toEqual([
    [expect.stringContaining('db1.test'), { event: 'waitingForName' }],
    [`listening on 127.0.0.1:${port} for peers`, { event: 'portOpened' }],
  ]);
});
