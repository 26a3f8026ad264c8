import { expect, it } from 'vitest';
import { isBelow, renamedMembers } from '../../src/node/discovery/renamed-members.ts';

const memberAt = (id: number, host: string) =>
  ({ id, host, port: 2888, clientPort: 2181, role: 'voter' }) as const;
const SOURCE = [1, 2, 3].map((id) => memberAt(id, `zk-${id}.zk.prod.svc.cluster.local`));

it('recognizes the hosts of a discovery name', () => {
  const { host } = SOURCE[0]!;
  expect(isBelow(host, '_client._tcp.ZK.prod.svc.cluster.local.')).toBe(true);
  expect(isBelow(host, 'zk.prod')).toBe(true);
  expect(isBelow(host, '_client._tcp.zk.staging.svc.cluster.local')).toBe(false);
});

it('leaves no host of the source in a clone, even if DNS lists only some nodes', () => {
  const own = { id: 2, host: 'db02.staging', port: 2181 };
  const hosts = renamedMembers(SOURCE, [{ ...own, id: 1, host: 'first1.staging' }, own], own);
  expect(hosts.map(({ host }) => host)).toEqual(['first1.staging', 'db02.staging', 'db03.staging']);
});

it('keeps the hosts under another name for the same nodes', () => {
  const own = { id: 1, host: SOURCE[0]!.host, port: 2181 };
  expect(renamedMembers(SOURCE, [own], own)).toEqual(SOURCE);
});
