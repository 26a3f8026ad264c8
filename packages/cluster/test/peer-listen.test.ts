import { once } from 'node:events';
import { connect } from 'node:net';
import { realTime } from '@bellwether/basics';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import type { OnEvent } from '../src/shared/log-note.ts';
import { listenOnName, type NameWait } from '../src/shared/transport/own-name.ts';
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
    ...['EAI_AGAIN', 'ETIMEOUT', 'ENOTFOUND', 'EADDRNOTAVAIL'].map((code) => [
      expect.stringMatching(`db1.test.*${code}`) as string,
      { event: 'waitingForName' },
    ]),
    [`listening on 127.0.0.1:${port} for peers`, { event: 'portOpened' }],
  ]);
});

it.each([
  ['wait', 'ENOTFOUND', 'listening'],
  ['wait', 'EAI_AGAIN', 'listening'],
  ['wait', 'EADDRNOTAVAIL', 'EADDRNOTAVAIL'],
  ['fail', 'ENOTFOUND', 'ENOTFOUND'],
  ['fail', 'EAI_AGAIN', 'EAI_AGAIN'],
] as const)('with %s, a long %s ends in: %s', async (ifUnresolved, code, outcome) => {
  const clock = vi.spyOn(realTime, 'nowMs').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const listen = vi
    .fn(() => 'listening')
    .mockImplementationOnce(() => {
      clock.mockReturnValue(2 * LIMITS.ownLookupMsMax);
      throw Object.assign(new Error(code), { code });
    });
  const wait: NameWait = { host: 'db1.test', ifUnresolved, onWaiting: () => {} };
  expect(await listenOnName(listen, wait).catch((error: Error) => error.message)).toBe(outcome);
});
