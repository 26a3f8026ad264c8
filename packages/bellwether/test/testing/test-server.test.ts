import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { Client } from '@bellwether/client';
import { Lock } from '@bellwether/client/recipes';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startTestServer, type TestServer, type TestServerOptions } from '../../src/testing.ts';

async function start(options?: TestServerOptions): Promise<TestServer> {
  const server = await startTestServer(options);
  onTestFinished(() => server.stop());
  return server;
}

async function connectTo(address: string): Promise<Client> {
  const client = await Client.connect(address);
  onTestFinished(() => client.close());
  return client;
}

function statesOf(client: Client): readonly string[] {
  const states: string[] = [];
  client.on('state', (state) => states.push(state));
  return states;
}

describe.each([1, 3] as const)('a test server with %i nodes', { timeout: 30_000 }, (nodes) => {
  it('expires one session, and leaves the others alone', async () => {
    const server = await start({ nodes });
    const [holder, other] = [await connectTo(server.connectString), await server.connect()];
    const [states, otherStates] = [statesOf(holder), statesOf(other)];
    const hold = await new Lock(holder, '/lock').acquire();
    await server.expireSession(holder);
    expect(states).toEqual(['suspended', 'lost', 'connected']);
    expect(hold.signal.aborted).toBe(true);
    expect((await other.getChildren('/lock')).children).toEqual([]);
    expect(otherStates).toEqual([]);
  });

  it('drops the connections of one client or of all, and keeps their sessions', async () => {
    const server = await start({ nodes });
    const [one, two] = [await server.connect(), await server.connect()];
    const [first, second] = [statesOf(one), statesOf(two)];
    await server.dropConnections(one);
    expect([first, second]).toEqual([['suspended', 'connected'], []]);
    await server.dropConnections();
    expect([first.length, second]).toEqual([4, ['suspended', 'connected']]);
    expect([one.sessionNumber, two.sessionNumber]).toEqual([1, 1]);
  });

  it('cuts off a client until the network is healed', async () => {
    const server = await start({ nodes });
    const [holder, other] = [await server.connect(), await server.connect()];
    await holder.create('/alive', '', { kind: 'ephemeral' });
    await server.partition(holder);
    await once(holder, 'problem');
    expect(holder.state).toBe('suspended');
    await server.heal();
    expect([holder.state, holder.sessionNumber]).toEqual(['connected', 1]);

    await server.partition(holder);
    await server.expireSession(holder);
    expect([holder.state, await other.exists('/alive')]).toEqual(['suspended', null]);
    await server.heal();
    expect([holder.state, holder.sessionNumber]).toEqual(['connected', 2]);
  });

  it('keeps data, sessions and addresses when the leader crashes and restarts', async () => {
    const server = await start({ nodes });
    const { connectString } = server;
    const client = await server.connect();
    await client.create('/alive', 'yes', { kind: 'ephemeral' });
    const killed = await server.killLeader();
    expect(server.nodes.map(({ id }) => id)).not.toContain(killed);
    expect(client.state).toBe(nodes === 1 ? 'suspended' : 'connected');
    const { address } = await server.restart(killed);
    expect([client.state, server.connectString]).toEqual(['connected', connectString]);
    const { data, stat } = await (await connectTo(address)).getData('/alive');
    expect([String(data), client.owns(stat)]).toEqual(['yes', true]);
  });
});

describe('a test server', { timeout: 30_000 }, () => {
  it('commits nothing through a partitioned leader, which catches up when healed', async () => {
    const server = await start({ nodes: 3 });
    const old = await server.leader();
    const stranded = await connectTo(old.address);
    await server.partition();
    const next = await server.leader();
    expect(next.id).not.toBe(old.id);
    await (await connectTo(next.address)).create('/new');
    expect(await stranded.exists('/new')).toBeNull();
    await expect(stranded.create('/old', '', { timeoutMs: 50 })).rejects.toMatchObject({
      indeterminate: true,
    });
    await server.heal();
    expect(await stranded.exists('/new')).not.toBeNull();
  });

  it("takes other clients' session IDs in their usual forms", async () => {
    const server = await start();
    const client = await server.connect();
    const bytesOf = (id: string) => Buffer.from(id.slice(2).padStart(16, '0'), 'hex');
    const digitsOf = (id: string) => bytesOf(id).toString('hex');
    for (const convert of [String, Number, BigInt, bytesOf, digitsOf]) {
      await server.expireSession(convert(client.sessionId));
    }
    expect(client.sessionNumber).toBe(6);
  });

  it('answers four-letter words, and logs only through onLog', async () => {
    const stderr = vi.spyOn(process.stderr, 'write');
    onTestFinished(() => stderr.mockRestore());
    const lines: string[] = [];
    const server = await start({ onLog: (line) => lines.push(line) });
    const [host, port] = server.connectString.split(':');
    const socket = connect({ host, port: Number(port) });
    socket.write('srvr');
    expect(await text(socket)).toContain('Mode: standalone');
    await server.expireSession(await server.connect());
    expect(lines.join('\n')).toMatch(/node-1.*Invalid session/);
    expect(stderr).not.toHaveBeenCalled();
  });

  it('closes its clients and its ports when it is disposed', async () => {
    const server = await start();
    const client = await server.connect();
    await server[Symbol.asyncDispose]();
    expect(client.state).toBe('closed');
    const port = Number(server.connectString.split(':')[1]);
    await expect(once(connect({ host: '127.0.0.1', port }), 'connect')).rejects.toThrow('REFUSED');
    await expect(server.connect()).rejects.toThrow('have been stopped');
    await expect(server.killLeader()).rejects.toThrow('have been stopped');
  });

  it('explains invalid options', async () => {
    await expect(start({ node: 3 } as never)).rejects.toThrow(/unknown option "node".*"nodes"/);
    await expect(start({ nodes: 2 as never })).rejects.toThrow('must be 1, 3 or 5');
    await expect(start({ onLog: true as never })).rejects.toThrow('onLog must be a function');
  });

  it('explains invalid calls, and stays usable', async () => {
    const [server, another] = [await start(), await start()];
    const [client, foreign] = [await server.connect(), await another.connect()];
    await expect(server.partition()).rejects.toThrow('needs the option `nodes: 3`');
    await expect(server.kill(2)).rejects.toThrow('one of the IDs 1, but got 2');
    await expect(server.expireSession(999)).rejects.toThrow('no session 0x3e7');
    await expect(server.expireSession(undefined as never)).rejects.toThrow('a client or a session');
    await expect(server.expireSession(foreign)).rejects.toThrow('another server');
    await server.kill(1);
    expect(() => server.node(1)).toThrow('node 1 is not running');
    await expect(server.killLeader()).rejects.toThrow('no leader (node 1 is down)');
    await server.restart(1);
    await client.close();
    await expect(server.dropConnections(client)).rejects.toThrow('the client is closed');
  });
});
