import { MOVE_XID, MoveRequest, OpCode, writeReplyHeader } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../src/options.ts';
import { FakeServer } from '../support/fake-server.ts';
import { settle } from '../support/fake-world.ts';
import {
  connect,
  failure,
  make,
  one,
  statesOf,
  two,
  useTwoServers,
  world,
} from '../support/two-servers.ts';

useTwoServers();

/** A client with a long session, its server, and the other servers. */
async function served(options: ClientOptions = {}, more: readonly string[] = []) {
  const all = [one, two, ...more.map((name) => world.add(new FakeServer(`${name}:2181`)))];
  for (const server of all) server.sessionTimeoutMs = 60_000;
  const client = await connect(all.map(({ address }) => address).join(), options);
  await client.sync();
  await world.advance(2_000);
  const here = all.find(({ handshakes }) => handshakes.length > 0)!;
  const others = all.filter((server) => server !== here);
  return { client, here, there: others[0]!, others, states: statesOf(client) };
}

const pingsAt = ({ received }: FakeServer): number =>
  received.filter(({ xid, opCode }) => opCode === OpCode.ping && xid !== MOVE_XID).length;

function answerLastWrite(server: FakeServer): void {
  const write = server.received.findLast(({ opCode }) => opCode === OpCode.setData)!;
  [...server.connections][0]!.answer(write, 0);
}

describe('a frozen server', () => {
  it('is replaced within a second: reads are repeated, writes in flight are not', async () => {
    const { client, here, there, states } = await served();
    here.freeze();
    const write = failure(client.setData('/a', 'x'));
    const read = client.getData('/a');
    await world.advance(600);
    const heldBack = client.create('/b', 'x');
    await world.advance(200);
    expect(states).toEqual(['suspended', 'reconnected']);
    expect(await write).toMatchObject({ code: 'connectionLoss', indeterminate: true });
    await Promise.all([read, heldBack]);
    expect(there.handshakes).toMatchObject([{ sessionId: here.sessionId }]);
    expect(there.opCodes).toEqual([OpCode.getData, OpCode.create2]);
  });

  it.each([0, 100, 200, 349])(
    'is replaced within a second for a client that only watches (frozen at %i ms)',
    async (atMs) => {
      const { client, here, there } = await served();
      await client.getData('/w', { onWatch: () => undefined });
      await world.advance(atMs);
      here.freeze();
      await world.advance(900);
      expect(there.opCodes).toEqual([OpCode.setWatches]);
    },
  );

  it('is replaced within a second when all other servers but one are frozen too', async () => {
    const { client, here, others } = await served({}, ['three', 'four', 'five']);
    const [live, ...frozen] = others;
    for (const server of [here, ...frozen]) server.freeze();
    const read = client.getData('/a');
    await world.advance(900);
    expect(live!.opCodes).toEqual([OpCode.getData]);
    await read;
  });

  it('is replaced within a second under large requests, if the link is free', async () => {
    const { client, here, states } = await served();
    here.freeze();
    client.setData('/a', 'x'.repeat(900_000)).catch(() => undefined);
    await world.advance(900);
    expect(states).toEqual(['suspended', 'reconnected']);
  });

  it('is replaced after twelve searches under large requests, if the others are distant', async () => {
    const { client, here, states } = await served();
    here.freeze();
    world.lookupMs = 50;
    client.setData('/a', 'x'.repeat(900_000)).catch(() => undefined);
    await world.advance(1_250);
    expect(states).toEqual(['suspended', 'reconnected']);
  });

  it('is replaced as soon as the others have elected a leader', async () => {
    const { client, here, there } = await served();
    here.freeze();
    there.hasLeader = false;
    void client.getData('/a');
    await world.advance(620);
    there.hasLeader = true;
    await world.advance(350);
    expect(there.opCodes).toEqual([OpCode.getData]);
  });

  it('delays the first connection by less than a second', async () => {
    one.freeze();
    const clients = Array.from({ length: 8 }, () => make('one,two'));
    await settle();
    expect(clients.map(({ state }) => state)).toContain('connecting');
    await world.advance(800);
    expect(clients.map(({ server }) => server?.host)).toEqual(clients.map(() => 'two'));
  });

  it.each([
    [3_000, ['suspended', 'reconnected']],
    [Infinity, []],
  ])('is given the time that failoverTimeoutMs %d sets', async (failoverTimeoutMs, later) => {
    const { client, here, states } = await served({ failoverTimeoutMs });
    here.freeze();
    client.getData('/a').catch(() => undefined);
    await world.advance(2_000);
    expect(states).toEqual([]);
    await world.advance(1_000);
    expect(states).toEqual(later);
  });
});

