import { describe, expect, it } from 'vitest';
import { listenerOfGroup } from '../../src/node/groups/group-ports.ts';
import type { ClientListenConfig } from '../../src/node/node-config.ts';
import type { ServerConfig } from '../../src/zookeeper/server-config.ts';

/** For a node with client TLS at 10.0.0.1:2281. */
function doorBeside(client: ClientListenConfig): unknown {
  const clients = { listen: { address: '10.0.0.1', port: 2281 }, otherPort: 'plain' };
  const door = listenerOfGroup({ client, security: { clients } } as ServerConfig, 2191);
  return { port: door.client.port, ...door.security?.clients };
}

describe("a group's port", () => {
  it('accepts only TLS if the node has no plaintext port at that address', () => {
    const secure = { port: undefined, listen: { address: '10.0.0.1', port: 2191 } };
    expect(doorBeside({ address: '10.0.0.1', port: undefined })).toMatchObject(secure);
    expect(doorBeside({ address: '127.0.0.1', port: 2181 })).toMatchObject(secure);
  });

  it('accepts TLS and plaintext if the node does at that address', () => {
    const both = { port: 2191, listen: undefined, otherPort: 'both' };
    expect(doorBeside({ address: '10.0.0.1', port: 2181 })).toEqual(both);
  });
});
