import { MOVE_XID, MoveRequest, OpCode, writeReplyHeader } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import type { FakeServer } from '../support/fake-server.ts';
import { settle } from '../support/fake-world.ts';
import { connect, one, statesOf, two, useTwoServers, world } from '../support/two-servers.ts';

useTwoServers();

async function served() {
  const client = await connect('one,two');
  await client.sync();
  await settle();
  const [here, there] = one.handshakes.length > 0 ? [one, two] : [two, one];
  return { client, here, there, states: statesOf(client) };
}

async function ask(server: FakeServer, wish: MoveRequest = MoveRequest.ifUnnoticed): Promise<void> {
  for (const connection of server.connections)
    connection.send((writer) => writeReplyHeader(writer, MOVE_XID, 0, wish));
  await settle();
}

const offersTo = ({ received }: FakeServer): number =>
  received.filter(({ xid }) => xid === MOVE_XID).length;

describe('a move to another server', () => {
  it('is offered once, and only if the client knows another server', async () => {
    const { client, here, there } = await served();
    await client.sync();
    await (await connect(there.address)).sync();
    await settle();
    expect([offersTo(here), offersTo(there)]).toEqual([1, 0]);
  });

  it('waits for the write in flight, preserves order and watches, and emits no event', async () => {
    const { client, here, there, states } = await served();
    await client.getData('/w', { onWatch: () => undefined });
    here.react = () => 'ignore';
    const first = client.setData('/a', 'x');
    await ask(here);
    const second = client.create('/b', 'x');
    await settle();
    expect(there.handshakes).toEqual([]);
    for (const connection of here.connections) connection.answer(here.received.at(-1)!, 0);
    await Promise.all([first, second]);
    expect(there.handshakes).toMatchObject([{ sessionId: here.sessionId }]);
    expect(there.opCodes).toEqual([OpCode.setWatches, OpCode.create2]);
    await world.advance(5_000);
    expect(states).toEqual([]);
  });

  it.each([{ mode: 'refusing' }, { mode: 'hanging' }, { handshake: 'readOnly' }])(
    'does not start if the other server is %j',
    async (trouble) => {
      const { client, here, there, states } = await served();
      Object.assign(there, trouble);
      await ask(here);
      await client.sync();
      await world.advance(2_000);
      expect([there.handshakes, states, here.connections.size]).toEqual([[], [], 1]);
    },
  );

  it('can go to a server that was added to DNS later', async () => {
    let hosts = ['one', 'gone'];
    const discover = () =>
      Promise.resolve(hosts.map((host, priority) => ({ target: { host, port: 2181 }, priority })));
    const client = await connect('all', { runtime: Object.assign(world, { discover }) });
    await client.sync();
    hosts = ['two'];
    await ask(one);
    expect(client.server).toMatchObject({ host: 'two' });
  });

  it('is abandoned if replies are slow', async () => {
    const { client, here, there } = await served();
    here.react = () => 'ignore';
    client.setData('/a', 'x').catch(() => undefined);
    await ask(here);
    client.create('/b', 'x').catch(() => undefined);
    await world.advance(1_100);
    expect([here.opCodes.at(-1), there.handshakes]).toEqual([OpCode.create2, []]);
  });

  it('is reported as a connection loss if the other server does not respond, and loses no write', async () => {
    const { client, here, there, states } = await served();
    there.handshake = 'ignore';
    await ask(here);
    const waiting = [client.setData('/a', 'x'), client.addAuth('digest', 'a:b')];
    await world.advance(1_100);
    expect([states, there.received]).toEqual([['suspended'], []]);
    await world.advance(5_000);
    await Promise.all(waiting);
    expect(states).toEqual(['suspended', 'reconnected']);
  });

  it('is delayed by a persistent watch until the connection is about to close', async () => {
    const { client, here, there } = await served();
    await client.watch('/w').ready;
    await ask(here);
    expect(there.handshakes).toEqual([]);
    await ask(here, MoveRequest.now);
    expect(there.opCodes).toEqual([OpCode.setWatches2]);
  });
});
