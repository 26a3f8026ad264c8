import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  claim,
  dropMissed,
  finish,
  hasRoom,
  rewind,
  takeOver,
} from '../../src/objects/jobs/cron-state.ts';
import type { CronRules, CronState } from '../../src/objects/jobs/cron-state.ts';
import { Schedule } from '../../src/objects/jobs/schedule.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const REPLICA = { id: '1', name: 'a' };

function rulesOf(expression: string, options: Partial<CronRules> = {}): CronRules {
  const schedule = new Schedule(expression, 'UTC', 'cron');
  const defaults = { overlap: 'skip', atMostOnce: true } as const;
  return { schedule, catchUpMs: MINUTE, ...defaults, ...options };
}

/** Runs all ticks that are due at `nowMs`, each in no time. */
function dueAt(first: CronState, rules: CronRules, nowMs: number): number[] {
  const ticks = [];
  for (let state = first; ;) {
    const claimed = claim(dropMissed(state, rules, nowMs), rules, nowMs, REPLICA);
    if (claimed === undefined) return ticks;
    ticks.push(claimed.lastRun.scheduledMs);
    state = finish(claimed, rules, { ...claimed.lastRun, finishedMs: nowMs });
  }
}

function ticksOf(expression: string, timeZone: string, from: string, count: number): string[] {
  const schedule = new Schedule(expression, timeZone, 'cron');
  let timeMs = Date.parse(from);
  const next = (): string => new Date((timeMs = schedule.after(timeMs))).toISOString().slice(5, 16);
  return Array.from({ length: count }, next);
}

