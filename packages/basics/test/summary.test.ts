import { expect, it } from 'vitest';
import { Summary } from '../src/summary.ts';

it('has no quantiles when empty', () => {
  const { count, sum, min, max, p50 } = new Summary().measured;
  expect([count, sum, min, max, p50]).toEqual([0, 0, 0, 0, Number.NaN]);
});

it('has quantiles at most 25% too high, and never too low', () => {
  const summary = new Summary();
  for (let value = 0.1; value <= 1_000; value += 0.1) summary.add(value);
  const { p50, p90, p95, p99, p999 } = summary.measured;
  for (const ratio of [p50 / 500, p90 / 900, p95 / 950, p99 / 990, p999 / 999]) {
    expect(ratio).toBeGreaterThan(0.999);
    expect(ratio).toBeLessThan(1.25);
  }
});

it.each([0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 12])('reports the small integer %d exactly', (value) => {
  const summary = new Summary();
  summary.add(0);
  summary.add(value, 8);
  summary.add(1_000);
  expect(summary.measured.p50).toBe(value);
});

it('accepts values beyond the last bucket, and forgets them on reset', () => {
  const summary = new Summary();
  summary.add(1e12, 3);
  expect(summary.measured.p50).toBeLessThanOrEqual(1e12);
  expect(summary.measured).toMatchObject({ count: 3, sum: 3e12, max: 1e12 });
  summary.reset();
  summary.add(3);
  expect(summary.measured).toMatchObject({ count: 1, sum: 3, min: 3, max: 3, p999: 3 });
});

it('has the quantiles of the last minutes, and the sum of all', () => {
  let nowMs = 0;
  const summary = new Summary(() => nowMs);
  summary.add(1, 1_000);
  for (; nowMs < 600_000; nowMs += 15_000) expect(summary.measured.p50).toBe(1);
  expect(summary.measured.p50).toBeNaN();
  summary.add(8);
  expect(summary.measured).toMatchObject({ p50: 8, p999: 8, count: 1_001, sum: 1_008, min: 1 });
});
