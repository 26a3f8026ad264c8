import { ErrorCode, JuteReader, OpCode, readStat, writeGetDataRequest } from '@bellwether/protocol';
import { writeGetEphemeralsRequest } from '@bellwether/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SERVER_LIMITS } from '../../src/zookeeper/limits.ts';
import type { Reply, TestClient } from './support/test-client.ts';
import { TestServer } from './support/test-server.ts';

const EPHEMERAL = 1;
const COUNT = SERVER_LIMITS.namesAtOnceMax + 3_000;

/** Includes non-ASCII, so that byte and character counts differ. */
const nameOf = (i: number): string => `${i % 7 === 0 ? 'é€' : 'child'}-${i}`.padEnd(150, '.');

function namesIn({ error, body }: Reply): string[] {
  expect(error).toBe(ErrorCode.ok);
  return new JuteReader(body).readStrings();
}

describe('a znode with very many children', () => {
  const names = Array.from({ length: COUNT }, (_, i) => nameOf(i)).toSorted();
  let server: TestServer;
  let client: TestClient;

  beforeEach(async () => {
    server = await TestServer.start();
    client = await server.client();
    await client.create('/dir');
    const made = await Promise.all(names.map((name) => client.create(`/dir/${name}`)));
    expect(made.every(({ error }) => error === ErrorCode.ok)).toBe(true);
  });
  afterEach(() => server.stop());

  it('is listed completely, as of that moment, and in order with other replies', async () => {
    const other = await server.client();
    const asked = [
      client.getChildren('/dir', true),
      client.create('/dir/late'),
      client.exists('/'),
    ];
    await other.create('/dir/later');
    const [listed, created, read] = await Promise.all(asked);
    expect(namesIn(listed!).toSorted()).toEqual(names);
    expect([created!.error, read!.error]).toEqual([ErrorCode.ok, ErrorCode.ok]);
    expect(client.events.map(({ path }) => path)).toEqual(['/dir']);
    const order = client.arrived.slice(-4).map((one) => ('xid' in one ? one.xid : 'event'));
    expect(order).toEqual([listed!.xid, 'event', created!.xid, read!.xid]);
  });

  it('has its Stat after the names, if requested', async () => {
    const reply = await client.send(OpCode.getChildren2, (writer) =>
      writeGetDataRequest(writer, { path: '/dir', watch: false }),
    );
    const reader = new JuteReader(reply.body);
    expect(reader.readStrings()).toHaveLength(COUNT);
    expect(readStat(reader)).toMatchObject({ numChildren: COUNT, cversion: COUNT });
    expect(reader.remaining).toBe(0);
  });

  it('takes little memory however slow its reader is', async () => {
    const reader = await server.client({ timeoutMs: 4_000 });
    reader.socket.pause();
    const replies = Array.from({ length: 25 }, () => reader.getChildren('/dir'));
    const connection = server.server.inspection.connections().at(-1)!;
    // More than the kernel's buffers hold.
    while (connection.socket.writableLength <= SERVER_LIMITS.longReplyUnsentBytes) {
      expect((await client.ping()).error).toBe(ErrorCode.ok);
    }
    expect(connection.unsentBytes).toBeLessThan(2 * SERVER_LIMITS.longReplyUnsentBytes);
    reader.socket.resume();
    for (const reply of await Promise.all(replies)) expect(namesIn(reply)).toHaveLength(COUNT);
  });

  it('is listed completely even if the client closes its session right after the request', async () => {
    const listed = client.getChildren('/dir');
    const closed = client.closeSession();
    expect(namesIn(await listed)).toHaveLength(COUNT);
    expect((await closed).error).toBe(ErrorCode.ok);
    await client.closed;
  });

  it('is abandoned when its reader disconnects', async () => {
    const reader = await server.client();
    reader.socket.pause();
    for (let i = 0; i < 40; i++) void reader.getChildren('/dir');
    const connections = server.server.inspection.connections();
    while (!connections.some(({ isCongested }) => isCongested)) await new Promise(setImmediate);
    await reader.drop();
    while (server.server.load().connections > 1) await new Promise(setImmediate);
    expect(connections.map(({ unsentBytes }) => unsentBytes)).toEqual([0, 0]);
    expect(namesIn(await client.getChildren('/dir'))).toHaveLength(COUNT);
  });
});

describe('other long lists', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('may consist of a few long names', async () => {
    server = await TestServer.start();
    const client = await server.client();
    const names = Array.from({ length: 40 }, (_, i) => String(i).padStart(10_000, '0'));
    for (const name of names) await client.create(`/${name}`);
    const listed = namesIn(await client.getChildren('/'));
    expect(listed.toSorted()).toEqual([...names, 'zookeeper']);
  });

  it('include lists of ephemerals', async () => {
    server = await TestServer.start();
    const client = await server.client();
    const paths = Array.from({ length: COUNT }, (_, i) => `/${nameOf(i)}`);
    await Promise.all(paths.map((path) => client.create(path, '', EPHEMERAL)));
    const reply = await client.send(OpCode.getEphemerals, (writer) =>
      writeGetEphemeralsRequest(writer, { prefixPath: '/' }),
    );
    expect(namesIn(reply).toSorted()).toEqual(paths.toSorted());
  });
});
