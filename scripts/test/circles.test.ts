import { expect, test } from 'vitest';
import { circlesIn } from '../circles.ts';

test('each cycle is found once, without the files that only lead to or from it', () => {
  const imports = { a: ['b'], b: ['c'], c: ['d', 'e'], d: ['b'], e: ['f'], f: ['e', 'style.css'] };
  expect(circlesIn(new Map(Object.entries(imports)))).toEqual([
    ['b', 'c', 'd'],
    ['e', 'f'],
  ]);
});

test('two paths to one file are not a cycle', () => {
  expect(circlesIn(new Map(Object.entries({ a: ['b', 'c'], b: ['c'], c: [] })))).toEqual([]);
});
