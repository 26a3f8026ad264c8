import { describe, expect, it } from 'vitest';
import { planMoves } from '../../src/consensus/groups/plan-moves.ts';

/**
 * Node 1 leads groups with these weights, which are also their IDs. `loads` are for nodes 2 and 3.
 */
function moves(weights: readonly number[], loads: readonly number[], fit = [2, 3]): string[] {
  const led = weights.map((weight) => ({ group: weight, weight, successors: () => fit }));
  const own = weights.reduce((sum, weight) => sum + weight, 0);
  const peers = new Map(loads.map((load, at) => [at + 2, load]));
  return planMoves(own, peers, led).map(({ group, to }) => `${group} to ${to}`);
}

describe('leaders', () => {
  it('go to the nodes with the least load until it is even', () => {
    expect(moves([1, 1, 1, 1, 1], [1, 0])).toEqual(['1 to 3', '1 to 2', '1 to 3']);
  });

  it('stay if a move would only reverse the imbalance', () => {
    expect(moves([1, 1], [1, 1])).toEqual([]);
    expect(moves([500], [0, 0])).toEqual([]);
  });

  it('of two busy groups are separated, whatever the group counts', () => {
    expect(moves([100, 90], [10, 12])).toEqual(['100 to 2']);
  });

  it('of quiet groups do not follow the fluctuations of a busy one', () => {
    expect(moves([100, 1, 1], [90, 95])).toEqual([]);
  });

  it('go only to nodes that can take over', () => {
    expect(moves([1, 1, 1], [0, 0], [3])).toEqual(['1 to 3']);
    expect(moves([1, 1, 1], [0, 0], [])).toEqual([]);
  });
});
