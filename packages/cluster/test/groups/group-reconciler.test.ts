import { expect, it } from 'vitest';
import type { GroupControl } from '../../src/shared/groups/control-messages.ts';
import { GROUP_LIMITS } from '../../src/shared/groups/limits.ts';
import {
  Catalogue,
  livesOn,
  moveCommand,
  type CatalogueCommand,
} from '../../src/service/groups/catalogue.ts';
import { GroupReconciler } from '../../src/service/groups/group-reconciler.ts';
import { memberOf } from '../../src/shared/membership/initial-membership.ts';
import type { NodeStatus } from '../../src/shared/service.ts';

/** Node 1, with the groups a, b and c. It only records what the reconciler asks for. */
function node() {
  const catalogue = new Catalogue();
  const founders = [memberOf({ id: 1, host: 'db1', port: 1 })];
  for (const name of ['a', 'b', 'c']) catalogue.apply({ type: 'create', plan: { name, founders } });
  const orders: GroupControl[] = [];
  const closes: (() => void)[] = [];
  const proposed: CatalogueCommand[] = [];
  const reconciler = new GroupReconciler(
    {
      catalogue,
      channels: { order: (order) => orders.push(order), soon: () => {} },
      defaultGroup: { nodeId: 1, status: { raft: { leaderId: 1 } } as NodeStatus },
      membersOf: () => founders,
      propose: (command) => proposed.push(command),
      onChange: () => {},
    },
    { has: () => true, close: (_ids, onClosed) => closes.push(onClosed) },
  );
  reconciler.begin();
  return { catalogue, reconciler, orders, closes, proposed };
}

it('proposes the end of a move until the catalogue shows it', () => {
  const { catalogue, reconciler, proposed } = node();
  const waitForRetry = (): void => {
    for (let i = 0; i < GROUP_LIMITS.recordRetryStatuses; i += 1) reconciler.onStatus();
  };
  catalogue.apply({ type: 'move', name: 'a', nodes: [1], all: [1, 2] });
  reconciler.reconcile();
  reconciler.onOutcome({ type: 'placed', group: 1, version: 1 });
  waitForRetry();
  const placed = { type: 'placed', name: 'a', id: 1, version: 1 } as const;
  expect(proposed).toEqual([placed, placed]);

  catalogue.apply(placed);
  reconciler.reconcile();
  waitForRetry();
  expect(proposed).toHaveLength(2);
});

it('lets a single initial voter add members only once it would not bootstrap again', () => {
  const { catalogue, reconciler, orders } = node();
  const places = () => orders.filter((it) => it.type === 'place' && it.group === 1).length;
  const unmarked = catalogue.snapshot();
  reconciler.onOpened(catalogue.groups.get('a')!);
  expect(places()).toBe(0);

  catalogue.apply({ type: 'placed', name: 'a', id: 1, version: -1, isFounded: true });
  reconciler.reconcile();
  expect(places()).toBe(1);

  // An older release ignores that command, and so its snapshot lacks the mark.
  const sink = catalogue.restore();
  for (const chunk of unmarked) sink.write(chunk);
  sink.end();
  reconciler.reconcile();
  expect(places()).toBe(2);
});

it('erases a removed group only after its replica has closed', () => {
  const { catalogue, reconciler, orders, closes } = node();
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

it('keeps a moving group on a node that the request did not know as a member', () => {
  const { catalogue, reconciler } = node();
  const members = [2, 3].map((id) => memberOf({ id, host: `db${id}`, port: 1 }));
  for (const nodes of [[2], [3]]) {
    expect(livesOn(catalogue.apply(moveCommand('a', nodes, members))!, 1)).toBe(true);
  }
  const placed = catalogue.apply({ type: 'placed', name: 'a', id: 1, version: 2 })!;
  expect([1, 2, 3].filter((id) => livesOn(placed, id))).toEqual([3]);
  expect(reconciler.settingsOf(placed).age).toBe('founded');
  expect(livesOn(catalogue.apply(moveCommand('a', [2], members))!, 1)).toBe(false);
});
