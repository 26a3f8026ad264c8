import type { AddressInfo } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { contextOptions } from '@bellwether/basics';
import type { Server } from '../remote/ask-word.ts';
import { ServerTls } from '../remote/server-tls.ts';
import { type KeyFiles, loadKeys } from '../tls/load-keys.ts';
import type { NodeConfig } from './node-config.ts';

/**
 * Where a node asks itself how it is, and the others after it: by TLS where clients come by TLS
 * alone.
 */
export function ownAddress({ address, port }: AddressInfo, config: NodeConfig): Server {
  // A node that listens on every address is reached at its own.
  const host = /^(0\.0\.0\.0|::)$/.test(address) ? 'localhost' : address;
  const files = config.client.port === undefined ? config.security?.clients?.files : undefined;
  if (files === undefined) return { host, port };
  return {
    host,
    port,
    /** Renewed files count: they are read each time. */
    get tls() {
      return ownTls(files, host);
    },
  };
}

/** The same from the settings alone, without a listening socket. */
export function configuredAddress(config: NodeConfig): Server {
  const { client, security } = config;
  const listen = client.port === undefined ? security?.clients?.listen : client;
  const { address = 'localhost', port = 0 } = listen ?? {};
  return ownAddress({ address, family: 'IPv4', port }, config);
}

/** With the keys that clients see. They need not have the name by which a node calls itself. */
function ownTls(files: KeyFiles, host: string): ServerTls {
  return new ServerTls({
    ...contextOptions(loadKeys(files).material),
    checkServerIdentity: (name, certificate) =>
      name === host ? undefined : checkServerIdentity(name, certificate),
  });
}
