import { Client } from '@bellwether/client';
import { LeaderElection, Lock } from '@bellwether/client/recipes';
import { TTL_MS, type Coordination } from './coordination.ts';

export async function connectBellwether(hosts: readonly string[]): Promise<Coordination> {
  const client = await Client.connect(hosts.join(','), { sessionTimeoutMs: TTL_MS });
  return {
    async lock(name) {
      const hold = await new Lock(client, `/${name}`).acquire();
      return () => hold.release();
    },
    async elect(name) {
      const election = new LeaderElection(client, `/${name}`);
      await election.campaign();
      return () => election.resign();
    },
    async register(name) {
      await client.create(`/${name}`, 'here', { kind: 'ephemeral' });
      return () => client.delete(`/${name}`);
    },
    async watch(name, onChange) {
      await client.create(`/${name}`, '');
      const stream = client.watch(`/${name}`);
      await stream.ready;
      const follow = async (): Promise<void> => {
        for await (const _event of stream) onChange();
      };
      // The stream fails when the client closes.
      follow().catch(() => undefined);
      return () => client.setData(`/${name}`, 'changed');
    },
    close: () => client.close(),
  };
}
