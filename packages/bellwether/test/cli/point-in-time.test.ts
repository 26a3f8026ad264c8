import { describe, expect, it } from 'vitest';
import { parsePoint } from '../../src/zookeeper/history/point-in-time.ts';
import { outcomeOf } from '../support/outcome.ts';

const NOON_MS = Date.UTC(2026, 2, 1, 12);

describe('a point in time', () => {
  it.each([
    ['0x1F4', { zxid: 500 }],
    [' 500 ', { zxid: 500 }],
    ['2026-03-01T12:00Z', { timeMs: NOON_MS }],
    ['2026-03-01t12:00:00,250z', { timeMs: NOON_MS + 250 }],
    ['2026-03-01 12:00:00 UTC', { timeMs: NOON_MS }],
    ['2026-03-01T13:00+01:00', { timeMs: NOON_MS }],
    ['2026-03-01 07:00:00 -0500', { timeMs: NOON_MS }],
    ['2026-03-01 14:00+02', { timeMs: NOON_MS }],
    ['2026-03-01 12:00', { timeMs: new Date(2026, 2, 1, 12).getTime() }],
  ])('reads %j', (text, point) => {
    expect(parsePoint(text)).toEqual(point);
  });

  it.each(['', 'noon', '2026-03-01', '2026-02-30 10:00', '2026-13-01 10:00', '2026-03-01 25:00'])(
    'refuses %j',
    (text) => expect(parsePoint(text)).toBeUndefined(),
  );

  it.each([
    [['backup', 'f', '--at', 'never'], 'It must be a zxid'],
    [['restore', 'f', '--subtree', 'app'], 'like /app'],
    [['restore', 'f', '--subtree', '/zookeeper/quota'], 'belongs to the servers'],
    [['restore', 'f', '--subtree', '/app', '--to', 'new'], 'cannot be used with'],
    [['restore', 'f', '--overwrite'], 'need --subtree'],
  ])('%j is a usage error', async (args, words) => {
    const { code, err } = await outcomeOf(...args);
    expect(err).toContain(words);
    expect(code).toBe(2);
  });
});
