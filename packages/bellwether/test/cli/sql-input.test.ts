import { sourceOf, statementsOf } from '@bellwether/sqlite/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { SqlInput } from '../../src/cli/sql/sql-input.ts';

const PIECES = [...'\';"`[]x/* \n\n;'.split(''), '/*', '*/', '--', ' CREATE TRIGGER t ', '; END;'];

it('finds the statements of a script line by line, as in the whole text', async () => {
  const scripts = fc.array(fc.constantFrom(...PIECES), { maxLength: 30 }).map((it) => it.join(''));
  const property = fc.property(scripts, (script) => {
    const [input, whole] = [new SqlInput(), `${script}\n`];
    const steps = [...script.split('\n').flatMap((line) => input.add(line)), ...input.end()];
    expect(steps.map(({ text, line }) => [text, line])).toEqual(
      Array.from(statementsOf(whole), (tokens) => [
        sourceOf(whole, tokens),
        whole.slice(0, tokens[0]!.start).split('\n').length,
      ]),
    );
  });
  await fc.assert(property, { seed: 1, numRuns: 2000 });
});

it.each([
  ['rows', "('a &amp; b'),", "('c');"],
  ['lines of one string', '.a { color: red; }', "');"],
])('completes a statement with semicolons in 20,000 %s at its last line', (_, line, last) => {
  const input = new SqlInput();
  const first = `INSERT INTO pages VALUES ${line.startsWith('.') ? "('" : ''}`;
  const lines = [first, ...Array.from({ length: 20_000 }, () => line)];
  expect(lines.flatMap((it) => input.add(it))).toEqual([]);
  expect([input.add(last).length, input.isEmpty]).toEqual([1, true]);
});
