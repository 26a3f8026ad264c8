import { OPEN_ACL, OpCode, writeCreateTtlRequest } from '@bellwether/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { TestClient } from './support/test-client.ts';
import { TestServer } from './support/test-server.ts';

let node: TestServer;

beforeEach(async () => {
  node = await TestServer.start({ groupName: 'idle', limits: { containerCheckMs: 60_000 } });
});

afterEach(() => node.stop());

/** Lets time pass, applies what was proposed meanwhile, and returns the number of ticks. */
async function pass(ms: number): Promise<number> {
  const tick = vi.spyOn(node.server, 'tick').mockClear();
  node.consensus.timeMs += ms;
  node.pass(ms);
  const ticks = tick.mock.calls.length;
  await new Promise(setImmediate);
  return ticks;
}

async function disconnect(client: TestClient): Promise<void> {
  client.socket.destroy();
  await expect.poll(() => node.server.load().connections).toBe(0);
}

describe('a named group without clients', () => {
  it('gets no ticks, and then serves a client as usual', async () => {
    await pass(2_000);
    expect(await pass(600_000)).toBe(0);
    await node.client();
    node.pass(100);
    expect(node.server.isOutOfTouch).toBe(false);
    expect(await pass(3_000)).toBe(30);
  });

  it('expires a session on time, and rests afterwards', async () => {
    await pass(60_000);
    await disconnect(await node.client({ timeoutMs: 10_000 }));
    await pass(200);
    await pass(200);
    await pass(9_400);
    expect(node.server.load().sessions).toBe(1);
    await pass(700);
    expect(node.server.load().sessions).toBe(0);
    await pass(2_000);
    expect(await pass(60_000)).toBe(0);
  });

  it('wakes for each scan until a TTL znode has expired', async () => {
    const client = await node.client({ timeoutMs: 4_000 });
    const znode = { path: '/ttl', data: Buffer.from(''), acls: OPEN_ACL, flags: 5, ttlMs: 150_000 };
    await client.send(OpCode.createTTL, (writer) => writeCreateTtlRequest(writer, znode));
    await disconnect(client);
    for (let second = 0; second < 10; second++) await pass(1_000);
    expect(await pass(130_000)).toBe(2);
    expect(node.server.coordinator.hasExpirable).toBe(true);
    await pass(40_000);
    expect(node.server.coordinator.hasExpirable).toBe(false);
  });

  it('times out a wait', async () => {
    await pass(60_000);
    const wait = node.replica.waits.until(() => false, 5_000);
    await pass(5_000);
    expect(await wait).toBe(false);
  });
});
