import { expect, it } from 'vitest';
import { counter, counterOn, site } from './hosts.ts';

const PATIENTLY = { timeout: 45_000 };

it('hosts keep a node that a group needs, even a dead one', { timeout: 120_000 }, async () => {
  const events: string[] = [];
  const onEvent = (text: string): void => void events.push(text);
  const { start, peers } = await site(4, {
    stateMachineFor: counter,
    removeDeadAfterMs: 2000,
    onEvent,
  });
  const [one, , , four] = await Promise.all([start(1), start(2), start(3), start(4)]);
  const ids = () => one.members?.members.map(({ id }) => id);
  await one.createGroup('pair', { nodes: [1, 4] });
  await one.createGroup('solo', { nodes: [4] });
  await (await counterOn(one, 'pair')).propose(1);
  await expect(one.addNode({ ...peers[3]!, role: 'learner' })).rejects.toThrow(
    'group solo has no voter other than node 4',
  );

  await four.stop();
  await expect
    .poll(() => events.join('\n'), PATIENTLY)
    .toMatch(/node 4 is down, but stays a voter: group pair has no quorum.*also affected: solo/);
  const refusal = { code: 'MEMBERS_REFUSED', message: /pair has no quorum.*start node 4/ };
  for (const change of [() => one.removeNode(4), () => one.moveGroup('pair', { nodes: [1] })]) {
    await expect(change()).rejects.toMatchObject({ code: refusal.code });
    await expect(change()).rejects.toThrow(refusal.message);
  }
  expect(ids()).toEqual([1, 2, 3, 4]);

  await one.removeGroup('pair');
  await one.removeGroup('solo');
  await expect.poll(ids, PATIENTLY).toEqual([1, 2, 3]);
});

it('hosts undo a replacement and a move, across a restart', { timeout: 120_000 }, async () => {
  const { start, peers } = await site(3, { stateMachineFor: counter });
  const [one, two, three] = await Promise.all([start(1), start(2), start(3)]);
  await one.createGroup('all');
  await one.createGroup('pinned', { nodes: [1, 2, 3] });
  await one.createGroup('moved', { nodes: [1, 2] });
  const moved = await counterOn(two, 'moved');
  const groups = await Promise.all(['all', 'pinned'].map((name) => counterOn(two, name)));
  for (const group of groups) await group.propose(1);
  const before = one.members?.members;
  await three.stop();

  const { members } = await one.addNode(peers[3]!, { replace: 3 });
  // A program may pass a reported member back.
  await one.addNode({ ...members[2]!, priority: 2 });
  const moving = two.moveGroup('moved', { nodes: [2, 4] });
  await expect.poll(() => moved.status.raft.membership.learners, PATIENTLY).toEqual([4]);
  await Promise.all([two.moveGroup('moved', { nodes: [1, 2] }), moving]);
  await expect
    .poll(() => moved.status.raft.membership, PATIENTLY)
    .toMatchObject({ voters: [1, 2], learners: [] });
  await one.stop();
  await start(1);
  expect((await two.removeNode(4)).members).toEqual(before);

  await start(3);
  for (const node of [two, ...groups]) {
    await expect
      .poll(() => node.status.raft.membership, PATIENTLY)
      .toMatchObject({ voters: [1, 2, 3], learners: [] });
  }
});
