import { ErrorCode, OpCode, writeMultiReadRequest } from '@bellwether/protocol';
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { SPARE_CONNECTIONS } from '../../src/node/resources/sessionless-sockets.ts';
import { resourceProblems } from '../../src/remote/cluster-check/resource-problems.ts';
import { worded } from '../../src/remote/cluster-check/wording/worded.ts';
import { SERVER_LIMITS } from '../../src/zookeeper/limits.ts';
import { dataOf, exchange } from './support/test-client.ts';
import { TestServer } from './support/test-server.ts';

const EPHEMERAL = 1;

describe("the server's limits", () => {
  let server: TestServer | undefined;
  afterEach(() => server?.stop());

  it('rejects an oversized request in order, and keeps the connection', async () => {
    server = await TestServer.start({ limits: { frameBytesMax: 1_000 } });
    const client = await server.client();
    await client.create('/e', '', EPHEMERAL);
    const replies = await Promise.all([
      client.create('/n', 'x'.repeat(800)),
      client.create('/m', 'x'.repeat(3_000_000)),
      client.setData('/n', 'x'.repeat(1_000)),
      client.create('/l'),
    ]);
    const { ok, marshallingError } = ErrorCode;
    expect(replies.map(({ error }) => error)).toEqual([ok, marshallingError, marshallingError, ok]);
    expect((await client.exists('/m')).error).toBe(ErrorCode.noNode);
    expect(server.server.coordinator.ephemeralsOf(client.sessionId)).toEqual(['/e']);
    expect(server.lines.join('')).toMatch(
      /WARN {2}server: request too long client=\S+ sessionId=2 length=30000\d\d lengthMax=1000 /,
    );
  });

  it('closes on an impossible length, and logs it', async () => {
    server = await TestServer.start();
    const client = await server.client();
    client.socket.write('GET / HTTP/1.1\r\n');
    await client.closed;
    expect(server.lines.join('')).toMatch(/WARN {2}server: bad frame length client=.* length=\d+/);
  });

  it('accepts a frame of the maximum length, in any number of chunks', async () => {
    server = await TestServer.start();
    const client = await server.client();
    const data = 'x'.repeat(1_000_000);
    await client.create('/n', data);
    expect(dataOf(await client.getData('/n')).data).toBe(data);
  });

  it('refuses a long frame without a session, and accepts other frames right after the handshake', async () => {
    server = await TestServer.start();
    const length = Buffer.alloc(4);
    length.writeInt32BE(SERVER_LIMITS.greetingFrameBytesMax + 1);
    expect(await exchange(server.port, length)).toBe('');
    expect(server.lines.join('')).toContain('bad frame length');
    const client = await server.client();
    expect((await client.create('/n', 'x'.repeat(10_000))).error).toBe(ErrorCode.ok);
  });

  it('closes on a negative length', async () => {
    server = await TestServer.start();
    expect(await exchange(server.port, Buffer.from([255, 255, 255, 0]))).toBe('');
  });

  it('enforces the per-address connection limit until a connection closes', async () => {
    server = await TestServer.start({ limits: { connectionsPerAddressMax: 2 } });
    const first = await server.client();
    await server.client();
    await expect(server.client()).rejects.toThrow('closed');
    expect(server.server.stats.connectionsRejected).toBe(1);
    expect(server.lines.join('')).toContain('Too many connections from /127.0.0.1 - max is 2');
    await first.closeSession();
    while (server.server.load().connections > 1) await new Promise(setImmediate);
    const again = await server.client();
    expect((await again.exists('/')).error).toBe(ErrorCode.ok);
  });

  it('enforces the total connection limit', async () => {
    server = await TestServer.start({ limits: { connectionsMax: 1 } });
    await server.client();
    await expect(server.client()).rejects.toThrow('closed');
  });

  it.each(['connectionsPerAddressMax', 'connectionsMax'])(
    'answers four-letter words at %s, and reports it until a connection closes',
    async (setting) => {
      server = await TestServer.start({ limits: { [setting]: 1 } });
      const problems = () => resourceProblems(server!.replica.view()).map((it) => worded(it));
      const client = await server.client();
      expect(problems()).toEqual([]);
      expect(await exchange(server.port, Buffer.from('srvr'))).toContain('Mode:');
      expect(problems()).toMatchObject([{ advice: expect.stringContaining(`limits.${setting}`) }]);
      await client.closeSession();
      await expect.poll(problems).toEqual([]);
    },
  );

  it.each([{ limits: { connectionsMax: 1 } }, { budgets: { connections: 1 } }])(
    'makes room by closing silent connections, not one that has begun to send: %j',
    async (options) => {
      server = await TestServer.start(options);
      const client = await server.client();
      const dial = () => connect(server!.port, '127.0.0.1').on('error', () => undefined);
      const asking = dial();
      await new Promise((resolve) => asking.write('sr', resolve));
      // The server accepts the connection in one turn, and reads it in the next.
      await client.ping().then(() => client.ping());
      const silent = Array.from({ length: SPARE_CONNECTIONS }, dial);
      await Promise.race(silent.map((socket) => once(socket, 'close')));
      asking.write('vr');
      expect(String(await once(asking, 'data'))).toContain('Mode:');
      for (const socket of [asking, ...silent]) socket.destroy();
    },
  );

  it('pauses a client that does not read its replies, and resumes when it does', async () => {
    server = await TestServer.start();
    const client = await server.client();
    const data = 'x'.repeat(500_000);
    await client.create('/big', data);
    client.socket.pause();
    const reads = Array.from({ length: 80 }, () => client.getData('/big'));
    const other = await server.client();
    for (let i = 0; i < 20; i++) await other.ping();
    // Far less than the 40 MB requested: only the kernel's buffers and the limit.
    expect(server.server.stats.packetsSent).toBeLessThan(70);
    client.socket.resume();
    for (const reply of await Promise.all(reads)) expect(reply.body.length).toBe(500_072);
  });

  it('disconnects a client whose replies cannot wait, before they fill the memory', async () => {
    server = await TestServer.start();
    const slow = await server.client();
    const writer = await server.client();
    const [big, small] = ['/big', '/small'];
    await writer.create(big, 'x'.repeat(800_000));
    await writer.create(small);
    slow.socket.pause();
    // Reads queued after a write are answered before the next write applies, however slow the
    // client.
    server.consensus.hold();
    for (let i = 0; i < 60; i++) {
      void slow.setData(small, '');
      void slow.getData(big);
    }
    while (server.consensus.proposed.length < 60) await new Promise(setImmediate);
    server.consensus.release();
    expect((await writer.sync('/')).error).toBe(ErrorCode.ok);
    expect(server.server.stats.connectionsDropped).toBe(1);
    expect(server.lines.join('')).toContain('client does not read its replies');
    slow.socket.resume();
    await slow.closed;
  });

  it('stops reading while too much is proposed and not applied', async () => {
    server = await TestServer.start();
    const writer = await server.client();
    const reader = await server.client();
    server.consensus.hold();
    const data = 'x'.repeat(900_000);
    const count = Math.ceil(SERVER_LIMITS.pendingProposalBytesMax / data.length) + 5;
    const writes = Array.from({ length: count }, (_, i) => writer.create(`/n${i}`, data));
    while (server.consensus.pendingBytes <= SERVER_LIMITS.pendingProposalBytesMax) {
      await new Promise(setImmediate);
    }
    const read = reader.exists('/');
    // Four-letter words are still answered. By then the read would have been too.
    expect(await Promise.race([read, exchange(server.port, 'ruok')])).toBe('imok');
    expect(server.consensus.pendingBytes).toBeLessThan(18 * 1024 * 1024);
    server.consensus.release();
    expect((await read).error).toBe(ErrorCode.ok);
    for (const reply of await Promise.all(writes)) expect(reply.error).toBe(ErrorCode.ok);
  });

  it('refuses identities that would not fit in a request', async () => {
    server = await TestServer.start();
    const client = await server.client();
    expect((await client.auth('digest', `${'u'.repeat(20_000)}:p`)).error).toBe(ErrorCode.ok);
    const more = await client.auth('digest', `${'v'.repeat(900_000)}:p`);
    expect(more.error).toBe(ErrorCode.authFailed);
    await client.closed;
    expect(server.fatal).toEqual([]);
  });

  it('closes a silent connection', async () => {
    server = await TestServer.start();
    const silent = connect({ port: server.port, host: '127.0.0.1' });
    const closed = new Promise((resolve) => silent.on('close', resolve));
    await server.client();
    server.pass(SERVER_LIMITS.transientMsMax + 200);
    await closed;
  });
});

