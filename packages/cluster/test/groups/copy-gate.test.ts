import { expect, it } from 'vitest';
import { counter, site } from './hosts.ts';

const POLL = { timeout: 20_000, interval: 20 };

it('answers no write that one voter has committed, until there are two again', async () => {
  const { start } = await site(2, {});
  const [one, two] = await Promise.all([start(1), start(2)]);
  const applied = new Set<number>();
  const machine = counter();
  machine.apply = (_, { index }) => (applied.add(index), index);
  const [group] = await Promise.all([one.group('a', machine), two.group('a', counter())]);
  await group.readBarrier();
  group.copies.require({ votersMin: () => 2, holdsProposals: true, onLongWait: () => undefined });
  const load = { isOver: false, lastAnswered: 0 };
  const writers = Array.from({ length: 8 }, async () => {
    while (!load.isOver) load.lastAnswered = Math.max(await group.propose(1), load.lastAnswered);
  });
  await expect.poll(() => load.lastAnswered, POLL).toBeGreaterThan(20);

  await one.moveGroup('a', { nodes: [1] });
  await group.readBarrier();
  load.isOver = true;
  // The latest entry that is no command has removed the second voter.
  let aloneFrom = group.appliedIndex;
  while (applied.has(aloneFrom)) aloneFrom--;
  expect(group.status.raft.membership.voters).toEqual([1]);
  expect(load.lastAnswered).toBeLessThan(aloneFrom);

  const moved = one.moveGroup('a', { nodes: [1, 2] });
  await expect.poll(() => two.groups[0]?.nodes, POLL).toContain(2);
  await two.group('a', counter());
  await Promise.all([moved, ...writers]);
  expect(await group.propose(1)).toBeGreaterThan(aloneFrom);
}, 60_000);
