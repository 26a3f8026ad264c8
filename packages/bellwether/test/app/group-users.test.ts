import { expect, it } from 'vitest';
import { usersOf } from '../../src/app/handler/app-node.ts';

it('takes a connected replica that does not answer for a user of a group', async () => {
  const ids = [1, 2, 3, 4];
  const answers = new Map([
    [1, { name: 'idle', groups: [{ name: 'shop', isInUse: false }] }],
    [2, { name: 'selling', groups: [{ name: 'shop', isInUse: true }] }],
  ]);
  const status = {
    members: { members: ids.map((id) => ({ id })) },
    peers: ids.map((id) => ({ nodeId: id, address: `web-${id}:7401`, connected: id !== 4 })),
  };
  const node = {
    keeper: { node: { consensus: { status } } },
    views: { ask: (id: number) => Promise.resolve(answers.get(id)) },
  };
  expect(await usersOf(node as never, 'shop')).toEqual([
    'selling',
    'web-3:7401 (presumably: it does not answer)',
  ]);
});
