import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DETECTOR_LIMITS } from '../../src/shared/detection/limits.ts';
import { SilenceDetector } from '../../src/shared/detection/silence-detector.ts';
import { readTrace, Replay } from './replay.ts';

const BOUNDS = { beatMs: 50, silenceMsMin: 200, silenceMsMax: 800 };
const NOT_LATE = 0;

/** A detector after `intervals` between beats, and the time of the last one. */
function observing(intervals: readonly number[], bounds = BOUNDS) {
  const detector = new SilenceDetector(bounds, 0);
  let nowMs = 0;
  detector.onBeat(nowMs);
  for (const interval of intervals) detector.onBeat((nowMs += interval));
  return { detector, nowMs };
}

const minutes = (count: number, intervalMs = 50): number[] =>
  Array.from({ length: (count * 60_000) / intervalMs }, () => intervalMs);

describe('the silence timeout', () => {
  it('is the shortest for a leader that beats regularly', () => {
    const { detector, nowMs } = observing(minutes(5));
    expect(detector.boundMs(nowMs, NOT_LATE)).toBe(BOUNDS.silenceMsMin);
    expect(detector.judge(nowMs + 119, NOT_LATE)).toBe('heard');
    expect(detector.judge(nowMs + 120, NOT_LATE)).toBe('doubtful');
    expect(detector.judge(nowMs + 199, NOT_LATE)).toBe('doubtful');
    expect(detector.judge(nowMs + 200, NOT_LATE)).toBe('silent');
  });

  it("is not undercut by a peer's suspicion while the leader may rely on a hold", () => {
    const bounds = { ...BOUNDS, doubtMsMin: 200 };
    const { detector, nowMs } = observing([250], bounds);
    expect(detector.judge(nowMs + 300, NOT_LATE)).toBe('doubtful');
    const regular = observing(minutes(5), bounds);
    expect(regular.detector.judge(regular.nowMs + 199, NOT_LATE)).toBe('heard');
  });

  it('is longer for a leader with no history yet', () => {
    const { detector, nowMs } = observing([]);
    const { beatsMissed, jitterFactor, jitterMsFirst } = DETECTOR_LIMITS;
    const expected = beatsMissed * BOUNDS.beatMs + jitterFactor * jitterMsFirst;
    expect(detector.boundMs(nowMs, NOT_LATE)).toBe(expected);
  });

  it('grows with the worst jitter, which decays by its half-life', () => {
    const { detector, nowMs } = observing([...minutes(5), 250]);
    const base = DETECTOR_LIMITS.beatsMissed * BOUNDS.beatMs;
    expect(detector.boundMs(nowMs, NOT_LATE) - base).toBeCloseTo(300, 0);
    const laterMs = nowMs + DETECTOR_LIMITS.jitterHalfLifeMs;
    expect(detector.boundMs(laterMs, NOT_LATE) - base).toBeCloseTo(150, 0);
  });

  it('is not shortened by extra heartbeats', () => {
    const { detector, nowMs } = observing([...minutes(1), 250, ...minutes(0.1, 10)]);
    expect(detector.boundMs(nowMs, NOT_LATE)).toBeGreaterThan(350);
  });

  it("grows with this node's own lateness", () => {
    const { detector, nowMs } = observing(minutes(5));
    expect(detector.boundMs(nowMs, 90)).toBeCloseTo(240, 0);
  });

  it('resets for a new leader, and does not count the gap as jitter', () => {
    const { detector, nowMs } = observing(minutes(5));
    detector.onLeader(nowMs + 700);
    expect(detector.silenceMs(nowMs + 710)).toBe(10);
    detector.onBeat(nowMs + 720);
    expect(detector.boundMs(nowMs + 720, NOT_LATE)).toBe(BOUNDS.silenceMsMin);
  });
});

describe('an outage', () => {
  it('does not lengthen the timeout', () => {
    const { detector, nowMs } = observing([...minutes(5), BOUNDS.silenceMsMax + 1]);
    expect(detector.boundMs(nowMs, NOT_LATE)).toBe(BOUNDS.silenceMsMin);
  });
});