describe('a reply longer than the request limit', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('is sent in order with the other replies of the same turn', async () => {
    server = await TestServer.start({ limits: { frameBytesMax: 1_000 } });
    const client = await server.client();
    await client.create('/n', 'x'.repeat(940));
    await client.create('/dir');
    const names = [1, 2, 3].map((i) => String(i).padStart(400, '0'));
    for (const name of names) await client.create(`/dir/${name}`);
    const replies = await Promise.all([
      client.exists('/n'),
      client.getChildren('/dir'),
      client.getData('/n'),
    ]);
    expect(replies.map(({ error }) => error)).toEqual([0, 0, 0]);
    expect(replies.map(({ body }) => body.length)).toEqual([68, 4 + 3 * 404, 4 + 940 + 68]);
  });

  it('is abandoned early when one request would produce gigabytes', async () => {
    server = await TestServer.start();
    const client = await server.client();
    await client.create('/n', 'x'.repeat(1_000_000));
    const operations = Array.from({ length: 20_000 }, () => ({
      opCode: OpCode.getData as typeof OpCode.getData,
      path: '/n',
    }));
    const reply = await client.send(OpCode.multiRead, (writer) =>
      writeMultiReadRequest(writer, operations),
    );
    expect(reply.error).toBe(ErrorCode.marshallingError);
    expect(reply.body).toHaveLength(0);
    expect(server.server.stats.repliesTooLong).toBe(1);
    expect((await client.exists('/n')).body).toHaveLength(68);
  });
});

