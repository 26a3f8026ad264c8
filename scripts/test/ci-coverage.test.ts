import { describe, expect, it } from 'vitest';
import { findUncovered } from '../ci-coverage.ts';

const FILES = ['a/one.test.ts', 'b/two.test.ts', 'b/three.test.ts'];
const COMPLETE =
  'step 9 npm test\nnpm run proof -- long two \\\n three; npm run proof -- soak -x 1';

const problemsOf = (scripts: string, files = FILES): string[] =>
  findUncovered({
    files,
    suites: new Map([
      ['quick', FILES.slice(0, 1)],
      ['long', FILES.slice(1)],
    ]),
    proofs: { long: { tests: { suite: 'long', filters: [] } }, soak: {} },
    scripts,
  });

describe('the check of the CI scripts', () => {
  it('accepts scripts that run everything', () => {
    expect(problemsOf(COMPLETE)).toEqual([]);
  });

  it('finds a file that is in no suite', () => {
    expect(problemsOf(COMPLETE, [...FILES, 'c.test.ts'])).toEqual(['no CI script runs c.test.ts']);
  });

  it.each([
    [' three', '', 'no CI script runs b/three.test.ts'],
    [' three', '; npm run proof -- long three -t x', 'no CI script runs b/three.test.ts'],
    [' three', ' three four', 'no test matches "four"'],
    ['; npm', ' # npm', 'no CI script runs the proof soak'],
    ['npm test', 'echo "npm test"', 'no CI script runs a/one.test.ts'],
    ['-x 1', '&& npm run proof -- gone', 'there is no such proof'],
  ])('objects when %j becomes %j', (text, replacement, problem) => {
    const problems = problemsOf(COMPLETE.replace(text, replacement));
    expect(problems).toEqual([expect.stringContaining(problem)]);
  });
});
