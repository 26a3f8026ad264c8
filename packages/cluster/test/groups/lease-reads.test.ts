import type { ClusterHost } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { counter, counterOn, site } from './hosts.ts';

const LEASE = { consistency: 'lease' } as const;

describe('a group with lease reads', { timeout: 60_000 }, () => {
  it('reads the latest write on every node, also after its leader has stopped', async () => {
    const { start } = await site(3, { stateMachineFor: counter, leaseReads: true });
    const hosts = await Promise.all([start(1), start(2), start(3)]);
    const readAll = (on: readonly ClusterHost[]): Promise<number[]> =>
      Promise.all(on.map(async (host) => (await counterOn(host, 'a')).read(undefined, LEASE)));
    const first = await counterOn(hosts[0], 'a');
    for (let count = 1; count <= 20; count += 1) {
      await first.propose(1);
      expect(await readAll(hosts)).toEqual([count, count, count]);
    }

    const { leaderId } = first.leadership;
    const others = hosts.filter(({ id }) => id !== leaderId);
    // Unlike its host, a replica does not hand over, so the others wait for their promises to end.
    await hosts[leaderId - 1]!.find('a')!.stop();
    const survivor = await counterOn(others[0]!, 'a');
    await survivor.propose(1);
    expect(await readAll(others)).toEqual([21, 21]);
    await expect
      .poll(() => survivor.failovers.recent.at(-1), { timeout: 45_000 })
      .toMatchObject({ cause: 'connection closed', reason: 'shutdown', oldLeaderId: leaderId });
  });

  it('needs the option on the host', async () => {
    const group = await counterOn(await (await site(1)).start(1), 'a');
    await expect(group.read(undefined, LEASE)).rejects.toMatchObject({ code: 'NO_LEASES' });
  });
});