describe('outstanding requests', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('pause the clients that have any when the global limit is reached', async () => {
    server = await TestServer.start({ limits: { outstandingMax: 1_100 } });
    const [one, other, idle] = [
      await server.client(),
      await server.client(),
      await server.client(),
    ];
    await one.create('/n');
    server.consensus.hold();
    const writes = Array.from({ length: 900 }, () => one.setData('/n', ''));
    while (server.server.load().outstandingRequests < 900) {
      await new Promise(setImmediate);
    }
    const more = Array.from({ length: 900 }, () => other.setData('/n', ''));
    while (server.server.stats.throttled === 0) await new Promise(setImmediate);
    // A client without a waiting request is still served.
    expect((await idle.exists('/n')).error).toBe(ErrorCode.ok);
    expect(server.server.load().outstandingRequests).toBe(1_101);
    server.consensus.release();
    for (const reply of await Promise.all([...writes, ...more])) {
      expect(reply.error).toBe(ErrorCode.ok);
    }
    expect(server.server.load().outstandingRequests).toBe(0);
  });

  it('of a disconnected client do not block the others', async () => {
    server = await TestServer.start({ limits: { outstandingMax: 1_100 } });
    const [one, other] = [await server.client(), await server.client()];
    await one.create('/n');
    server.consensus.hold();
    for (let i = 0; i < 900; i++) void one.setData('/n', '');
    const writes = Array.from({ length: 300 }, () => other.setData('/n', ''));
    while (server.server.stats.throttled === 0) await new Promise(setImmediate);
    await one.drop();
    while (server.server.load().connections > 1) await new Promise(setImmediate);
    server.pass(100);
    while (server.server.load().outstandingRequests < 300) {
      await new Promise(setImmediate);
    }
    server.consensus.release();
    for (const reply of await Promise.all(writes)) expect(reply.error).toBe(ErrorCode.ok);
  });
});

