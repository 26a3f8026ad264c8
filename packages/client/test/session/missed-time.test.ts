import { expect, it } from 'vitest';
import { MissedTime } from '../../src/session/missed-time.ts';

/** Manual clocks. Reading the wall clock can be delayed. */
class Clocks {
  now = 0;
  wall = 1_000_000;
  /** How long the process pauses before it next reads the wall clock. */
  pauseMs = 0;

  nowMs(): number {
    return this.now;
  }

  wallMs(): number {
    this.pass(this.pauseMs);
    this.pauseMs = 0;
    return Math.floor(this.wall);
  }

  pass(ms: number): void {
    this.now += ms;
    this.wall += ms;
  }
}

it('is the wall clock time that the monotonic clock did not count', () => {
  const clocks = new Clocks();
  const missed = new MissedTime(clocks);
  clocks.pass(100_000.5);
  expect(missed.totalMs()).toBe(0);
  clocks.wall += 60_000;
  clocks.pass(10);
  expect(missed.totalMs()).toBeCloseTo(60_000, -1);
  expect(missed.noticedMs).toBe(clocks.now);
  clocks.wall -= 30_000;
  expect(missed.totalMs()).toBeCloseTo(60_000, -1);
  clocks.wall += 1_000;
  expect(missed.totalMs()).toBeCloseTo(61_000, -1);
});

it('is zero if the process was paused between reading the two clocks', () => {
  const clocks = new Clocks();
  const missed = new MissedTime(clocks);
  for (let i = 0; i < 10; i++) {
    clocks.pauseMs = 300;
    expect(missed.totalMs()).toBe(0);
    clocks.pass(50);
  }
});
