import { JuteWriter, MOVE_XID, OpCode, writeRequestHeader } from '@bellwether/protocol';
import { afterEach, describe, expect, it } from 'vitest';
import { batchOf, isCrowded } from '../../src/zookeeper/spread/client-spread.ts';
import type { TestClient } from './support/test-client.ts';
import { TestServer, type TestSettings } from './support/test-server.ts';

const EPHEMERAL = 1;
const SESSION = { timeoutMs: 40_000 };
let server: TestServer;

/** A follower among three voters, with ten clients. */
async function crowd(settings: TestSettings = {}): Promise<TestClient[]> {
  server = await TestServer.start(settings);
  server.consensus.raft = { membership: { voters: [1, 2, 3], votersOutgoing: [], learners: [] } };
  server.consensus.follow(2);
  const clients = [];
  for (let i = 0; i < 10; i++) clients.push(await server.client(SESSION));
  return clients;
}

/**
 * Advances time while these nodes report no clients. Returns the number of clients moved so far.
 */
function pass(seconds: number, answering = [2, 3]): number {
  const answer = new JuteWriter();
  answer.writeInt(-31);
  answer.writeInt(0);
  for (let i = 0; i < seconds; i++) {
    for (const node of answering) server.replica.onMessage(node, answer.view());
    server.pass(1_000);
  }
  return server.server.stats.clientsSpread;
}

function restartPeer(): void {
  for (const connected of [false, true]) {
    server.consensus.peers = [{ nodeId: 3, address: '', connected, vitals: undefined }];
    pass(1);
  }
}

async function offer(client: TestClient): Promise<void> {
  client.sendFrame((writer) => writeRequestHeader(writer, MOVE_XID, OpCode.ping));
  await expect.poll(() => client.arrived.length, { interval: 1, timeout: 10_000 }).toBe(1);
}

const areOpen = (clients: readonly TestClient[]): Promise<boolean[]> =>
  Promise.all(
    clients.map((client) =>
      client.ping().then(
        () => true,
        () => false,
      ),
    ),
  );

it.each([
  [300, [0, 0], 6],
  [150, [150, 0], 3],
  [100, [100, 100, 100, 100, 100, 0], 3],
  [20_000, [0, 0], 100],
  [115, [95, 90], 0],
  [6, [0, 0], 0],
  [300, [], 0],
])('a server with %i clients beside %j first moves %i', (own, others, count) => {
  expect(isCrowded(own, others) ? batchOf(own, others) : 0).toBe(count);
});

describe('an overloaded server', () => {
  afterEach(() => server.stop());

  it('asks cooperative clients to move, a few at a time, once per returning server', async () => {
    const clients = await crowd();
    await Promise.all(clients.slice(0, 4).map(offer));
    expect([pass(10), pass(1), pass(1), pass(20)]).toEqual([0, 3, 4, 4]);
    expect(await areOpen(clients)).not.toContain(false);
    const asked = clients.filter(({ arrived }) =>
      arrived.some((one) => 'xid' in one && one.xid === MOVE_XID),
    );
    expect(asked.map((client) => clients.indexOf(client))).toEqual([0, 1, 2, 3]);
    restartPeer();
    expect(pass(5)).toBe(8);
  });

  it('moves no client while a voter is down, or soon after an election', async () => {
    await Promise.all((await crowd()).map(offer));
    expect([pass(30, [2]), pass(9)]).toEqual([0, 0]);
    server.consensus.follow(3);
    expect([pass(10), pass(1)]).toEqual([0, 3]);
  });

  it('moves no client when that is disabled', async () => {
    await Promise.all((await crowd({ spread: 'off' })).map(offer));
    expect(pass(30)).toBe(0);
  });

  it('closes, if allowed, only connections of idle clients that lose nothing', async () => {
    const clients = await crowd({ spread: 'idle' });
    const [holder, watcher, busy, restorer] = clients;
    await holder?.create('/lock', '', EPHEMERAL);
    await watcher?.exists('/w', true);
    await restorer?.setWatches({
      relativeZxid: 0,
      dataWatches: [],
      existWatches: ['/w'],
      childWatches: [],
    });
    for (let i = 0; i < 25; i++) {
      await busy?.exists('/');
      pass(1);
    }
    expect(await areOpen(clients.slice(0, 5))).toEqual([true, true, true, false, false]);
  });

  it('does not move a client that has just reconnected', async () => {
    const [single, ...others] = await crowd({ spread: 'idle' });
    await Promise.all(others.map((client) => client.exists('/w', true)));
    expect(pass(20)).toBe(1);
    await server.client({ ...SESSION, sessionId: single!.sessionId, passwd: single!.password });
    restartPeer();
    expect(pass(25)).toBe(1);
  });

  it('sheds lock holders last, and completes their requests first', async () => {
    const [holder, writer] = await crowd();
    await holder?.create('/lock', '', EPHEMERAL);
    server.consensus.hold();
    const write = writer?.create('/w');
    await writer?.ping();
    expect(server.server.shed(90)).toBe(9);
    server.consensus.release();
    expect(await write).toMatchObject({ error: 0 });
    server.pass(100);
    expect(await areOpen([holder!, writer!])).toEqual([true, false]);
  });

  it('eventually sheds a client that was asked to move and stayed', async () => {
    const [client] = await crowd();
    await offer(client!);
    server.server.shed(100);
    expect(await areOpen([client!])).toEqual([true]);
    pass(3);
    await client?.closed;
  });
});
