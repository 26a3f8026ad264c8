import type { Problem } from './problems.ts';
import { type PlacedNode, standbysOf, type ZoneLayout, zonesOf } from './zone-layout.ts';

/** How a cluster that runs is. */
export interface ZoneCondition {
  /** Nodes that are of no use now. */
  readonly away: readonly number[];
  readonly leader: number | null;
}

/** What would make a cluster bear the loss of a zone, or write faster; the gravest first. */
export function zoneAdvice(layout: ZoneLayout, now: ZoneCondition): readonly Problem[] {
  const voters = layout.nodes.filter(({ votes }) => votes);
  return [
    ...crowded(voters, layout.nodes),
    ...leadersTogether(voters),
    ...unplaced(voters),
    ...withoutStandby(layout, voters, now),
    ...farLeader(voters, now),
  ];
}

const inZone = (nodes: readonly PlacedNode[], name: string): readonly PlacedNode[] =>
  nodes.filter(({ zone }) => zone === name);

function crowded(voters: readonly PlacedNode[], all: readonly PlacedNode[]): readonly Problem[] {
  return zonesOf(voters).flatMap((zone) => {
    const { length } = inZone(voters, zone);
    if (length * 2 < voters.length) return [];
    const what = `zone ${zone} has ${length} of ${voters.length} voters: the quorum is lost with it`;
    return [{ what, advice: howToThin(zone, voters, all) }];
  });
}

function howToThin(
  zone: string,
  voters: readonly PlacedNode[],
  all: readonly PlacedNode[],
): string {
  if (voters.length < 3 || zonesOf(all).length < 3) {
    return 'it takes voters in three zones to survive the loss of any one';
  }
  const mostInOne = Math.ceil(voters.length / 2) - 1;
  const roomy = zonesOf(all).filter((other) => inZone(voters, other).length < mostInOne);
  if (roomy.length === 0) return 'add a voter in another zone, or remove one there';
  const learner = all.find((one) => !one.votes && roomy.includes(one.zone ?? ''));
  return learner === undefined
    ? `move a voter from zone ${zone} to zone ${roomy.join(' or ')}`
    : `make node ${learner.node} in zone ${learner.zone} a voter, and a voter in zone ${zone} a learner`;
}

function leadersTogether(voters: readonly PlacedNode[]): readonly Problem[] {
  const [zone = null, ...more] = new Set(
    voters.filter((one) => one.mayLead).map((one) => one.zone),
  );
  if (zone === null || more.length > 0 || voters.every((one) => one.zone === zone)) return [];
  const what = `only voters in zone ${zone} may lead: there is no leader without it`;
  return [{ what, advice: 'give a voter in another zone a priority above 0' }];
}

function unplaced(voters: readonly PlacedNode[]): readonly Problem[] {
  const ids = voters.filter(({ zone }) => zone === null).map(({ node }) => node);
  if (ids.length === 0) return [];
  const who = ids.length === 1 ? `node ${ids.join()} has` : `nodes ${ids.join(', ')} have`;
  const advice = 'set zone, bellwether.zone or BELLWETHER_ZONE there';
  return [{ what: `${who} no zone, and may fail with any`, advice }];
}

function withoutStandby(
  layout: ZoneLayout,
  voters: readonly PlacedNode[],
  { away }: ZoneCondition,
): readonly Problem[] {
  if (layout.replaceDeadAfterMs === null) return [];
  const ready = standbysOf(layout).filter(({ node }) => !away.includes(node));
  const zones = zonesOf(voters).filter((zone) => inZone(ready, zone).length === 0);
  if (zones.length === 0) return [];
  const what = `no standby would replace a dead voter in zone ${zones.join(' or ')}`;
  return [{ what, advice: 'run a learner there' }];
}

/** A leader that has a majority in its own zone commits without waiting for another zone. */
function farLeader(
  voters: readonly PlacedNode[],
  { away, leader }: ZoneCondition,
): readonly Problem[] {
  const own = voters.find(({ node }) => node === leader)?.zone ?? null;
  const there = voters.filter(({ node }) => !away.includes(node));
  const zone = zonesOf(there).find((one) => inZone(there, one).length * 2 > voters.length);
  const better = there.find((one) => one.zone === zone && one.mayLead);
  if (own === null || better === undefined || own === zone) return [];
  return [
    {
      what: `the leader is in zone ${own}, the majority in zone ${zone}: every write waits for both`,
      advice: `have node ${better.node} lead, with "bellwether transfer"`,
    },
  ];
}
