import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';

export const LOOPBACK = '127.0.0.1';

/** Resolves with the port, which the system chooses by default. */
export async function listenOnFreePort(server: Server, port = 0): Promise<number> {
  server.listen({ host: LOOPBACK, port, exclusive: true });
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

export function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

/** Distinct ports that were free a moment ago. */
export async function findFreePorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer((socket) => socket.destroy()));
  try {
    return await Promise.all(servers.map((server) => listenOnFreePort(server)));
  } finally {
    await Promise.all(servers.map(closeServer));
  }
}

/** Likewise, and the port after each of them was free too. */
export async function findFreePortPairs(count: number): Promise<readonly number[]> {
  const servers: Server[] = [];
  const reserve = (port?: number): Promise<number> => {
    servers.push(createServer((socket) => socket.destroy()));
    return listenOnFreePort(servers.at(-1)!, port);
  };
  const ports: number[] = [];
  try {
    while (ports.length < count) {
      const port = await reserve();
      if (await reserve(port + 1).catch(() => false)) ports.push(port);
    }
    return ports;
  } finally {
    await Promise.all(servers.map(closeServer));
  }
}
