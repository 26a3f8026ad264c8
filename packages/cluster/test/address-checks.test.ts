import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { HOST, transports } from './transports.ts';

const PATIENTLY = { timeout: 20_000 };

describe("the check of a peer's address", () => {
  it.each([
    ['in plaintext', {}],
    ['over TLS', { secrets: ['the secret of this test'] }],
  ])('reaches a caller %s, and keeps its connection', async (_, options) => {
    const { start, connected } = await transports(2);
    const [one, two] = [await start(1, options), await start(2, options)];
    await connected(one, two);
    expect(two.transport.checkAddress(1)).toBe('reached');
    expect(one.transport.checkAddress(2)).toBe('pending');
    await expect.poll(() => one.transport.checkAddress(2), PATIENTLY).toBe('reached');
    expect([one.recorder.connections, two.recorder.connections]).toEqual([['+2'], ['+1']]);
  });

  it('is not satisfied by a fallback address, and ends with the right one', async () => {
    const { start, connected, events, members } = await transports(2);
    const [port] = await findFreePorts(1);
    const one = await start(1);
    const two = await start(2, {}, [{ id: 1, host: HOST, port: port! }, ...members]);
    await connected(one, two);
    await expect
      .poll(() => two.transport.checkAddress(1), PATIENTLY)
      .toEqual({
        address: `${HOST}:${port}`,
        reason: expect.stringContaining('ECONNREFUSED') as string,
        listensAt: `${HOST}:${members[0]!.port}`,
        hasFallback: true,
      });
    expect(events.filter((it) => it.includes('gets no vote'))).toHaveLength(1);
    two.transport.setPeers(members);
    expect(two.transport.checkAddress(1)).toBe('reached');
  });

  it('is repeated after the peer has restarted', async () => {
    const { start, connected } = await transports(2);
    const [one, two] = [await start(1), await start(2)];
    await connected(one, two);
    await expect.poll(() => one.transport.checkAddress(2), PATIENTLY).toBe('reached');
    two.transport.close();
    await expect.poll(() => one.transport.isConnected(2)).toBe(false);
    const [port] = await findFreePorts(1);
    await connected(one, await start(2, { listenOn: { host: HOST, port: port! } }));
    expect(one.transport.checkAddress(2)).toBe('pending');
  });
});
