import { expect, it } from 'vitest';
import type { GroupControl } from '../../src/groups/control-messages.ts';
import { Catalogue } from '../../src/groups/service/catalogue.ts';
import { GroupReconciler } from '../../src/groups/service/group-reconciler.ts';
import { memberOf } from '../../src/membership/initial-membership.ts';
import type { NodeStatus } from '../../src/service.ts';

it('erases a removed group only after its replica has closed', () => {
  const catalogue = new Catalogue();
  const founders = [memberOf({ id: 1, host: 'db1', port: 1 })];
  for (const name of ['a', 'b', 'c']) catalogue.apply({ type: 'create', plan: { name, founders } });
  const orders: GroupControl[] = [];
  const closes: (() => void)[] = [];
  const reconciler = new GroupReconciler(
    {
      catalogue,
      channels: { order: (order) => orders.push(order), soon: () => {} },
      defaultGroup: { nodeId: 1, status: {} as NodeStatus },
      membersOf: () => founders,
      propose: () => {},
      onChange: () => {},
    },
    { has: () => true, close: (_ids, onClosed) => closes.push(onClosed) },
  );
  reconciler.begin();
  for (const name of ['a', 'b']) {
    catalogue.apply({ type: 'remove', name });
    reconciler.reconcile();
  }
  catalogue.apply({ type: 'remove', name: 'c' });

  // Group 2 is still closing, and the reconciler has not seen the removal of group 3.
  closes[0]!();
  expect(orders.at(-1)).toEqual({ type: 'keep', groups: [3, 2], newest: 3 });
  reconciler.reconcile();
  for (const onClosed of closes.slice(1)) onClosed();
  expect(orders.at(-1)).toEqual({ type: 'keep', groups: [], newest: 3 });
});
