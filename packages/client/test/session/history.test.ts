import { OpCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import type { Client } from '../../src/client.ts';
import { settle } from '../support/fake-world.ts';
import type { FakeServer } from '../support/fake-server.ts';
import {
  connectForLong,
  failure,
  one,
  statesOf,
  two,
  useTwoServers,
  world,
} from '../support/two-servers.ts';

useTwoServers();

/** Returns a client that has been connected for a while and has seen a zxid. */
async function connectAndSee(servers = 'one'): Promise<Client> {
  const client = await connectForLong(servers);
  await client.sync();
  return client;
}

/** Simulates a restart with the data deleted. */
function deleteData(server: FakeServer): void {
  server.zxid = 1;
  server.minds = 'laterZxids';
  server.sessionId++;
  server.disconnect();
}

const trialsAt = (server: FakeServer): number =>
  server.handshakes.filter(({ sessionId }) => sessionId === 0).length - 1;

describe('a client whose servers have lost their data', () => {
  it('is notified that its session has ended, and why, and gets a new one', async () => {
    const client = await connectAndSee();
    const states = statesOf(client);
    const reasons: unknown[] = [];
    client.on('lost', (reason) => reasons.push(reason));
    await client.setData('/a', 'x');
    deleteData(one);
    const waiting = failure(client.setData('/a', 'y'));
    await world.advance(3_000);
    expect(states).toEqual(['suspended', 'lost', 'connected']);
    expect(await waiting).toMatchObject({ code: 'sessionExpired', indeterminate: false });
    expect(reasons).toMatchObject([
      { code: 'sessionExpired', message: expect.stringContaining('deleted or restored') as string },
    ]);
    expect(one.handshakes.at(-1)).toMatchObject({ sessionId: 0, lastZxidSeen: 0 });
    await client.getData('/a', { onWatch: () => undefined });
    expect(client.sessionNumber).toBe(2);
  });

  it('also gets a new session when the servers report it as expired', async () => {
    const client = await connectAndSee();
    const states = statesOf(client);
    one.handshake = 'expire';
    client.once('lost', () => {
      one.handshake = 'accept';
      deleteData(one);
    });
    one.disconnect();
    await settle();
    const waiting = client.getData('/a');
    await world.advance(3_000);
    expect(states).toEqual(['suspended', 'lost', 'connected']);
    expect((await waiting).data.toString()).toBe('data');
  });

  it('does not wait for a server that has been down for longer than the session timeout', async () => {
    const client = await connectAndSee('one,two');
    const states = statesOf(client);
    const [first, other] = one.handshakes.length > 0 ? [one, two] : [two, one];
    other.mode = 'refusing';
    deleteData(first);
    await world.advance(9_000);
    expect(states).toEqual(['suspended']);
    await world.advance(5_000);
    expect(states).toEqual(['suspended', 'lost', 'connected']);
  });
});

describe('a session survives', () => {
  it('when one server lags behind and another does not', async () => {
    const client = await connectAndSee('one,two');
    const states = statesOf(client);
    const [first, other] = one.handshakes.length > 0 ? [one, two] : [two, one];
    other.zxid = 1_000;
    deleteData(first);
    await world.advance(10_000);
    expect(states).toEqual(['suspended', 'reconnected']);
    expect(trialsAt(first)).toBe(0);
  });

  it('when all servers lag behind, but have caught up by their next commit', async () => {
    const client = await connectAndSee();
    const states = statesOf(client);
    const { zxid } = one;
    one.react = ({ opCode }) => {
      if (opCode === OpCode.multi) one.zxid = zxid;
      return 'answer';
    };
    one.zxid = 1;
    one.minds = 'laterZxids';
    one.disconnect();
    await world.advance(5_000);
    expect(states).toEqual(['suspended', 'reconnected']);
    expect(one.opCodes.slice(1)).toEqual([OpCode.multi, OpCode.closeSession]);
  });

  it('a long loss of quorum, which the client probes only occasionally', async () => {
    const client = await connectAndSee('one,two');
    const states = statesOf(client);
    const servers = [one, two];
    for (const server of servers) {
      server.zxid = -1;
      server.minds = 'laterZxids';
      server.disconnect();
    }
    await world.advance(60_000);
    const trials = servers.reduce((sum, server) => sum + trialsAt(server), 1);
    expect(trials).toBeGreaterThan(5);
    expect(trials).toBeLessThan(60);
    for (const server of servers) server.minds = 'nothing';
    await world.advance(3_000);
    await settle();
    expect(states).toEqual(['suspended', 'reconnected']);
  });
});
