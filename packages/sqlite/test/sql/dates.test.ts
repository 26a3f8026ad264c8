import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { SqlCache } from '../../src/sql/cache.ts';
import { openConnection } from '../../src/sql/connection.ts';
import { shortcutOf } from '../../src/sql/dates/shortcuts.ts';
import type { SqlValue } from '../../src/types.ts';

const RUNS = 1000 * Number(process.env['BELLWETHER_SQL_SEEDS'] ?? 5);
const DAY_MS = 86_400_000;
const ALL_FIELDS = '%Y %m %d %H %M %S %f %j %w %u %U %W %F %T %R';

const connection = openConnection(':memory:');
const statements = new SqlCache((sql) => connection.prepare(sql).native);
const shortcuts = new SqlCache(shortcutOf);
afterAll(() => connection.close());

const ours = (name: string, args: readonly SqlValue[]) => shortcuts.get(name)(args, NaN);
const sqlites = (name: string, args: readonly SqlValue[]) =>
  statements.get(`SELECT ${name}(${args.map(() => '?').join()})`).get(...args)![0];

function agrees(name: string, args: readonly SqlValue[]): boolean {
  const result = ours(name, args);
  return result === undefined || Object.is(result, sqlites(name, args));
}

const between = (min: number, max: number) => fc.noBias(fc.integer({ min, max }));
const digits = (width: number, min: number, max: number) =>
  between(min, max).map((it) => String(it).padStart(width, '0'));
const joined = (...parts: (string | fc.Arbitrary<string>)[]) =>
  fc
    .tuple(...parts.map((it) => (typeof it === 'string' ? fc.constant(it) : it)))
    .map((it) => it.join(''));
const optional = (text: fc.Arbitrary<string>) => fc.option(text, { nil: '', freq: 3 });

const year = fc.oneof(
  digits(4, 0, 9999),
  digits(4, 1968, 1972),
  fc.constantFrom('0999', '1000', '1900', '2000', '9999'),
);
const fraction = joined(
  '.',
  fc.string({ unit: fc.constantFrom('0', '1', '4', '5', '9'), maxLength: 10 }),
);
const zone = fc.oneof(
  fc.constant('Z'),
  joined(fc.constantFrom('+', '-'), digits(2, 0, 15), ':', digits(2, 0, 60)),
);
const seconds = joined(':', digits(2, 0, 60), optional(fraction));
const clock = joined(
  fc.constantFrom(' ', 'T'),
  digits(2, 0, 24),
  ':',
  digits(2, 0, 60),
  optional(seconds),
  optional(zone),
);
const text = joined(
  year,
  '-',
  digits(2, 0, 13),
  '-',
  fc.oneof(digits(2, 0, 32), digits(2, 28, 31)),
  optional(clock),
);
const mistyped = (original: fc.Arbitrary<string>) =>
  fc
    .tuple(
      original,
      between(0, 30),
      fc.constantFrom(0, 1, 99),
      optional(fc.constantFrom(...'09/:-+. TZS%\0\né'.split(''))),
    )
    .map(([it, at, lost, added]) => it.slice(0, at) + added + it.slice(at + lost));
const numbers = (min: number, max: number) => {
  const whole = between(min, max);
  return fc.oneof(
    whole.map(BigInt),
    fc.tuple(whole, between(0, 99_999)).map(([a, b]) => a + b / 99_991),
    fc.double({ noNaN: true }),
  );
};
const time = fc.oneof(
  { arbitrary: text, weight: 5 },
  { arbitrary: mistyped(text), weight: 3 },
  numbers(2e6, 6e6),
  fc.constant(null),
);
const shift = joined(
  fc.constantFrom('', '+', '-'),
  fc.oneof(digits(1, 0, 40), digits(1, 0, 9000), digits(1, 0, 2e9)),
  fc.constantFrom(' second', ' minute', ' hour', ' day', ' month', ' YEAR'),
  fc.constantFrom('', 's'),
);
const modifier = fc.oneof(
  shift,
  mistyped(shift),
  joined('start of ', fc.constantFrom('day', 'month', 'year')),
  joined('weekday ', digits(1, 0, 7)),
  fc.constantFrom('subsec', 'subsecond', 'floor', 'auto', 'unixepoch', null),
);
const args = fc
  .tuple(
    fc.oneof(
      { arbitrary: fc.tuple(time), weight: 3 },
      fc.tuple(numbers(-4e10, 3e11), fc.constant('unixepoch')),
    ),
    fc.array(modifier, { maxLength: 3 }),
  )
  .map((it): SqlValue[] => it.flat());

describe('the shortcuts of date functions', () => {
  it("return SQLite's result or none, whatever the arguments", async () => {
    const property = fc.property(
      args,
      mistyped(fc.constant(ALL_FIELDS)),
      (values, format) =>
        ['date', 'time', 'datetime', 'julianday', 'unixepoch'].every((name) =>
          agrees(name, values),
        ) && [ALL_FIELDS, '%s', format].every((it) => agrees('strftime', [it, ...values])),
    );
    await fc.assert(property, { numRuns: RUNS });
  });

  it("return SQLite's difference of two times, or none", async () => {
    await fc.assert(
      fc.property(time, time, (to, from) => agrees('timediff', [to, from])),
      { numRuns: RUNS },
    );
  });

  it("have SQLite's calendar", () => {
    const stepMs = Math.ceil(1e6 / RUNS) * DAY_MS + 1;
    for (let timeMs = Date.UTC(1000, 0); timeMs < Date.UTC(10_000, 0); timeMs += stepMs) {
      const values = [ALL_FIELDS, new Date(timeMs).toISOString()];
      if (ours('strftime', values) !== sqlites('strftime', values)) expect.fail(values[1]);
    }
  });

  it.each<[string, ...SqlValue[]]>([
    ['date', '2024-02-29'],
    ['date', null, '+1 day'],
    ['date', '2024-01-31 10:00', 'Start of Month', '+1 month', '-1 day', 'weekday 1'],
    ['datetime', 1_700_000_000n, 'unixepoch'],
    ['datetime', 1_700_000_000.123, 'unixepoch', 'subsec'],
    ['time', 2_460_000.25],
    ['unixepoch', '1969-12-31T23:59:59.123456+02:00'],
    ['julianday', '2024-02-29T10:00:00.123Z'],
    ['strftime', '%s', '2024-02-29 10:00:00'],
    ['timediff', '2023-03-01', '2024-01-31 10:00:00'],
  ])('cover %s of %s', (name, ...values) => {
    expect(ours(name, values)).toBe(sqlites(name, values));
  });

  it('leave the calls that a write may have to refuse', () => {
    for (const values of [[], ['now'], ['subsec'], [null, 'localtime'], ['2024-02-29', 'UTC']]) {
      expect(ours('date', values)).toBeUndefined();
    }
  });
});