describe('a schedule', () => {
  it.each([
    ['a skipped time after the gap', '30 2 * * *', '03-28T12', ['03-29T01:00', '03-30T00:30']],
    ['a repeated time once', '30 2 * * *', '10-24T12', ['10-25T00:30', '10-26T01:30']],
    ['a repeated time of a list once', '30 2,14 * * *', '10-24T13', ['10-25T00:30', '10-25T13:30']],
    [
      'an interval through the repeated hour',
      '30 * * * *',
      '10-25T00',
      ['10-25T00:30', '10-25T01:30'],
    ],
  ])('runs %s', (_, expression, from, expected) => {
    expect(ticksOf(expression, 'Europe/Berlin', `2026-${from}:00Z`, 2)).toEqual(expected);
  });

  it('does not repeat a fixed time when asked from within the repeated hour', () => {
    expect(ticksOf('30 2 * * *', 'Europe/Berlin', '2026-10-25T01:10Z', 1)).toEqual(['10-26T01:30']);
  });

  it('finds the same latest tick as a walk through all ticks', async () => {
    const expressions = fc.constantFrom('*/7 * * * * *', '* * * * * *', '*/5 * * * *', '@hourly');
    await fc.assert(
      fc.property(expressions, fc.nat(2 * HOUR), fc.nat(2 * MINUTE), (text, fromMs, spanMs) => {
        const { schedule } = rulesOf(text);
        let last: number | undefined;
        for (let at = schedule.after(fromMs); at <= fromMs + spanMs; at = schedule.after(at))
          last = at;
        expect(schedule.latest(fromMs, fromMs + spanMs)).toBe(last);
      }),
      { numRuns: 40 },
    );
  });

  it('reads a step from a single value', () => {
    expect(new Schedule('2/5 * * * *', 'UTC', 'cron').after(3 * MINUTE)).toBe(7 * MINUTE);
  });

  it.each([
    ['61 * * * *', 'UTC', /invalid expression "61/],
    ['0 0 30 2 *', 'UTC', /no date matches/],
    ['2030-01-01T00:00:00', 'UTC', /expected fields/],
    ['', 'UTC', /invalid expression/],
    ['* * * * *', 'Mars/Olympus', /unknown timeZone/],
  ])('refuses "%s" in %s', (expression, timeZone, message) => {
    expect(() => new Schedule(expression, timeZone, 'cron')).toThrow(message);
  });
});

describe('the rules of a cron job', () => {
  it('run every tick that is less late than catchUpMs, in order', () => {
    const rules = rulesOf('*/20 * * * * *');
    expect(dueAt(takeOver(undefined, rules, 0), rules, 90_000)).toEqual([40_000, 60_000, 80_000]);
  });

  it.each([
    [true, 5.5, []],
    [false, 5.5, [5 * HOUR]],
    [false, 6, [6 * HOUR]],
  ] as const)('with atMostOnce: %s, after an outage of %d hours', (atMostOnce, hours, expected) => {
    const rules = rulesOf('@hourly', { atMostOnce });
    expect(dueAt(takeOver(undefined, rules, 0), rules, hours * HOUR)).toEqual(expected);
  });

  it.each([
    ['skip', false, []],
    ['wait', false, [3 * HOUR]],
    ['allow', true, []],
  ] as const)('with overlap: %s, for a run that spans two ticks', (overlap, isRoom, expected) => {
    const rules = rulesOf('@hourly', { overlap });
    const state = claim(takeOver(undefined, rules, 0), rules, HOUR, REPLICA)!;
    expect(hasRoom(state, rules)).toBe(isRoom);
    const finished = finish(state, rules, { ...state.lastRun, finishedMs: 3.5 * HOUR });
    expect(dueAt(finished, rules, 3.5 * HOUR)).toEqual(expected);
  });

  it.each([
    [true, [1]],
    [false, [1, 2, 3]],
  ] as const)('with atMostOnce: %s, for a runner that always dies', (atMostOnce, expected) => {
    const rules = rulesOf('@hourly', { atMostOnce });
    const attempts = [];
    let state = takeOver(undefined, rules, 0);
    for (let next; (next = claim(state, rules, HOUR, REPLICA)); state = takeOver(next, rules, 0)) {
      attempts.push(next.lastRun.attempt);
    }
    expect([attempts, state.lastRun?.outcome]).toEqual([expected, 'interrupted']);
  });

  it('owe an interrupted tick, and the latest one of the outage after it', () => {
    const rules = rulesOf('@hourly', { atMostOnce: false });
    const running = claim(takeOver(undefined, rules, 0), rules, HOUR, REPLICA)!;
    expect(dueAt(takeOver(running, rules, 0), rules, 5.5 * HOUR)).toEqual([HOUR, 5 * HOUR]);
  });

  it('invent no missed tick for a new expression, and keep one that both have', () => {
    const daily = takeOver(undefined, rulesOf('@daily'), 0);
    const hourly = rulesOf('@hourly', { atMostOnce: false });
    expect(dueAt(takeOver(daily, hourly, 5.5 * HOUR), hourly, 5.5 * HOUR)).toEqual([]);
    const lateMs = 24 * HOUR + 500;
    expect(dueAt(takeOver(daily, hourly, lateMs), hourly, lateMs)).toEqual([24 * HOUR]);
  });

  it('neither repeat a tick nor stay ahead needlessly when the time moves back and forth', async () => {
    const turn = fc.record({
      overlap: fc.constantFrom('skip', 'wait'),
      atMostOnce: fc.boolean(),
      nowMs: fc.nat(HOUR),
      durationMs: fc.nat(3 * MINUTE),
    });
    await fc.assert(
      fc.property(fc.array(turn, { maxLength: 60, size: 'max' }), (turns) => {
        let state = takeOver(undefined, rulesOf('* * * * *'), 0);
        const ticks: number[] = [];
        for (const { nowMs, durationMs, ...options } of turns) {
          const rules = rulesOf('* * * * *', options);
          state = dropMissed(rewind(state, rules, nowMs), rules, nowMs);
          const claimed = claim(state, rules, nowMs, REPLICA);
          if (claimed === undefined) continue;
          ticks.push(claimed.lastRun.scheduledMs);
          state = finish(claimed, rules, { ...claimed.lastRun, finishedMs: nowMs + durationMs });
        }
        expect(ticks).toEqual([...new Set(ticks)]);
        expect(rewind(state, rulesOf('* * * * *'), -HOUR).nextMs).toBe(MINUTE - HOUR);
      }),
      { numRuns: 30 },
    );
  });

  it('never claim a tick again whose run has ended, whatever the clocks, expressions and options of the replicas', async () => {
    const turn = fc.record({
      expression: fc.constantFrom('* * * * * *', '*/2 * * * * *', '*/15 * * * * *'),
      overlap: fc.constantFrom('skip', 'wait', 'allow'),
      atMostOnce: fc.boolean(),
      nowMs: fc.nat(3 * MINUTE),
      durationMs: fc.option(fc.nat(5_000)),
    });
    await fc.assert(
      fc.property(fc.array(turn, { size: 'medium' }), (turns) => {
        let state: CronState | undefined;
        let lastMs = -Infinity;
        const unended = new Set<number>();
        for (const { expression, nowMs, durationMs, ...options } of turns) {
          const rules = rulesOf(expression, options);
          state = dropMissed(takeOver(state, rules, nowMs - 10_000), rules, nowMs);
          const claimed = claim(state, rules, nowMs, REPLICA);
          if (claimed === undefined) continue;
          const { scheduledMs, attempt } = claimed.lastRun;
          // Only a run that has not ended is repeated.
          expect(attempt > 1 ? unended.has(scheduledMs) : scheduledMs > lastMs).toBe(true);
          lastMs = Math.max(lastMs, scheduledMs);
          unended[durationMs === null ? 'add' : 'delete'](scheduledMs);
          const run = { ...claimed.lastRun, finishedMs: nowMs + (durationMs ?? 0) };
          state = durationMs === null ? claimed : finish(claimed, rules, run);
        }
      }),
      { numRuns: 30 },
    );
  });
});
