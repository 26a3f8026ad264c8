import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from './blocks.ts';

type Constant = readonly [name: string, value: unknown];

/** The factor of each unit of the page, and the word that the constant's name must contain. */
const UNITS: Readonly<Record<string, readonly [factor: number, word: RegExp]>> = {
  '': [1, /^(?!.*(?:bytes|ticks|\bms\b))/],
  bytes: [1, /bytes/],
  KiB: [2 ** 10, /bytes/],
  MiB: [2 ** 20, /bytes/],
  GiB: [2 ** 30, /bytes/],
  ms: [1, /\bms\b/],
  s: [1_000, /\bms\b/],
  min: [60_000, /\bms\b/],
  ticks: [1, /ticks/],
  '%': [0.01, /share/],
};

/** Values such as `1,024`, `30 s`, `1 MiB - 1` and `15 x 2^48`. */
const VALUE = /^([\d,.]+)(?: x 2\^(\d+))?(?: ([a-zA-Z%]+))?(?: - (\d+))?$/;

/** The exports of every `limits.ts`. A field of an object is named `OBJECT.field`. */
async function readConstants(): Promise<readonly Constant[]> {
  const names = readdirSync(join(ROOT, 'packages'), { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => /^[a-z-]+\/src\/(.+\/)?limits\.ts$/.test(name));
  const modules = await Promise.all(
    files.map((file) => import(join(ROOT, 'packages', file)) as Promise<object>),
  );
  return modules.flatMap((module) => Object.entries(module)).flatMap(withFields);
}

function withFields([name, value]: Constant): readonly Constant[] {
  if (typeof value !== 'object' || value === null) return [[name, value]];
  return Object.entries(value).map(([field, each]): Constant => [`${name}.${field}`, each]);
}

/** Every table row of the page, without the headers. */
function readRows(): readonly { readonly name: string; readonly shown: string }[] {
  const page = readFileSync(join(ROOT, 'docs/reference/limits.md'), 'utf8');
  const lines = page.split('\n').filter((line) => /^\| (?!limit +\||-)/.test(line));
  return lines.map((line) => {
    const cells = line.split('|').map((cell) => cell.trim());
    return { name: cells.at(-2)!.replaceAll('`', ''), shown: cells[2]! };
  });
}

const wordsOf = (name: string): string =>
  name.replaceAll(/_|(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();

const constants = await readConstants();
const rows = readRows();

describe('docs/reference/limits.md', () => {
  it('lists each limit once', () => {
    expect(rows.length).toBeGreaterThan(100);
    expect(new Set(rows.map(({ name }) => name)).size).toBe(rows.length);
  });

  it.each(rows)('$name is $shown', ({ name, shown }) => {
    const values = constants.filter(([each]) => each === name).map(([, value]) => value);
    expect(values, 'exactly one limits.ts exports it').toHaveLength(1);
    expect(shown).toMatch(VALUE);
    const [, digits = '', exponent = '0', unit = '', less = '0'] = VALUE.exec(shown)!;
    expect(Object.keys(UNITS)).toContain(unit);
    const [factor, word] = UNITS[unit]!;
    expect(wordsOf(name), 'the unit fits the name').toMatch(word);
    const amount = Number(digits.replaceAll(',', '')) * 2 ** Number(exponent);
    expect(amount * factor - Number(less)).toBe(values[0]);
  });
});
