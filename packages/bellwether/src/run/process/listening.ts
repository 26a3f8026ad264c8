/* The ports on which a program listens. */
import { readFileSync } from 'node:fs';
import { SocketAddress, type TcpSocketConnectOpts } from 'node:net';
import { endianness } from 'node:os';
import { Descriptor } from '@bellwether/folder';
import { ProgramSocket } from './program-socket.ts';

/** A program that listens on "localhost" may have either. */
const LOOPBACK = ['127.0.0.1', '::1'];
const LISTEN_STATE = '0A';

/**
 * Connects to a port of the program.
 *
 * @param localAddress the IPv4 address from which the connection seems to come
 * @throws the error of the first address
 */
export async function connectLocally(
  port: number,
  signal: AbortSignal,
  localAddress?: string,
): Promise<ProgramSocket> {
  try {
    return await connectTo({ host: LOOPBACK[0], port, localAddress }, signal);
  } catch (error) {
    return connectTo({ host: LOOPBACK[1], port }, signal).catch(() =>
      Promise.reject(error as Error),
    );
  }
}

function connectTo(options: TcpSocketConnectOpts, signal: AbortSignal): Promise<ProgramSocket> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const socket = new ProgramSocket().setNoDelay().connect(options);
    const onAbort = (): void => void socket.destroy(new Error('no answer'));
    signal.addEventListener('abort', onAbort);
    socket.on('error', (error) => {
      signal.removeEventListener('abort', onAbort);
      reject(error);
    });
    socket.once('connect', () => {
      signal.removeEventListener('abort', onAbort);
      if (socket.localPort !== options.port) return resolve(socket);
      // With a port in the ephemeral range, TCP can connect a socket to itself.
      socket.resetAndDestroy();
      reject(Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' }));
    });
  });
}

/**
 * The TCP addresses on which some processes listen, such as `0.0.0.0:3000`.
 *
 * @param links what their descriptors refer to
 */
export function listeningAddresses(links: ReadonlySet<string>): readonly string[] {
  const rows = ['tcp', 'tcp6'].flatMap((table) =>
    orEmpty(() => readFileSync(`/proc/net/${table}`, 'latin1').split('\n')),
  );
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter((fields) => fields[3] === LISTEN_STATE && links.has(`socket:[${fields[9]}]`))
    .map((fields) => addressOf(fields[1]!));
}

export const linksOf = (pid: number): readonly string[] =>
  Descriptor.of(pid).map((it) => it.target());

/** The kernel prints an address as hexadecimal words in the machine's byte order. */
function addressOf(text: string): string {
  const [words = '', hexPort = ''] = text.split(':');
  const bytes = Buffer.from(words, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  const port = parseInt(hexPort, 16);
  if (bytes.length === 4) return `${bytes.join('.')}:${port}`;
  const address = bytes.toString('hex').match(/.{4}/g)!.join(':');
  return `[${new SocketAddress({ address, family: 'ipv6' }).address}]:${port}`;
}

function orEmpty<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch {
    return [];
  }
}
