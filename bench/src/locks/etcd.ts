import { Etcd3 } from 'etcd3';
import { TTL_MS, type Coordination } from './coordination.ts';

const TTL_SECONDS = TTL_MS / 1_000;

/** Uses etcd3's lock and election. Its lock does not wait: it rejects if the lock is held. */
export async function connectEtcd(hosts: readonly string[]): Promise<Coordination> {
  const client = new Etcd3({ hosts: [...hosts] });
  const lease = client.lease(TTL_SECONDS);
  await lease.grant();
  return {
    async lock(name) {
      const lock = await client.lock(name).ttl(TTL_SECONDS).acquire();
      return () => lock.release();
    },
    async elect(name) {
      const campaign = await client.election(name, TTL_SECONDS).campaign('here').wait();
      return () => campaign.resign();
    },
    async register(name) {
      await lease.put(name).value('here').exec();
      return () => client.delete().key(name).exec();
    },
    async watch(name, onChange) {
      const watcher = await client.watch().key(name).create();
      // The watcher fails when the client closes.
      watcher.on('put', onChange).on('error', () => undefined);
      return () => client.put(name).value('changed').exec();
    },
    close() {
      lease.release();
      client.close();
    },
  };
}
