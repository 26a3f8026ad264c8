import { beforeEach, describe, expect, it } from 'vitest';
import type { Clock } from '../src/shared/clock.ts';
import { LogTime } from '../src/consensus/driver/log-time.ts';

const WALL_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const TICK_MS = 10;

/** A machine whose clocks tests move. */
class Machine implements Clock {
  awakeMs = 0;
  sleptMs = 0;
  wallAheadMs = 0;
  readonly nowMs = (): number => this.awakeMs;
  readonly upMs = (): number => this.awakeMs + this.sleptMs;
  readonly wallMs = (): number => WALL_MS + this.upMs() + this.wallAheadMs;
  readonly after = (): void => undefined;
  readonly soon = (): void => undefined;
}

let machine: Machine;
let time: LogTime;

beforeEach(() => {
  machine = new Machine();
  time = new LogTime(machine);
});

/** Advances by `ms` in this role, and returns the next timestamp. */
function pass(ms: number, role: 'leader' | 'other'): number {
  for (let passedMs = 0; passedMs < ms; passedMs += TICK_MS) {
    machine.awakeMs += TICK_MS;
    time.tick(role);
  }
  return time.after(0) - WALL_MS;
}

describe('the time that a leader stamps', () => {
  it('is its wall clock if no other time is known', () => {
    expect(time.sharedMs).toBeUndefined();
    expect(pass(5000, 'leader')).toBe(5000);
    expect(time.sharedMs).toBe(WALL_MS + 5000);
  });

  it.each([-HOUR_MS, HOUR_MS])('runs steadily when the wall clock jumps by %i ms', (ms) => {
    pass(1000, 'leader');
    machine.wallAheadMs = ms;
    const hundredth = Math.sign(ms) * 600;
    expect(pass(60_000, 'leader')).toBeCloseTo(61_000 + hundredth, -1);
  });

  it('converges to the wall clock', () => {
    pass(1000, 'leader');
    machine.wallAheadMs = 500;
    expect(pass(60_000, 'leader')).toBe(61_500);
  });

  it('continues from the latest in the log, even if the wall clock was set back', () => {
    machine.wallAheadMs = -HOUR_MS;
    time = new LogTime(machine);
    expect(time.after(WALL_MS)).toBe(WALL_MS);
    machine.awakeMs += 700;
    expect(time.after(WALL_MS)).toBe(WALL_MS + 700);
  });

  it('counts the time in which the machine slept', () => {
    pass(1000, 'leader');
    machine.sleptMs = 8 * HOUR_MS;
    expect(pass(1000, 'leader')).toBe(8 * HOUR_MS + 2000);
  });
});

describe('the time reported by a peer', () => {
  it('is adopted if this node has none, or if the peer is the leader', () => {
    machine.wallAheadMs = HOUR_MS;
    time = new LogTime(machine);
    time.onHeard(undefined, 'leader');
    expect(time.sharedMs).toBeUndefined();
    time.onHeard(WALL_MS + 7, 'peer');
    expect(time.sharedMs).toBe(WALL_MS + 7);
    time.onHeard(WALL_MS + 9000, 'peer');
    expect(time.sharedMs).toBe(WALL_MS + 7);
    time.onHeard(WALL_MS + 9, 'leader');
    expect(time.sharedMs).toBe(WALL_MS + 9);
  });

  it('is continued when this node leads, whatever its wall clock says', () => {
    machine.wallAheadMs = -HOUR_MS;
    time = new LogTime(machine);
    time.onHeard(WALL_MS, 'leader');
    pass(500, 'other');
    expect(pass(500, 'leader')).toBeCloseTo(1000, -2);
  });
});
