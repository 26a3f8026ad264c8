import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { ClientRecorder } from '../src/wire/client-recorder.ts';
import { History } from '../src/wire/history.ts';
import { Relay } from '../src/wire/relay.ts';

const SILENT_MS = 200;

describe('a relay', () => {
  const servers: Server[] = [];
  const relays: Relay[] = [];
  afterEach(() => {
    servers.splice(0).forEach((server) => server.close());
    relays.splice(0).forEach((relay) => relay.close());
  });

  /** Returns a socket that is connected through a relay to a server with this handler. */
  async function connected(onClient: (socket: Socket) => void): Promise<Socket> {
    const server = createServer(onClient);
    servers.push(server);
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const relay = new Relay(new ClientRecorder(new History(() => 0), 1), SILENT_MS);
    relays.push(relay);
    const { port } = server.address() as AddressInfo;
    const [address] = await relay.listen([{ host: '127.0.0.1', port }]);
    const [host, relayPort] = address!.split(':');
    return connect(Number(relayPort), host);
  }

  it('forwards data and close in both directions', async () => {
    const socket = await connected((client) => {
      client.on('data', (bytes: Buffer) =>
        client.end(Buffer.concat([Buffer.from('heard '), bytes])),
      );
    });
    // Not a complete frame: these bytes read as the length of a long frame that never arrives.
    socket.write('abcd');
    const [answer] = (await once(socket, 'data')) as [Buffer];
    expect(answer.toString()).toBe('heard abcd');
    await once(socket, 'close');
  });

  it('disconnects from a silent server, as ZooKeeper clients do', async () => {
    const socket = await connected((client) => client.on('error', () => undefined));
    const startedMs = performance.now();
    await once(socket, 'close');
    expect(performance.now() - startedMs).toBeGreaterThanOrEqual(SILENT_MS);
  });
});
