import { type AddressInfo, createServer } from 'node:net';
import { UserError } from '../../common/user-error.ts';
import { DEV_HOST, type DevNode } from './dev-layout.ts';

const PORT_MAX = 65_535;
const PROPOSALS_MAX = 50;

/**
 * Checks all ports before anything starts.
 *
 * @throws UserError that lists those in use
 */
export async function checkPorts(nodes: readonly DevNode[]): Promise<void> {
  const taken: string[] = [];
  for (const node of nodes) {
    if (!(await isFree(node.clientPort)))
      taken.push(`${node.clientPort} (clients of node ${node.id})`);
    if (!(await isFree(node.peerPort))) taken.push(`${node.peerPort} (peers of node ${node.id})`);
  }
  if (taken.length === 0) return;
  const ports = taken.length === 1 ? 'port' : 'ports';
  const isAre = taken.length === 1 ? 'is' : 'are';
  const proposal = await freeBase(nodes);
  throw new UserError(
    `${ports} ${taken.join(', ')} ${isAre} already in use: choose others with --port` +
      (proposal === undefined ? '' : `, for instance --port ${proposal}`),
  );
}

/** Replaces admin and health ports that are in use with free ones. */
export async function withFreeHttpPorts(nodes: readonly DevNode[]): Promise<readonly DevNode[]> {
  return await Promise.all(
    nodes.map(async (node) => ({
      ...node,
      adminPort: (await isFree(node.adminPort)) ? node.adminPort : 0,
      healthPort: (await tryPort(node.healthPort)) ?? (await tryPort(0)) ?? 0,
    })),
  );
}

/** Finds a first port for which the whole range is free. */
async function freeBase(nodes: readonly DevNode[]): Promise<number | undefined> {
  const first = nodes[0]?.clientPort ?? 0;
  for (let proposal = 1; proposal <= PROPOSALS_MAX; proposal++) {
    const base = first + proposal * 100;
    const ports = Array.from({ length: nodes.length * 2 }, (_, offset) => base + offset);
    if (base + ports.length > PORT_MAX) return undefined;
    const free = await Promise.all(ports.map(isFree));
    if (free.every(Boolean)) return base;
  }
  return undefined;
}

export const isFree = async (port: number): Promise<boolean> => (await tryPort(port)) !== undefined;

/** Resolves with the port that was opened; undefined if it is in use. */
function tryPort(port: number): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE' || error.code === 'EACCES') resolve(undefined);
      else reject(error);
    });
    server.listen({ port, host: DEV_HOST, exclusive: true }, () => {
      const opened = (server.address() as AddressInfo).port;
      server.close(() => resolve(opened));
    });
  });
}