describe('a session whose frames are not being read', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('does not expire for pings that the server itself does not read', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: 4_000 });
    const silent = await server.client({ timeoutMs: 4_000 });
    await client.create('/n');
    server.consensus.hold();
    const writes = Array.from({ length: 1_200 }, () => client.setData('/n', ''));
    while (server.server.stats.throttled === 0) await new Promise(setImmediate);
    const ping = client.ping();
    server.pass(10_000);
    server.consensus.release();
    for (const reply of await Promise.all(writes)) expect(reply.error).toBe(ErrorCode.ok);
    expect((await ping).error).toBe(ErrorCode.ok);
    expect(server.server.coordinator.sessions.has(client.sessionId)).toBe(true);
    // Time did pass: another silent session, which was not paused, has expired.
    await silent.closed;
  });

  it('expires when its client reads no replies at all', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: 4_000 });
    await client.create('/big', 'x'.repeat(1_000_000));
    client.socket.pause();
    for (let i = 0; i < 40; i++) void client.getData('/big');
    while (!isCongested(server)) await new Promise(setImmediate);
    server.pass(10_000);
    while (server.server.coordinator.sessions.size > 0) await new Promise(setImmediate);
    client.socket.resume();
    await client.closed;
    expect(server.server.stats.sessionsExpired).toBe(1);
  });

  function isCongested(of: TestServer): boolean {
    return of.server.inspection.connections().some((connection) => connection.isCongested);
  }
});

describe('watches', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('are limited per session, with a dedicated error', async () => {
    server = await TestServer.start({ limits: { watchesPerSessionMax: 3 } });
    const client = await server.client();
    for (const path of ['/a', '/b', '/c']) await client.exists(path, true);
    expect((await client.exists('/d', true)).error).toBe(ErrorCode.quotaExceeded);
    expect((await client.exists('/d')).error).toBe(ErrorCode.noNode);
    const watches = { relativeZxid: 0, dataWatches: [], existWatches: ['/d'], childWatches: [] };
    expect((await client.setWatches(watches)).error).toBe(ErrorCode.quotaExceeded);
    await client.create('/a');
    expect((await client.exists('/d', true)).error).toBe(ErrorCode.noNode);
    const other = await server.client();
    expect((await other.exists('/d', true)).error).toBe(ErrorCode.noNode);
  });

  it('whose events are never read disconnect the client instead of growing the memory', async () => {
    server = await TestServer.start();
    const slow = await server.client();
    const writer = await server.client();
    const pathOf = (i: number): string => `/${String(i).padStart(10_000, '0')}`;
    const count = 3_000;
    // 30 MB of events: the kernel buffers some, and the server keeps 16 MB.
    for (let i = 0; i < count; i++) void slow.exists(pathOf(i), true);
    expect((await slow.exists('/')).error).toBe(ErrorCode.ok);
    slow.socket.pause();
    let unsentBytesMax = 0;
    for (let i = 0; i < count; i += 100) {
      const creates = Array.from({ length: 100 }, (_, k) => writer.create(pathOf(i + k)));
      await Promise.all(creates);
      for (const { socket } of server.server.inspection.connections()) {
        unsentBytesMax = Math.max(unsentBytesMax, socket.writableLength);
      }
    }
    expect(unsentBytesMax).toBeGreaterThan(SERVER_LIMITS.outputPauseBytes);
    expect(unsentBytesMax).toBeLessThan(SERVER_LIMITS.outputBytesMax + 1024 * 1024);
    expect(server.server.stats.connectionsDropped).toBe(1);
    expect(server.server.load().connections).toBe(1);
    // The remaining watches were removed with their client.
    expect(server.server.coordinator.watches.watchCount).toBe(0);
  });
});
