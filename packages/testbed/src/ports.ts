import { createServer } from 'node:net';

/**
 * The ranges lie below Linux's ephemeral ports (32768 and up), so that an outgoing connection
 * cannot occupy a server's port while it restarts.
 */
interface PortRange {
  readonly first: number;
  readonly last: number;
}

const SHARES = 4;

/** Gives each vitest worker its own range, so that a port stays free until its server starts. */
function ownShareOf({ first, last }: PortRange): PortRange {
  const size = Math.floor((last - first) / SHARES);
  const share = Number(process.env['VITEST_POOL_ID'] ?? 0) % SHARES;
  return { first: first + share * size, last: first + (share + 1) * size };
}

const SINGLE_PORTS = ownShareOf({ first: 20_000, last: 32_000 });
/** A separate range, because most ports of a block are not bound immediately. */
const BLOCK_PORTS = ownShareOf({ first: 12_000, last: 19_999 });

/** Returns true if a loopback port is free. */
async function isFreePort(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}

function randomPort({ first, last }: PortRange): number {
  return first + Math.floor(Math.random() * (last - first));
}

/** Ports are tried in turn, so that this process does not return one twice. */
let nextSingle = randomPort(SINGLE_PORTS);

/** Finds `count` different free loopback ports. */
export async function findFreePorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = nextSingle;
    nextSingle = port + 1 < SINGLE_PORTS.last ? port + 1 : SINGLE_PORTS.first;
    if (await isFreePort(port)) ports.add(port);
  }
  return [...ports];
}

/** Likewise: concurrent tests with overlapping blocks would join each other's clusters. */
let nextBlock = randomPort(BLOCK_PORTS);

/** Finds `count` consecutive free ports, and returns the first. */
export async function findFreePortBlock(count: number): Promise<number> {
  for (;;) {
    const first = nextBlock + count <= BLOCK_PORTS.last ? nextBlock : BLOCK_PORTS.first;
    nextBlock = first + count;
    const ports = Array.from({ length: count }, (_, i) => first + i);
    const free = await Promise.all(ports.map(isFreePort));
    if (free.every(Boolean)) return first;
  }
}

/** Finds the lowest `count` free loopback ports from `first` on. */
export async function findFreePortsFrom(first: number, count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let port = first; ports.length < count; port += 1) {
    if (port > 65_535) throw new Error(`no ${count} free ports from ${first} on`);
    if (await isFreePort(port)) ports.push(port);
  }
  return ports;
}
