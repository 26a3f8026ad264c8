import { Cluster, ClusterHost } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { temporaryDirectory } from '../support.ts';
import { Accounts } from './accounts.ts';

const EXPOSED = 'would accept anyone on the network: set `secret` or `tls`, or set `allowPlaintext';

describe('a node with `peers`', () => {
  it.each(['192.0.2.1', 'db1.test'])('opens no unprotected port on %s', async (host) => {
    const options = { id: 1, peers: [{ id: 1, host, port: 4101 }], dataDir: temporaryDirectory() };
    const refusal = { code: 'BAD_OPTIONS', message: expect.stringContaining(EXPOSED) as string };
    const cluster = Cluster.start({ ...options, stateMachine: new Accounts() });
    await expect(cluster).rejects.toMatchObject(refusal);
    await expect(ClusterHost.start(options)).rejects.toMatchObject(refusal);
  });

  it('needs no protection without a port', async () => {
    const peers = [{ id: 1, host: 'db1.test', port: 0 }];
    const options = { id: 1, peers, dataDir: temporaryDirectory(), stateMachine: new Accounts() };
    await using cluster = await Cluster.start(options);
    expect(cluster.id).toBe(1);
  });
});
