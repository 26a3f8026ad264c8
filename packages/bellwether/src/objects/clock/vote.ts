import { CLOCK_TOLERANCE_MS } from '../limits.ts';

/** A wall clock, as this replica has measured it. */
export interface Reading {
  /** Clocks with the same name are taken to be on one machine. */
  readonly name: string;
  /** The clock's time minus this replica's monotonic time. */
  readonly offsetMs: number;
}

export function agree(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) <= CLOCK_TOLERANCE_MS;
}

/**
 * Returns the offset that most machines agree with, and then most replicas. In a tie, the time
 * stays as close as possible to `establishedMs`, the offset in use.
 */
export function vote(readings: readonly Reading[], establishedMs: number): number {
  const candidates = readings.map(({ offsetMs }) => {
    const agreeing = readings.filter((other) => agree(other.offsetMs, offsetMs));
    const machines = new Set(agreeing.map(({ name }) => name)).size;
    const stepMs = Math.abs(offsetMs - establishedMs);
    return { offsetMs, machines, replicas: agreeing.length, stepMs };
  });
  candidates.sort(
    (a, b) => b.machines - a.machines || b.replicas - a.replicas || a.stepMs - b.stepMs,
  );
  return candidates[0]!.offsetMs;
}
