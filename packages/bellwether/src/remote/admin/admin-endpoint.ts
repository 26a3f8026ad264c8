import { isIPv6 } from 'node:net';
import { names } from '@bellwether/basics';
import { ADMIN_PATH_DEFAULT } from '../../common/addresses.ts';
import type { Server } from '../ask-word.ts';
import { isThisHost } from '../cluster-check/same-host.ts';
import type { AdminAddress } from '../reports/node-view.ts';
import type { ServerTls } from '../server-tls.ts';
import { tlsFrom } from '../tls-flags.ts';

/** An admin server, and how this machine reaches it. */
export interface AdminEndpoint extends Server {
  /** The prefix of its commands. */
  readonly path: string;
  /** The connection does not leave this machine. */
  readonly isLocal: boolean;
  /** The name by which its node was reached, if different from `host`. */
  readonly nodeName?: string | undefined;
  readonly localAddress?: string | undefined;
  /** The user wrote `http://`. */
  readonly allowsHttp?: boolean;
}

interface EndpointOptions {
  readonly server: readonly Server[];
  /** TLS settings for the admin server, if they differ from those of the client port. */
  readonly adminTls?: ServerTls;
}

/** `--admin`. */
export interface AdminUrl {
  readonly url: URL;
  readonly hasScheme: boolean;
}

const LOOPBACK_OF: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

const isLoopbackHost = (host: string): boolean => /^(localhost|::1|127\.[\d.]+)$/.test(host);

/** The admin server that a node reports; undefined if it listens on another machine's loopback. */
export async function reportedEndpoint(
  { host: bound, port, path }: AdminAddress,
  node: Server,
  { adminTls }: Pick<EndpointOptions, 'adminTls'>,
): Promise<AdminEndpoint | undefined> {
  const tls = adminTls ?? node.tls;
  const common = { port, path, nodeName: node.host, ...(tls && { tls }) };
  const loopback = LOOPBACK_OF[bound];
  if (!(await isThisHost(node.host))) {
    if (isLoopbackHost(bound)) return undefined;
    return { ...common, host: loopback === undefined ? bound : node.host, isLocal: false };
  }
  if (loopback !== undefined || isLoopbackHost(bound)) {
    return { ...common, host: loopback ?? bound, isLocal: true };
  }
  // The server recognizes a local caller by its loopback address, and by an address as Host.
  const [host = bound] = await names.find(bound).catch(() => []);
  return { ...common, host, isLocal: true, localAddress: isIPv6(host) ? '::1' : '127.0.0.1' };
}

/** The admin server that the user names by host and port. */
export function namedEndpoint(
  { host, port }: Server,
  path: string,
  { server: [node], adminTls }: EndpointOptions,
): AdminEndpoint {
  const tls = adminTls ?? node?.tls;
  const isLocal = isLoopbackHost(host);
  // A forwarded port leads to a node whose certificate does not name localhost.
  const nodeName = isLocal ? node?.host : undefined;
  return { host, port, path, isLocal, nodeName, ...(tls && { tls }) };
}

/** The admin server that the user names by URL. */
export function endpointAt({ url, hasScheme }: AdminUrl, options: EndpointOptions): AdminEndpoint {
  const isHttps = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = Number(url.port || (isHttps ? 443 : 80));
  const path = url.pathname.replace(/\/+$/, '') || ADMIN_PATH_DEFAULT;
  const endpoint = namedEndpoint({ host, port }, path, options);
  const tls: ServerTls | undefined = endpoint.tls ?? (isHttps ? tlsFrom({ tls: true }) : undefined);
  return { ...endpoint, ...(tls && { tls }), allowsHttp: hasScheme && !isHttps };
}

export function withoutTls(endpoint: AdminEndpoint): AdminEndpoint {
  const { host, port, path, isLocal, localAddress } = endpoint;
  return { host, port, path, isLocal, localAddress };
}
