import type { RandomSource } from '@bellwether/simulator';
import { FAULT_MS_MAX, FAULT_MS_MIN, STRIKE_INTERVAL_MS } from '../limits.ts';
import { FAULTS, type FaultName } from './fault-names.ts';

/** One scheduled fault with all its parameters. */
export interface Strike {
  readonly fault: FaultName;
  /** From the beginning of the round. */
  readonly atMs: number;
  /** Infinite for a fault that lasts until it is reported. */
  readonly durationMs: number;
  /** The leader at that time, or a node id. */
  readonly target: number | 'leader';
  /** All ids in random order, for choosing partners, sides and substitute targets. */
  readonly order: readonly number[];
  /** The severity, from 0 to 1. */
  readonly amount: number;
}

/** Share of the faults that target the leader. */
const AT_LEADER = 0.4;

/** Draws a round's schedule, which depends only on the random source. */
export function scheduleOf(
  random: RandomSource,
  faults: readonly FaultName[],
  ids: readonly number[],
  roundMs: number,
): readonly Strike[] {
  const strikes: Strike[] = [];
  for (let atMs = random.exponential(STRIKE_INTERVAL_MS); atMs < roundMs && faults.length > 0;) {
    strikes.push(drawStrike(random, faults, ids, Math.round(atMs)));
    atMs += random.exponential(STRIKE_INTERVAL_MS);
  }
  return strikes;
}

export function drawStrike(
  random: RandomSource,
  faults: readonly FaultName[],
  ids: readonly number[],
  atMs: number,
): Strike {
  return {
    fault: pickWeighted(random, faults),
    atMs,
    durationMs: Math.round(random.range(FAULT_MS_MIN, FAULT_MS_MAX)),
    target: random.chance(AT_LEADER) ? 'leader' : random.pick(ids),
    order: random.shuffled(ids),
    amount: random.next(),
  };
}

function pickWeighted(random: RandomSource, faults: readonly FaultName[]): FaultName {
  const total = faults.reduce((sum, name) => sum + FAULTS[name].weight, 0);
  let at = random.next() * total;
  for (const name of faults) {
    at -= FAULTS[name].weight;
    if (at < 0) return name;
  }
  return faults.at(-1) as FaultName;
}
