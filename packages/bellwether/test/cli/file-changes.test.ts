import { expect, it } from 'vitest';
import { type ChangeRow, FileChanges } from '../../src/cli/history/file-changes.ts';

type Step = readonly [timeMs: number, type: ChangeRow['type'], path: string];

function after(steps: readonly Step[], limit = 20): FileChanges {
  const changes = new FileChanges(limit);
  steps.forEach(([timeMs, type, path], at) =>
    changes.add({ index: at + 1, timeMs }, { type, path }),
  );
  return changes;
}

const rowsOf = ({ rows }: FileChanges): string[] =>
  rows.map(({ type, path, first, last }) => `${type} ${path} ${first.index}-${last.index}`);

it('merges the writes to a file, also between those to others', () => {
  const changes = after(['a', 'b', 'a', 'b', 'a'].map((path, at) => [at, 'changed', path]));
  expect(rowsOf(changes)).toEqual(['changed a 1-5', 'changed b 2-4']);
  expect(changes.rows.map(({ count }) => count)).toEqual([3, 2]);
});

it('begins a new row after a pause, a removal or a start', () => {
  const changes = after([
    [0, 'changed', 'a'],
    [60_000, 'changed', 'a'],
    [60_001, 'removed', 'a'],
    [60_002, 'changed', 'a'],
    [60_003, 'started', 'web-1'],
    [60_004, 'changed', 'a'],
  ]);
  expect(changes.rows).toHaveLength(6);
});

it('keeps the rows that changed last, and the start of a longer series of removals', () => {
  const removals = ['b', 'c', 'd', 'e'].map((path): Step => [60_000, 'removed', path]);
  const changes = after([[0, 'removed', 'a'], ...removals], 2);
  expect(rowsOf(changes)).toEqual(['removed d 4-4', 'removed e 5-5']);
  expect(changes).toMatchObject({ omitted: 3, removals: { first: { index: 2 }, count: 4 } });
});
