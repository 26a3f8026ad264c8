/* A program's listening sockets and their clients, as the kernel's tables show them. */
import { readFileSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import { endianness } from 'node:os';
import { Descriptor } from '@bellwether/folder';
import { plainAddress } from '../../common/addresses.ts';
import { isLoopback } from '../../node/http/origin-rule.ts';

export interface Listener {
  /** Such as `0.0.0.0:3000`. */
  readonly address: string;
  readonly port: number;
  /** True if it listens on loopback only. */
  readonly isLocal: boolean;
  /** Another machine that has a connection to it, or whose connection it has closed within a minute. */
  readonly remoteClient: string | undefined;
}

/** Hosts are hexadecimal words in the machine's byte order. */
const ROW =
  /^ *\d+: (?<host>\w+):(?<port>\w+) (?<peer>\w+):\w+ (?<state>\w+) (?:\S+ +){5}(?<inode>\d+)/gm;
const [SYN_RECEIVED, LISTEN] = ['03', '0A'];

type Row = Readonly<Record<'host' | 'port' | 'peer' | 'state' | 'inode', string>>;

export const linksOf = (pid: number): readonly string[] =>
  Descriptor.of(pid).map((it) => it.target());

/** @param links what the descriptors of the program's processes refer to */
export function listenersOf(links: ReadonlySet<string>): readonly Listener[] {
  return ['tcp', 'tcp6'].map(rowsOf).flatMap((rows) =>
    rows
      .filter(({ state, inode }) => state === LISTEN && links.has(`socket:[${inode}]`))
      .map((row) => {
        const [host, port] = [hostOf(row.host), parseInt(row.port, 16)];
        const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
        const client = rows.find((it) => isRemoteClient(it, row));
        const remoteClient = client && plainAddress(hostOf(client.peer));
        return { address, port, isLocal: isLoopback(host), remoteClient };
      }),
  );
}

/** A process on this machine connects to loopback, or else from the address that it connects to. */
function isRemoteClient({ host, port, peer, state }: Row, listener: Row): boolean {
  if (port !== listener.port || state === LISTEN || state === SYN_RECEIVED) return false;
  const isListeners = host === listener.host || /^0+$/.test(listener.host);
  return isListeners && peer !== host && !isLoopback(hostOf(host));
}

function rowsOf(table: string): readonly Row[] {
  try {
    const text = readFileSync(`/proc/net/${table}`, 'latin1');
    return Array.from(text.matchAll(ROW), (it) => it.groups as Row);
  } catch {
    return [];
  }
}

function hostOf(words: string): string {
  const bytes = Buffer.from(words, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').match(/.{4}/g)!.join(':');
  return new SocketAddress({ address, family: 'ipv6' }).address;
}
