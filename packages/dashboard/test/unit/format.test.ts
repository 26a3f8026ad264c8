import { expect, it } from 'vitest';
import {
  availability,
  duration,
  figure,
  relative,
  size,
  time,
} from '../../src/dashboard/format.ts';
import { addressOf } from '../../src/dashboard/link/node-address.ts';
import type { NodeSeen } from '../../src/dashboard/link/messages.ts';
import { CHARTS, inOneUnit } from '../../src/dashboard/load/charts.ts';
import { hrefOf, parseRoute } from '../../src/dashboard/route.ts';
import { quoted } from '../../src/dashboard/operate/command-line.tsx';

it('formats numbers for display', () => {
  expect([0, 0.004, 0.4267, 4.2, 10, 42.34, 420.4, 4_200].map(figure)).toEqual([
    '0',
    '<0.01',
    '0.43',
    '4.2',
    '10',
    '42.3',
    '420',
    '4,200',
  ]);
  expect([9.1, 999.6, 1_500, 60_000, 7_500_000, 90_000_000].map(duration)).toEqual([
    '9.1 ms',
    '1 s',
    '1.5 s',
    '1 min',
    '2 h 5 min',
    '1 d 1 h',
  ]);
  expect([0, 1_023, 1_536, 5 * 2 ** 30].map(size)).toEqual(['0 B', '1,023 B', '1.5 KiB', '5 GiB']);
  expect([1, 0.99999, 0.5, 0.9995, 0].map(availability)).toEqual([
    '100 %',
    '99.999 %',
    '50 %',
    '99.95 %',
    '0 %',
  ]);
  expect([-61_000, 999, 12_345].map(relative)).toEqual(['1 min 1 s ago', 'now', 'in 12 s']);
  expect(time(0)).toMatch(/^1 Jan/);
});

it('gives all lines of a chart the same unit', () => {
  const traffic = CHARTS.find(({ measure }) => measure === 'bytesPerSecond')!;
  const lines = [512 * 1_024, 3 * 2 ** 20].map((value, node) => ({ node, values: [value] }));
  const scaled = [{ values: [0.5] }, { values: [3] }];
  expect(inOneUnit(traffic, lines)).toMatchObject({ unit: 'MiB/s', lines: scaled });
});

it('round-trips any znode path through a URL', () => {
  for (const path of ['/', '/a/b', '/<script>', '/50%/ü?#&']) {
    for (const group of ['', 'a.b']) {
      expect(parseRoute(hrefOf('znodes', path, group))).toEqual({
        tab: 'znodes',
        rest: path,
        group,
      });
    }
  }
  expect(parseRoute('#/znodes/%')).toEqual({ tab: 'znodes', rest: '', group: '' });
  expect(parseRoute('#/nowhere')).toEqual({ tab: 'cluster', rest: '', group: '' });
});

it('finds the URL at which this browser can reach a node', () => {
  const at = (host: string, here: string): string | undefined =>
    addressOf({ pages: { host, port: 8080 } } as NodeSeen, new URL(here));
  expect(at('127.0.0.1', 'http://localhost:8081/')).toBe('http://localhost:8080/');
  expect(at('127.0.0.1', 'http://10.0.0.1:8081/')).toBeUndefined();
  expect(at('10.0.0.2', 'https://10.0.0.1:8081/')).toBe('https://10.0.0.2:8080/');
  expect(at('fd00::2', 'http://[fd00::1]:8081/')).toBe('http://[fd00::2]:8080/');
});

it('quotes shell arguments', () => {
  expect(quoted('10.0.0.4:2888')).toBe('10.0.0.4:2888');
  expect(quoted("a; echo 'b'")).toBe(`'a; echo '\\''b'\\'''`);
});
