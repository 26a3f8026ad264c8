import type { Scenario, ZoneMembers } from './scenario.ts';

/**
 * Returns each zone's members: the scenario's placement if it adds up, otherwise an even spread.
 */
export function placementOf({ members, zones }: Scenario): readonly ZoneMembers[] {
  const { placement = [], count } = zones;
  const addsUp = (key: keyof ZoneMembers): boolean =>
    placement.reduce((sum, zone) => sum + zone[key], 0) === members[key];
  if (placement.length === count && addsUp('voters') && addsUp('electable')) return placement;
  // The first zones get the remainder.
  const share = (total: number, at: number): number => Math.floor((total + count - 1 - at) / count);
  return Array.from({ length: count }, (_, at) => ({
    voters: share(members.voters, at),
    electable: share(members.electable, at),
  }));
}