describe('a server that is only slow', () => {
  it('keeps its client while it answers pings, and no other server is asked', async () => {
    const { client, here, states } = await served();
    here.react = ({ opCode }) => (opCode === OpCode.ping ? 'answer' : 'ignore');
    const write = client.setData('/a', 'x');
    await world.advance(10_000);
    answerLastWrite(here);
    await write;
    expect([states, world.dialled.length]).toEqual([[], 1]);
  });

  it('keeps its client if pings wait behind a write, as in ZooKeeper', async () => {
    const { client, here, states } = await served();
    here.react = () => 'ignore';
    const write = client.setData('/a', 'x');
    await world.advance(10_000);
    answerLastWrite(here);
    await write;
    expect(states).toEqual([]);
    expect(world.dialled.length).toBeLessThan(12);
  });

  it('keeps its client while a large request may be filling a slow link', async () => {
    const { client, here, states } = await served();
    here.freeze();
    world.lookupMs = 200;
    const write = client.setData('/a', 'x'.repeat(300_000));
    await world.advance(2_500);
    answerLastWrite(here);
    await write;
    expect(states).toEqual([]);
  });

  it('keeps its client while a large reply trickles in', async () => {
    const { client, here, states } = await served();
    here.freeze();
    client.getData('/a').catch(() => undefined);
    const [connection] = here.connections;
    connection!.sendBytes(Uint8Array.of(0, 1, 0, 0));
    for (let part = 0; part < 20; part++) {
      await world.advance(600);
      connection!.sendBytes(new Uint8Array(100));
    }
    expect(states).toEqual([]);
  });

  it('gets the requests that were held back once it responds', async () => {
    const { client, here, states } = await served();
    here.freeze();
    const first = client.setData('/a', 'x');
    await world.advance(600);
    const second = client.create('/b', 'x');
    await settle();
    expect(here.opCodes.at(-1)).toBe(OpCode.setData);
    here.react = () => 'answer';
    answerLastWrite(here);
    await Promise.all([first, second]);
    expect(states).toEqual([]);
  });

  it.each([0, 200, 500])('is not blamed when the client stalls after %i ms', async (atMs) => {
    const { client, here, states } = await served();
    here.freeze();
    const write = client.setData('/a', 'x');
    await world.advance(atMs);
    world.stall(5_000);
    await world.advance(100);
    answerLastWrite(here);
    await write;
    expect(states).toEqual([]);
  });

  it("is not left when the client's own network fails for a while", async () => {
    const { client, here, there, states } = await served();
    for (const server of [here, there]) server.freeze();
    const write = client.setData('/a', 'x');
    await world.advance(3_000);
    // New connections work at once, while the old one waits for a retransmission.
    for (const server of [here, there]) server.mode = 'up';
    await world.advance(5_000);
    answerLastWrite(here);
    await write;
    expect(states).toEqual([]);
  });

  it('gets more time if it is far away', async () => {
    const dial = world.dial.bind(world);
    world.dial = (target, handlers) => {
      const onConnected = (): void => void world.setTimer(() => handlers.onConnected(), 300);
      return dial(target, { ...handlers, onConnected });
    };
    const client = make('one,two');
    await world.advance(300);
    const states = statesOf(client);
    const here = one.handshakes.length > 0 ? one : two;
    here.freeze();
    client.getData('/a').catch(() => undefined);
    await world.advance(2_500);
    expect(states).toEqual([]);
    await world.advance(1_000);
    expect(states).toEqual(['suspended', 'reconnected']);
  });
});

describe('an idle client', () => {
  it('pings more often only while it has watches and another server to go to', async () => {
    const { client, here, there } = await served();
    const alone = await connect(there.address);
    await alone.getData('/w', { onWatch: () => undefined });
    await world.advance(10_000);
    expect([pingsAt(here), pingsAt(there)]).toEqual([0, 0]);
    await client.getData('/w', { onWatch: () => undefined });
    await world.advance(3_600);
    expect(pingsAt(here)).toBe(10);
  });
});

describe('a server that reports having no leader', () => {
  async function report(server: FakeServer): Promise<void> {
    server.hasLeader = false;
    for (const connection of server.connections) {
      connection.send((writer) => writeReplyHeader(writer, MOVE_XID, 0, MoveRequest.noLeader));
    }
    await settle();
  }

  it('is replaced by one that has a leader', async () => {
    const { client, here, there } = await served();
    await report(here);
    await world.advance(250);
    expect(`${client.server?.host}:2181`).toBe(there.address);
  });

  it('keeps its client while no other server has one', async () => {
    const { here, there, states } = await served();
    there.hasLeader = false;
    await report(here);
    await world.advance(5_000);
    expect(states).toEqual([]);
  });

  it('keeps its client if it learns of the new leader shortly after the others', async () => {
    const { here, states } = await served();
    await report(here);
    await world.advance(150);
    here.hasLeader = true;
    await world.advance(5_000);
    expect(states).toEqual([]);
  });
});
