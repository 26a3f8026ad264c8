import { describe, expect, test } from 'vitest';
import {
  groupsThatCount,
  isPlainMajority,
  type WeighedVoter,
} from '../../src/config/zoo-cfg/hierarchical-quorum.ts';

/** Voters by group: their weights. */
function votersOf(...groups: readonly (readonly number[])[]): readonly WeighedVoter[] {
  return groups.flatMap((weights, group) =>
    weights.map((weight, at) => ({ id: group * 10 + at, group, weight })),
  );
}

describe('a hierarchical quorum', () => {
  test.each([
    [votersOf([1, 1, 1]), true],
    [votersOf([7]), true],
    // Any two have more than half, none alone.
    [votersOf([3, 2, 2]), true],
    [votersOf([10, 1, 1]), false],
    [votersOf([1], [1], [1]), true],
    [votersOf([1, 1, 1], [1, 1, 1], [1, 1, 1]), false],
    [votersOf(Array.from({ length: 13 }, () => 1)), false],
  ])('%j is a plain majority: %s', (voters, expected) => {
    expect(isPlainMajority(voters)).toBe(expected);
  });

  test('tolerates the loss of a whole group that has more than half of the voters', () => {
    expect(groupsThatCount(votersOf([1, 1, 1], [1, 1, 1], [1, 1, 1]))).toEqual([]);
    expect(groupsThatCount(votersOf([1, 1, 1, 1, 1], [1], [1]))).toEqual([0]);
    expect(groupsThatCount(votersOf([10, 1, 1]))).toEqual([]);
  });
});
