import { isIPv6 } from 'node:net';
import { kindOf } from '@bellwether/basics';
import { throwBadArguments } from './arguments.ts';

const PORT_DEFAULT = 2181;
const PORT_MAX = 65_535;

/** A server's host name or address, and its client port. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
  /** The specific address, if `host` resolves to several servers. */
  readonly address?: string;
}

/**
 * `host:port,host:port/chroot`, or a list of servers. The port defaults to 2181. A host may be an
 * SRV name, such as `_zookeeper._tcp.example.com`, or resolve to the addresses of several servers.
 * IPv6 addresses need brackets, the prefix `zk://` is allowed, and the chroot may be repeated after
 * each server.
 */
export type Servers =
  string | readonly (string | (Pick<HostPort, 'host'> & Partial<Pick<HostPort, 'port'>>))[];

/** A parsed connect string. */
export interface ConnectString {
  readonly hosts: readonly HostPort[];
  /** `/` if there is no chroot. */
  readonly chroot: string;
}

/** One entry of a connect string. */
interface Written {
  readonly target: HostPort;
  readonly chroot: string | undefined;
}

/**
 * Parses a server list. IPv6 addresses go in brackets, and a `zk://` prefix is allowed. The chroot
 * follows the last server, or is repeated after each one. Throws `badArguments`.
 */
export function parseServers(servers: Servers): ConnectString {
  if (typeof servers !== 'string' && !Array.isArray(servers)) {
    throwBadArguments(
      `the server list is ${kindOf(servers)}: expected "host:2181,host:2181/chroot"`,
    );
  }
  const list: readonly unknown[] = typeof servers === 'string' ? [servers] : servers;
  const written = list.flatMap((each) =>
    typeof each === 'string' ? readList(each) : readOne(each),
  );
  if (written.length === 0) throwBadArguments(`${JSON.stringify(servers)} lists no server`);
  return { hosts: written.map(({ target }) => target), chroot: chrootOf(written) };
}

function readOne(server: unknown): Written {
  const { host, port = PORT_DEFAULT } = (server ?? {}) as Partial<HostPort>;
  if (typeof host !== 'string') {
    throwBadArguments(`a server is ${kindOf(server)}: expected "host:2181" or { host, port }`);
  }
  return { target: { host, port: checkPort(port, `${host}:${port}`) }, chroot: undefined };
}

function readList(text: string): readonly Written[] {
  const parts: string[] = [];
  for (const part of text.split(',')) {
    const before = parts.at(-1);
    // A chroot may contain commas, as long as no server follows it.
    const continuesChroot =
      before !== undefined && /[^/]\/[^/]/.test(before) && /^[^:/]+$/.test(part);
    if (continuesChroot && part.trim() !== '') parts[parts.length - 1] = `${before},${part}`;
    else parts.push(part);
  }
  return parts
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .flatMap(readServer);
}

function readServer(text: string): readonly Written[] {
  const server = withoutScheme(text);
  const slash = server.indexOf('/');
  const address = slash === -1 ? server : server.slice(0, slash);
  const chroot = slash === -1 ? undefined : server.slice(slash).replace(/(.)\/$/, '$1');
  return address === '' ? [] : [{ target: parseHost(address), chroot }];
}

/** Strips the URL scheme. The error for `user@host` omits the input, which may hold a password. */
function withoutScheme(text: string): string {
  const [, scheme = '', rest = text] = /^([a-z][a-z0-9+.-]*):\/\/(.*)$/i.exec(text) ?? [];
  if (/^[^/]*@/.test(rest)) {
    throwBadArguments(
      "user@host is not supported: use { auth: [{ scheme: 'digest', auth: 'user:password' }] }",
    );
  }
  if (/^(|zk|zookeeper|tcp)$/i.test(scheme)) return rest;
  const hint = /^(https|ssl|tls|zks)$/i.test(scheme) ? ' and set the `tls` option' : '';
  return throwBadArguments(`${JSON.stringify(text)} is not host:port: remove ${scheme}://${hint}`);
}

function parseHost(text: string): HostPort {
  const match = /^(?:\[([^\]]+)\]|([\p{L}\p{N}._-]+))(?::(\d{1,5}))?$/u.exec(text);
  const host = match?.[1] ?? match?.[2];
  const what = JSON.stringify(text);
  if (host === undefined) throwBadArguments(`${what} is not host:port${hintFor(text)}`);
  return { host, port: checkPort(Number(match?.[3] ?? PORT_DEFAULT), what) };
}

function hintFor(text: string): string {
  if (/[\s;]/.test(text)) return ': separate servers with commas';
  if (/["']/.test(text)) return ': remove the quotes';
  const isAddress = isIPv6(text) || isIPv6(text.replace(/:\d+$/, ''));
  return isAddress ? ': put IPv6 addresses in brackets, as in [::1]:2181' : '';
}

function checkPort(port: number, what: string): number {
  if (Number.isInteger(port) && port >= 1 && port <= PORT_MAX) return port;
  return throwBadArguments(`${what} is not host:port: ports are from 1 to ${PORT_MAX}`);
}

/** Returns the single chroot, which follows either the last server or every server. */
function chrootOf(written: readonly Written[]): string {
  const chroots = written.map(({ chroot }) => chroot);
  const [chroot = '/', ...others] = new Set(chroots.filter((each) => each !== undefined));
  if (others.length > 0) {
    throwBadArguments(`the servers have different chroots: ${[chroot, ...others].join(' and ')}`);
  }
  const isClear = chroots.indexOf(chroot) === chroots.length - 1 || !chroots.includes(undefined);
  if (isClear || chroot === '/') return chroot;
  return throwBadArguments(`put the chroot ${chroot} after the last server, or after each`);
}
