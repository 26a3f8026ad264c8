import type { AddressInfo } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { contextOptions } from '@bellwether/basics';
import { PORT_MAX } from '../common/addresses.ts';
import type { Server } from '../remote/ask-word.ts';
import { ServerTls } from '../remote/server-tls.ts';
import { type KeyFiles, loadKeys } from '../tls/load-keys.ts';
import type { NodeConfig } from './node-config.ts';

/**
 * The address at which a node queries itself, and from there its peers. It uses TLS if the client
 * port is TLS-only.
 */
export function ownAddress({ address, port }: AddressInfo, config: NodeConfig): Server {
  // A node that listens on all interfaces is reached on loopback.
  const host = /^(0\.0\.0\.0|::)$/.test(address) ? 'localhost' : address;
  const files = config.client.port === undefined ? config.security?.clients?.files : undefined;
  if (files === undefined) return { host, port };
  return {
    host,
    port,
    /** The files are read on each access, so that renewed keys apply. */
    get tls() {
      return ownTls(files, host);
    },
  };
}

/** The same address from the settings alone, without a listening socket. */
export function configuredAddress(config: NodeConfig): Server {
  const { client, security } = config;
  const listen = client.port === undefined ? security?.clients?.listen : client;
  const { address = 'localhost', port = 0 } = listen ?? {};
  return ownAddress({ address, family: 'IPv4', port }, config);
}

/**
 * The client addresses of the other configured members. Their ports are assumed to differ from the
 * listed ones in the same way as this node's.
 */
export function configuredPeers({ members, nodeId }: NodeConfig, own: Server): readonly Server[] {
  const listed = members.find(({ id }) => id === nodeId)?.clientPort ?? own.port;
  return members
    .filter(({ id }) => id !== nodeId)
    .map(({ host, clientPort = listed }) => ({
      ...own,
      host,
      port: clientPort - listed + own.port,
    }))
    .filter(({ port }) => port > 0 && port <= PORT_MAX);
}

/** The same for one member; undefined if the settings cannot tell its address from this node's. */
export function configuredPeer(config: NodeConfig, peer: number): Server | undefined {
  const members = config.members.filter(({ id }) => id === peer || id === config.nodeId);
  const own = configuredAddress(config);
  const [server] = configuredPeers({ ...config, members }, own);
  const isOwn = server?.port === own.port && members.every(({ host }) => host === server.host);
  return isOwn ? undefined : server;
}

/**
 * Uses the keys of one of the node's ports. Their certificate need not list the name under which the node
 * reaches itself.
 */
export function ownTls(files: KeyFiles, host: string): ServerTls {
  return new ServerTls({
    ...contextOptions(loadKeys(files).material),
    checkServerIdentity: (name, certificate) =>
      name === host ? undefined : checkServerIdentity(name, certificate),
  });
}
