import type { ConsensusOptions } from '@bellwether/cluster/internal';
import type { RandomSource } from './random.ts';

/** The baseline latencies of a world, to which faults add. All in ms. */
export interface Conditions {
  /** Every flush takes between half of this and all of it. */
  readonly flushMs: number;
  /** Between any two nodes. */
  readonly roundTripMs: number;
  /** Maximum duration of a step of a node's start-up. */
  readonly startStepMsMax: number;
  /** Nodes use the default timeouts and windows, instead of small ones drawn from the seed. */
  readonly hasDefaults?: boolean;
  /** With `hasDefaults`: these replace the default timeouts. */
  readonly timing?: Pick<
    ConsensusOptions['timing'],
    'tickMs' | 'heartbeatTicks' | 'electionTicksMin' | 'electionTicksSpread'
  >;
}

/** No latency beyond the few hundred microseconds of a good disk and link. */
export const IDEAL_CONDITIONS: Conditions = { flushMs: 0, roundTripMs: 0, startStepMsMax: 0 };

const FLUSH_MS = { min: 0.1, fast: 1, max: 2_000 };
const ROUND_TRIP_MS = { min: 0.1, fast: 0.3, max: 300 };
/** Share of seeds with slow conditions. The rest are fast, to fit more events into a run. */
const SLOW_SHARE = 0.3;

/** Times are log-uniform: each order of magnitude is equally likely. */
export function drawConditions(random: RandomSource): Conditions {
  const top = random.chance(SLOW_SHARE) ? 'max' : 'fast';
  const draw = (range: typeof FLUSH_MS): number =>
    Math.exp(random.range(Math.log(range.min), Math.log(range[top])));
  return {
    flushMs: draw(FLUSH_MS),
    roundTripMs: draw(ROUND_TRIP_MS),
    startStepMsMax: random.pick([0, 1, 30, 100]),
  };
}

/** The time that these conditions add to one commit. Timeouts are extended by multiples of it. */
export function commitMsOf({ flushMs, roundTripMs }: Conditions): number {
  return flushMs + roundTripMs;
}

export function describeConditions({ flushMs, roundTripMs, startStepMsMax }: Conditions): string {
  const [flush, roundTrip] = [flushMs, roundTripMs].map((ms) => ms.toFixed(1));
  return `flush ${flush} ms, round trip ${roundTrip} ms, start-up steps ${startStepMsMax} ms`;
}
