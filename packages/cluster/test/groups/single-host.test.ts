import type { ConsensusMember } from '@bellwether/cluster';
import { expect, it } from 'vitest';
import { counterOn, site } from './hosts.ts';

const PATIENTLY = { timeout: 45_000 };
const SLOW = { timeout: 120_000 };

it.each([1, 3])('host %i ran without a port, and grows as the warnings say', SLOW, async (id) => {
  const { start, peers } = await site(3);
  const alone = await start(id, { peers: [{ id, host: 'localhost', port: 0 }] });
  await alone.createGroup('count');
  await (await counterOn(alone, 'count')).propose(100);
  await expect(alone.addNode(peers[1]!)).rejects.toThrow('has no port for its peers');
  await alone.stop();

  const first = await start(id);
  await (await counterOn(first, 'count')).propose(1);
  const calls: string[] = [];
  const onEvent = (text: string): void =>
    void calls.push(...(text.match(/(?<=addNode\().*(?=\))/) ?? []));
  const others = await Promise.all(
    [1, 2, 3].filter((it) => it !== id).map((it) => start(it, { onEvent })),
  );
  const serves = (): boolean => others.some(({ status }) => status.leadership.isServing);
  await expect.poll(() => calls.length === 2 || serves(), PATIENTLY).toBe(true);
  expect(serves()).toBe(false);

  for (const call of calls) await first.addNode(JSON.parse(call) as ConsensusMember);
  expect(first.members?.members).toMatchObject(peers.slice(0, 3));
  const groups = await Promise.all(others.map((host) => counterOn(host, 'count')));
  for (const node of [...others, ...groups]) {
    await expect
      .poll(() => node.status.raft.membership, PATIENTLY)
      .toMatchObject({ voters: [1, 2, 3], votersOutgoing: [] });
  }
  await first.stop();
  expect(await groups[0]!.propose(1)).toBe(102);
});

it('a host keeps listed nodes with another cluster name from bootstrapping', SLOW, async () => {
  const { start, peers } = await site(3);
  await (await start(1, { peers: peers.slice(0, 1) })).createGroup('count');
  const options = { clusterId: 'other', onEvent: (): void => undefined };
  for (const host of await Promise.all([start(2, options), start(3, options)])) {
    await expect
      .poll(() => host.status, PATIENTLY)
      .toMatchObject({ excludedBy: 1, isMember: false });
  }
});
