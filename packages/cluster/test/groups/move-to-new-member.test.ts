import { expect, it } from 'vitest';
import {
  GroupReconciler,
  type ReconcilerOptions,
} from '../../src/service/groups/group-reconciler.ts';
import type { Member } from '../../src/shared/membership/members.ts';

const voters = (...ids: number[]): Member[] =>
  ids.map((id) => ({ id, host: 'localhost', port: id, role: 'voter', priority: 1, note: '' }));

it.each([
  ['has just been added', [1, 2, 4], [2, 4]],
  ['has been removed', [1, 2], [2]],
])('a move to a node that %s waits for the next status', (_, members, target) => {
  const group = { id: 1, name: 'a', founders: voters(1, 2), nodes: [1, 2], left: [], version: 0 };
  const catalogue = { groups: new Map([['a', group]]), newest: 1, onChange: () => {} };
  const status = { members: { version: 0, members: voters(1, 2) }, raft: { commitIndex: 9 } };
  const targets: number[][] = [];
  const reconciler = new GroupReconciler(
    {
      ...({ catalogue, defaultGroup: { nodeId: 2, status } } as unknown as ReconcilerOptions),
      channels: {
        order(order) {
          if (order.type === 'place') targets.push(order.place.members.map(({ id }) => id));
        },
        soon: () => {},
      },
      membersOf: ({ nodes }, all) => all.filter(({ id }) => nodes!.includes(id)),
      onChange: () => {},
    },
    { has: () => true, close: () => {} },
  );
  reconciler.begin();
  reconciler.onStatus();

  catalogue.groups.set('a', { ...group, nodes: [2, 4], version: 1 });
  catalogue.onChange();
  reconciler.reconcile();
  status.members = { version: members.length - 2, members: voters(...members) };
  reconciler.onStatus();
  expect(targets).toEqual([[1, 2], target]);
});
