import type { Scenario } from '@bellwether/availability';
import { assumedScenario, withValues } from '../plan/plan-scenario.ts';
import { latenciesMs, type Measurement, samplesOf } from './analysis.ts';
import type { Probe } from './node-prober.ts';

/**
 * Estimates the machine's parameters from the quiet period before each kill, when the killed node
 * was the leader:
 * - a write through a follower takes two more peer messages than one through the leader;
 * - a read takes only the round trip to the node;
 * - a write through the leader takes that round trip, two hops to the consensus thread and back,
 *   two peer messages and a flush.
 *
 * Nodes are killed one at a time, so failures have no common cause.
 *
 * Uses means, not medians: the means of the parts add up to the mean that the model predicts.
 */
export function calibrated(measurement: Measurement, voters: number): Scenario {
  const { scenario } = withValues(assumedScenario(), [['failures.commonShare', 0]], 'measured');
  const { kills } = measurement;
  const members = { ...scenario.members, voters, electable: voters };
  if (kills.length === 0) return { ...scenario, members };
  const { atLeader, elsewhere } = calmProbes(measurement);
  const flushMs = meanFlushMs(measurement) ?? scenario.machine.flushMs;
  const readMs = meanMs(latenciesMs([...atLeader, ...elsewhere], 'read'));
  const atLeaderMs = meanMs(latenciesMs(atLeader, 'write'));
  const elsewhereMs = meanMs(latenciesMs(elsewhere, 'write'));
  const tripMs = Math.max(0, (elsewhereMs - atLeaderMs) / 2);
  const hopMs = Math.min(tripMs, Math.max(0, (atLeaderMs - readMs - 2 * tripMs - flushMs) / 2));
  const closeMs = meanMs(kills.map(({ closedAfterMs }) => closedAfterMs));
  const rttMs = 2 * (tripMs - hopMs);
  return { ...scenario, members, machine: { ...scenario.machine, flushMs, hopMs, rttMs, closeMs } };
}

interface CalmProbes {
  readonly atLeader: readonly Probe[];
  readonly elsewhere: readonly Probe[];
}

function calmProbes({ probes, kills }: Measurement): CalmProbes {
  const atLeader: Probe[] = [];
  const elsewhere: Probe[] = [];
  for (const { calmFromMs, atMs, node } of kills) {
    for (const probe of probes) {
      if (probe.sentMs < calmFromMs || probe.endedMs >= atMs) continue;
      (probe.node === node ? atLeader : elsewhere).push(probe);
    }
  }
  return { atLeader, elsewhere };
}

/** The mean over all flushes of all processes. */
function meanFlushMs({ kills }: Measurement): number | undefined {
  const all = kills.flatMap(({ figures }) => figures.flatMap((each) => each ?? []));
  const flushes = all.reduce((sum, each) => sum + each.flushes, 0);
  if (flushes === 0) return undefined;
  return all.reduce((sum, each) => sum + each.flushes * each.flushMs, 0) / flushes;
}

function meanMs(values: readonly number[]): number {
  return samplesOf(values)?.meanMs ?? 0;
}
