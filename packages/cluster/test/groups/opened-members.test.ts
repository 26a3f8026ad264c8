import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { awaitsSuccessor, openedMembers } from '../../src/consensus/groups/opened-members.ts';
import { memberOf } from '../../src/shared/membership/initial-membership.ts';
import { LEAVING_NOTE } from '../../src/shared/membership/members.ts';

/**
 * Each node is described by its role in the cluster, its state, and optionally `leaving` and
 * `votes`, which means in the group.
 */
function situation(nodes: readonly string[], votersKept: number) {
  const has = (id: number, word: string): boolean => nodes[id - 1]!.split(' ').includes(word);
  const ids = nodes.map((_, at) => at + 1);
  const cluster = ids.map((id) => {
    const role = has(id, 'voter') ? 'voter' : 'learner';
    return memberOf({
      id,
      host: 'h',
      port: id,
      role,
      note: has(id, 'leaving') ? LEAVING_NOTE : '',
    });
  });
  const voters = ids.filter((id) => has(id, 'votes'));
  const stateOf = (id: number) => (['open', 'without', 'down'] as const).find((it) => has(id, it))!;
  return [cluster, { stateOf, voters, members: voters, votersKept }] as const;
}

const votersOf = (...given: Parameters<typeof openedMembers>): number[] =>
  (openedMembers(...given) ?? []).filter(({ role }) => role === 'voter').map(({ id }) => id);

it.each([
  ['starts on one replica', 'voter without, voter without, learner open votes', 3, [3]],
  ['grows with the deploy', 'voter without, voter open, learner open votes', 3, [2, 3]],
  ['follows the cluster', 'voter open, voter open, voter down votes, learner open', 3, [1, 2, 3]],
  ['gives no vote to a dead replica', 'voter open votes, voter down, voter down', 3, [1]],
  ['keeps its last copy', 'learner open leaving votes, voter without', 1, [1]],
  [
    'keeps its copies',
    'voter open votes, voter open leaving votes, voter without votes',
    3,
    [1, 2, 3],
  ],
  [
    'keeps its voters in a rollback',
    'voter open votes, voter open leaving votes, voter without votes',
    1,
    [1, 2, 3],
  ],
  [
    'shrinks with the cluster',
    'voter open votes, learner open leaving votes, voter without',
    1,
    [1],
  ],
])('a group of an application %s', (_what, nodes, votersKept, expected) => {
  expect(votersOf(...situation(nodes.split(', '), votersKept))).toEqual(expected);
});

it('waits for a successor only if the group needs one, and one may come', () => {
  const awaits = (...nodes: string[]): boolean => awaitsSuccessor(...situation(nodes, 1));
  expect(awaits('learner open leaving votes', 'voter without')).toBe(true);
  expect(awaits('voter open leaving votes', 'voter down')).toBe(false);
  expect(awaits('voter open votes', 'voter without')).toBe(false);
});

it('gives votes only to open replicas, keeps the copies, and comes to rest', async () => {
  const words = [
    ['voter', 'learner'],
    ['open', 'without', 'down'],
    ['leaving', ''],
    ['votes', ''],
  ];
  const node = fc.tuple(...words.map((it) => fc.constantFrom(...it))).map((it) => it.join(' '));
  await fc.assert(
    fc.property(fc.array(node, { maxLength: 7 }), fc.constantFrom(1, 2, 3, 5), (nodes, kept) => {
      const [cluster, view] = situation(nodes, kept);
      const ofCluster = cluster.filter(({ role }) => role === 'voter').length;
      const voters = votersOf(cluster, view);
      const added = voters.filter((id) => !view.voters.includes(id));
      expect(added.filter((id) => view.stateOf(id) !== 'open')).toEqual([]);
      expect(voters.length).toBeGreaterThanOrEqual(Math.min(kept, view.voters.length, ofCluster));
      expect(votersOf(cluster, { ...view, voters })).toEqual(voters);
    }),
    { numRuns: 2_000 },
  );
});
