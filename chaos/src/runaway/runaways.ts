/* Clients that never stop by themselves. Each returns once the servers have stopped it. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type Client, isClientError } from '@bellwether/client';
import {
  JuteWriter,
  OpCode,
  writeConnectRequest,
  writeMultiReadRequest,
} from '@bellwether/protocol';
import { poll, type TestServer } from '@bellwether/testbed';
import { WAIT_MS } from './capped-cluster.ts';

export const ROOT = '/runaway';
export const LARGE = Buffer.alloc(500_000, 'x');
const LOOPS_PER_CLIENT = 8;

export interface Runaway {
  /** It leaves the tree at the quota. */
  readonly fillsTree: boolean;
  /** @param clients one for each server */
  run(clients: readonly Client[], server: TestServer): Promise<void>;
}

type Step = (client: Client, number: number) => Promise<unknown>;

/** Repeats a step in several loops on each client, until it is refused or has run `count` times. */
async function repeat(clients: readonly Client[], step: Step, count = Infinity): Promise<void> {
  let next = 0;
  const loop = async (client: Client): Promise<void> => {
    while (next < count) {
      try {
        await step(client, next++);
      } catch (error) {
        if (isClientError(error, 'quotaExceeded')) return;
        if (!isClientError(error, 'connectionLoss', 'noNode')) throw error;
      }
    }
  };
  await Promise.all(
    clients.flatMap((it) => Array.from({ length: LOOPS_PER_CLIENT }, () => loop(it))),
  );
}

const filling = (step: Step): Runaway => ({ fillsTree: true, run: (all) => repeat(all, step) });
const createLarge: Step = (client, number) => client.create(`${ROOT}/${number}`, LARGE);

export const RUNAWAYS: Readonly<Record<string, Runaway>> = {
  large: filling(createLarge),
  tiny: filling((client, number) => {
    const transaction = client.multi().create(`${ROOT}/${number}`, '');
    for (let i = 0; i < 500; i++) transaction.create(`${ROOT}/${number}/${i}`, '');
    return transaction.commit();
  }),
  acls: filling(async (client, number) => {
    const users = Array.from({ length: 2_000 }, (_, i) => ({
      perms: 1,
      scheme: 'digest',
      id: `${number}-${i}:x`,
    }));
    await client.create(`${ROOT}/${number}`);
    await client.setAcl(`${ROOT}/${number}`, [
      { perms: 31, scheme: 'world', id: 'anyone' },
      ...users,
    ]);
  }),
  overwrite: {
    fillsTree: true,
    async run(clients) {
      await repeat(clients, createLarge);
      const { children } = await clients[0]!.getChildren(ROOT);
      // Each pass has another length, so that no value is replaced in place.
      const overwrite: Step = (client, number) => {
        const data = LARGE.subarray(1 + Math.floor(number / children.length));
        return client.setData(`${ROOT}/${children[number % children.length]}`, data);
      };
      await repeat(clients, overwrite, 6 * children.length);
    },
  },
  watches: {
    fillsTree: false,
    run: (clients) =>
      repeat(clients, (client, number) =>
        client.exists(`${ROOT}/${String(number).padEnd(5_000, 'x')}`, { onWatch: () => undefined }),
      ),
  },
  'unread-replies': {
    fillsTree: false,
    async run([client], server) {
      await client!.setData(ROOT, LARGE);
      const reads = Array.from({ length: 30 }, () => ({ opCode: OpCode.getData, path: ROOT }));
      const request = frameOf((writer) => {
        writer.writeInt(1);
        writer.writeInt(OpCode.multiRead);
        writeMultiReadRequest(writer, reads);
      });
      await flood(server, 100, request);
    },
  },
  'unfinished-requests': {
    fillsTree: false,
    run: (_, server) =>
      flood(server, 1_000, frameOf((writer) => writer.writeRaw(Buffer.alloc(1e6))).subarray(0, -1)),
  },
};

function frameOf(write: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter();
  const start = writer.beginFrame();
  write(writer);
  writer.endFrame(start);
  return writer.copy();
}

async function openSession({ host, port }: TestServer): Promise<Socket> {
  const socket = connect(port, host).on('error', () => undefined);
  const request = { protocolVersion: 0, lastZxidSeen: 0, timeoutMs: 30_000, sessionId: 0 };
  socket.write(
    frameOf((writer) => writeConnectRequest(writer, { ...request, passwd: null, readOnly: false })),
  );
  await once(socket, 'data');
  return socket.pause();
}

/** Sends the bytes on many connections, and reads nothing until most have been closed. */
async function flood(server: TestServer, count: number, bytes: Uint8Array): Promise<void> {
  const sockets = await Promise.all(Array.from({ length: count }, () => openSession(server)));
  for (const socket of sockets) socket.write(bytes);
  await poll('the server closes most connections', WAIT_MS, async () => {
    server.assertRunning();
    const [, open] = /Connections: (\d+)/.exec((await server.fourLetterWord('srvr')) ?? '') ?? [];
    return Number(open) < count / 4 || undefined;
  });
  for (const socket of sockets) socket.destroy();
}
