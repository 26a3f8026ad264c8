import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';

export const LOOPBACK = '127.0.0.1';

/** Resolves with the port that the system chose. */
export async function listenOnFreePort(server: Server): Promise<number> {
  server.listen({ host: LOOPBACK, port: 0, exclusive: true });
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
    return await Promise.all(servers.map(listenOnFreePort));
  } finally {
    await Promise.all(servers.map(closeServer));
  }
}
