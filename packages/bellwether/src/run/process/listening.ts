/* Connections to the ports on which a program listens. */
import { socketWithLatePort } from '@bellwether/folder';
import { ProgramSocket } from './program-socket.ts';

/** A program that listens on "localhost" may have either. */
const LOOPBACK = { IPv4: '127.0.0.1', IPv6: '::1' } as const;
const SHORTAGES = ['EADDRNOTAVAIL', 'EADDRINUSE', 'EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM'];

type Family = keyof typeof LOOPBACK;

/** Addresses of this machine. */
export type Sources = Readonly<Record<Family, string | undefined>>;

/** True if this side has run out of ports, descriptors or memory, which says nothing of the program. */
export const isShortage = (error: unknown): boolean =>
  SHORTAGES.includes((error as NodeJS.ErrnoException).code ?? '');

/**
 * Connects to a port of the program.
 *
 * @param sources the connection comes from one of these, and never from loopback
 * @throws the error of the first address
 */
export async function connectLocally(
  port: number,
  signal: AbortSignal,
  sources?: Sources,
): Promise<ProgramSocket> {
  let first: Error | undefined;
  for (const family of ['IPv4', 'IPv6'] as const) {
    if (sources !== undefined && sources[family] === undefined) continue;
    try {
      return await connectTo(family, port, sources?.[family], signal);
    } catch (error) {
      first ??= error as Error;
    }
  }
  throw first ?? new Error('this machine has only loopback addresses');
}

/** Resolves with the cause if the program listens where none of the `sources` can reach it. */
export async function whyOutOfReach(
  port: number,
  signal: AbortSignal,
  sources: Sources,
): Promise<string | undefined> {
  if ((sources.IPv4 === undefined) === (sources.IPv6 === undefined)) return undefined;
  const [usable, other] = sources.IPv4 ? (['IPv4', 'IPv6'] as const) : (['IPv6', 'IPv4'] as const);
  const attempt = (family: Family): Promise<string | undefined> =>
    connectTo(family, port, undefined, signal).then(
      (socket) => void socket.destroySoon(),
      ({ code = 'unknown' }: NodeJS.ErrnoException) => code,
    );
  if ((await attempt(other)) !== undefined || (await attempt(usable)) !== 'ECONNREFUSED')
    return undefined;
  return (
    `listens on port ${port} only with ${other}, in which this machine has no address but ` +
    `loopback, so remote clients would pass as local: make it listen on ${LOOPBACK[usable]}`
  );
}

function connectTo(
  family: Family,
  port: number,
  localAddress: string | undefined,
  signal: AbortSignal,
): Promise<ProgramSocket> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const socket = new ProgramSocket(localAddress ? { fd: socketWithLatePort(family) } : {});
    socket.setNoDelay().connect({ host: LOOPBACK[family], port, localAddress });
    const onAbort = (): void => void socket.destroy(new Error('no answer'));
    signal.addEventListener('abort', onAbort);
    socket.on('error', (error) => {
      signal.removeEventListener('abort', onAbort);
      reject(error);
    });
    socket.once('connect', () => {
      signal.removeEventListener('abort', onAbort);
      if (socket.localPort !== port) return resolve(socket);
      // With a port in the ephemeral range, TCP can connect a socket to itself.
      socket.resetAndDestroy();
      reject(Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' }));
    });
  });
}
