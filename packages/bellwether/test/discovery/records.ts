import { NameServer } from '@bellwether/testbed';
import { afterEach, beforeEach, vi } from 'vitest';

export const SERVICE = '_zookeeper._tcp.zk.test';
export let names: NameServer;

/** Call once per file. Each test, and the processes it starts, then uses its own name server. */
export function useNameServer(): void {
  beforeEach(async () => {
    names = await NameServer.start();
    vi.stubEnv('BELLWETHER_DNS', names.place);
  });
  afterEach(() => {
    names.close();
    vi.unstubAllEnvs();
  });
}

/** Records of all three kinds for nodes at these addresses. */
export function publish(addresses: Readonly<Record<string, string>>, port = 2181): void {
  names.services.set(
    SERVICE,
    Object.keys(addresses).map((host) => ({ host, port })),
  );
  names.addresses.set('zk.test', Object.values(addresses));
  for (const [host, address] of Object.entries(addresses)) {
    names.addresses.set(host, [address]);
    names.reverse.set(address, host);
  }
}
