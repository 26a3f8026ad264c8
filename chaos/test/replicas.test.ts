import { describe, expect, it } from 'vitest';
import { readOptions } from '../src/replicas/options.ts';
import {
  type CrashSeries,
  crashesTooSoon,
  reportsRecentKill,
  runsBeyondConcurrency,
  surplusRuns,
  ticksClaimedTwice,
  tokensThatWentBack,
} from '../src/replicas/promises.ts';
import { drawSettings } from '../src/replicas/settings.ts';

/** One sample per millisecond. */
const samples = (...holders: [replica: string, token: number][]) =>
  holders.map(
    ([replica, token], atMs) =>
      ({ kind: 'token', resource: 'lock', replica, token, atMs }) as const,
  );
const SPLIT = { fromMs: 0, toMs: 1, services: ['b'] };

describe('the checks of the replicas proof', () => {
  it('accept two runs of a limited queue at once, and report three', () => {
    const check = (...tokens: number[]) => {
      const held = samples(...tokens.map((token): [string, number] => ['a.1', token]));
      return runsBeyondConcurrency(
        held.map((it) => ({ ...it, resource: `limited ${it.token}` })),
        [],
      );
    };
    expect(check(1, 2, 1, 3, 2, 3)).toEqual([]);
    expect(check(1, 2, 3, 1, 2, 3)).toHaveLength(1);
  });

  it('report an attempt that is repeated or beyond the limit', () => {
    const item = {
      id: 'x',
      queue: 'mixed',
      behaviour: 'throws',
      attempts: 2,
      delayMs: 0,
      hasKey: false,
    } as const;
    const check = (...attempts: number[]) =>
      surplusRuns(
        attempts.map((attempt) => ({ kind: 'run', replica: 'a.1', atMs: attempt, item, attempt })),
        [1.5, 3.5].map((atMs) => ({ kind: 'threw', replica: 'a.1', atMs, id: 'x' })),
      );
    expect(check(1, 2, 3)).toEqual([]);
    expect(check(1, 1, 4)).toEqual(['x had attempt 1 twice', 'x ran after 2 of 2 attempts']);
  });

  it('hold a crashing job to the back-off and the majority, if a replica is spare', () => {
    const eventsOf = <Kind extends string>(kind: Kind, ...timesMs: number[]) =>
      timesMs.map((atMs) => ({ kind, replica: 'a.1', atMs, isSilent: false }));
    const check = (changes: Partial<CrashSeries>) =>
      crashesTooSoon({
        crashes: eventsOf('crashing', 0, 1_200),
        joins: eventsOf('joined', 3_000),
        outages: [],
        hasSpare: true,
        hasWrongClocks: false,
        ...changes,
      }).join();
    expect(check({})).toBe('');
    expect(check({ hasSpare: false })).toContain('before the first had returned');
    expect(check({ crashes: eventsOf('crashing', 0, 1_200, 2_500) })).toContain('had returned');
    const early = eventsOf('crashing', 0, 900);
    expect(check({ crashes: early })).toContain('within the back-off');
    expect(check({ crashes: early, hasWrongClocks: true })).toBe('');
    expect(check({ crashes: early.map((it) => ({ ...it, isSilent: true })) })).toBe('');
    expect(check({ outages: eventsOf('noMajority', 1_600) })).toContain('no majority');
    expect(check({ outages: eventsOf('noMajority', 3_100) })).toBe('');
  });

  it('excuse the report of a ticket only while a killed replica may have kept it', () => {
    const report =
      'queue "tickets": attempt 1 of item 7 was interrupted and does not count, and it starts ' +
      'again: its replica "app1" died, was blocked or was cut off';
    const check = (message: string, afterMs: number) =>
      reportsRecentKill(message, new Map([['app1', 5_000]]), 5_000 + afterMs);
    // The default session timeout, which a new leader may start again once.
    expect([0, 35_000, 69_999].map((ms) => check(report, ms))).toEqual([true, true, true]);
    expect(check(report, 70_000)).toBe(false);
    expect(check(report.replace('app1', 'app2'), 0)).toBe(false);
    expect(check(report.replace('tickets', 'mixed'), 0)).toBe(false);
    expect(check(report.replace(/died.*/, 'was stopped'), 0)).toBe(false);
  });

  it('accept a hand-over, and report two holders', () => {
    expect(tokensThatWentBack(samples(['a.1', 1], ['a.1', 1], ['b.1', 2]), [])).toEqual([]);
    expect(tokensThatWentBack(samples(['a.1', 1], ['b.1', 2], ['a.1', 1]), [])).toEqual([
      'lock: a.1 held token 1 after b.1 held 2',
    ]);
    expect(tokensThatWentBack(samples(['a.1', 1], ['b.1', 1]), [])).toHaveLength(1);
  });

  it('judge each side of a split alone, and require tokens above both after it', () => {
    expect(tokensThatWentBack(samples(['b.1', 8], ['a.1', 1], ['a.1', 9]), [SPLIT])).toEqual([]);
    expect(tokensThatWentBack(samples(['b.1', 8], ['a.1', 1], ['a.1', 2]), [SPLIT])).toHaveLength(
      1,
    );
    expect(tokensThatWentBack(samples(['b.1', 8], ['b.2', 7]), [SPLIT])).toHaveLength(1);
  });

  it('report a tick that one cluster claims twice', () => {
    const ticks = ['a.1', 'b.1'].map(
      (replica) => ({ kind: 'tick', replica, atMs: 0, scheduledMs: 0, attempt: 1 }) as const,
    );
    expect(ticksClaimedTwice(ticks, [])).toHaveLength(1);
    expect(ticksClaimedTwice(ticks, [SPLIT])).toEqual([]);
  });
});

describe('the settings of the replicas proof', () => {
  it('cover every layout and trait in any five consecutive seeds', () => {
    for (let first = 0; first < 30; first++) {
      const drawn = [0, 1, 2, 3, 4].map((at) =>
        drawSettings(readOptions(['--seed', String(first + at)], [])),
      );
      const traits = ['layout', 'hasDisks', 'security', 'hasWrongClocks'] as const;
      expect(traits.map((trait) => new Set(drawn.map((it) => it[trait])).size)).toEqual([
        4, 2, 2, 2,
      ]);
    }
  });

  it.for([
    ['--replicas', '2'],
    ['--seed', 'x'],
    ['--layout', 'cloud'],
    ['--only', 'flood'],
  ])('refuse %s %s', (args) => {
    expect(() => readOptions(args, ['kill'])).toThrow(`${args.join(' ')}: use `);
  });
});
