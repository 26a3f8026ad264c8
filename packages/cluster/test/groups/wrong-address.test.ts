import { findFreePorts } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { counterOn, site } from './hosts.ts';

const PATIENTLY = { timeout: 30_000 };

it(
  'a member with a wrong port votes in no group until that is corrected',
  { timeout: 90_000 },
  async () => {
    const { start, peers } = await site(1);
    const events: string[] = [];
    const first = await start(1, { onEvent: (text) => void events.push(text) });
    const group = await counterOn(first, 'count');
    await group.propose(5);
    const second = await start(2);
    const [port] = await findFreePorts(1);
    await first.addNode({ ...peers[1]!, port: port! });
    expect(await (await counterOn(second, 'count')).propose(1)).toBe(6);

    // The report takes longer than a promotion would.
    await expect
      .poll(() => first.status.peers[0]?.addressFault, PATIENTLY)
      .toMatchObject({ address: `127.0.0.1:${port}`, listensAt: `127.0.0.1:${peers[1]!.port}` });
    const voters = () => [first, group].map(({ status }) => status.raft.membership.voters);
    expect(voters()).toEqual([[1], [1]]);
    expect(events.filter((it) => it.includes('gets no vote'))).toHaveLength(1);

    await first.addNode(peers[1]!);
    await expect.poll(voters, PATIENTLY).toEqual([
      [1, 2],
      [1, 2],
    ]);
    expect(first.status.peers[0]?.addressFault).toBeUndefined();
  },
);