describe('a leader that reports being deaf', () => {
  it('is silent from when it last heard, whatever else it sends', () => {
    const { detector, nowMs } = observing(minutes(5));
    detector.onBeat(nowMs + 30, 80);
    detector.onBeat(nowMs + 80, 130);
    detector.onHeard(nowMs + 140);
    expect(detector.sinceArrivalMs(nowMs + 149)).toBe(9);
    expect(detector.judge(nowMs + 149, NOT_LATE)).toBe('doubtful');
    expect(detector.judge(nowMs + 150, NOT_LATE)).toBe('silent');
  });

  it('is not blamed for a pause of this node', () => {
    const { detector, nowMs } = observing(minutes(5));
    for (const deafMs of [80, 130, 700]) detector.onBeat(nowMs + 30, deafMs);
    expect(detector.judge(nowMs + 30, NOT_LATE)).toBe('heard');
  });

  it('is trusted when it hears again, and the gap counts as jitter', () => {
    const { detector, nowMs } = observing(minutes(5));
    detector.onBeat(nowMs + 30, 80);
    detector.onBeat(nowMs + 80, 130);
    detector.onBeat(nowMs + 100);
    expect(detector.silenceMs(nowMs + 100)).toBe(0);
    expect(detector.boundMs(nowMs + 100, NOT_LATE)).toBeCloseTo(300, 0);
  });

  it('keeps the promise of a confirmation if the report of its recovery was lost', () => {
    const { detector, nowMs } = observing(minutes(5));
    detector.onBeat(nowMs + 30, 80);
    detector.onConfirmed(nowMs + 60);
    expect(detector.silenceMs(nowMs + 100)).toBe(40);
    detector.onBeat(nowMs + 140, 80);
    expect(detector.silenceMs(nowMs + 140)).toBe(80);
  });
});

describe('for any history', () => {
  const intervals = fc.array(fc.double({ min: 0, max: 5_000, noNaN: true }), { maxLength: 50 });

  it('the bound lies between its bounds', async () => {
    await fc.assert(
      fc.property(intervals, fc.double({ min: 0, max: 500, noNaN: true }), (given, lateMs) => {
        const { detector, nowMs } = observing(given);
        const boundMs = detector.boundMs(nowMs, lateMs);
        expect(boundMs).toBeGreaterThanOrEqual(BOUNDS.silenceMsMin);
        expect(boundMs).toBeLessThanOrEqual(BOUNDS.silenceMsMax);
      }),
    );
  });

  it('a live leader is trusted and a silent one suspected, with doubt in between', async () => {
    await fc.assert(
      fc.property(intervals, fc.array(fc.nat({ max: 1_000 })), (given, silences) => {
        const { detector, nowMs } = observing(given);
        const rank = { heard: 0, doubtful: 1, silent: 2 };
        const ranks = silences
          .sort((a, b) => a - b)
          .map((silence) => rank[detector.judge(nowMs + silence, NOT_LATE)]);
        expect(ranks).toEqual(ranks.toSorted((a, b) => a - b));
        expect(detector.judge(nowMs, NOT_LATE)).toBe('heard');
        expect(detector.judge(nowMs + BOUNDS.silenceMsMax + 1, NOT_LATE)).toBe('silent');
      }),
    );
  });

  it('repeated jitter causes no suspicion', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 380 }), (lateMs) => {
        const { detector, nowMs } = observing([...minutes(1), 50 + lateMs]);
        expect(detector.judge(nowMs + 50 + lateMs, NOT_LATE)).not.toBe('silent');
      }),
    );
  });
});

describe('recorded arrivals', () => {
  const median = (values: readonly number[]): number =>
    values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;

  it.each([
    ['idle', 250],
    ['load', 400],
    ['busy', 750],
  ] as const)('cause no suspicion, and keep the timeout moderate: %s', (name, boundMsMax) => {
    const replay = new Replay(BOUNDS).run(readTrace(name));
    expect(replay.boundsMs.length).toBeGreaterThan(300);
    expect(replay.suspicions).toBe(0);
    expect(median(replay.boundsMs)).toBeLessThan(boundMsMax);
  });

  it('would have caused some with a bound that does not adapt', () => {
    const fixed = { ...BOUNDS, silenceMsMax: BOUNDS.silenceMsMin };
    expect(new Replay(fixed).run(readTrace('busy')).suspicions).toBeGreaterThan(0);
  });
});
