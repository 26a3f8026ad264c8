import type { RaftNode } from '@bellwether/raft';
import { expect, it } from 'vitest';
import { CompleteRepairs } from '../src/invariants/complete-repairs.ts';

const voterAt = (index: number, amnesia?: object) =>
  ({
    state: { amnesia, log: { persistedIndex: index } },
    membership: { voters: [1, 2, 3] },
    commitIndex: index,
    lastIndex: index,
  }) as unknown as RaftNode;

it('a repair lasts while an emptied node has heard of no data, and must then be complete', () => {
  const repairs = new CompleteRepairs();
  repairs.onState(3, voterAt(166), false);
  repairs.onState(3, voterAt(0, {}), true);
  expect(() => repairs.onState(3, voterAt(0), true)).not.toThrow();
  expect(() => repairs.onState(3, voterAt(1), false)).toThrow('ends its repair at 1');
});
