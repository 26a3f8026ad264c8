import { completeCommands } from '../../common/printed-commands.ts';
import type { Words } from './problem.ts';
import { type PlacedNode, standbysOf, type ZoneLayout, zonesOf } from './zone-layout.ts';

export interface ZoneAdvice extends Words {
  readonly code: 'zoneHasQuorum' | 'leadersInOneZone' | 'noZone' | 'noStandby' | 'farLeader';
}

/** The current state of a running cluster. */
export interface ZoneCondition {
  /** Nodes that are down or not serving. */
  readonly away: readonly number[];
  readonly leader: number | null;
}

/** Advice on surviving the loss of a zone and on write latency, most important first. */
export function zoneAdvice(layout: ZoneLayout, now: ZoneCondition): readonly ZoneAdvice[] {
  const voters = layout.nodes.filter(({ votes }) => votes);
  return [
    ...(layout.witness && voters.length <= 2
      ? pairTogether(voters)
      : crowded(voters, layout.nodes)),
    ...leadersTogether(voters),
    ...unplaced(voters),
    ...withoutStandby(layout, voters, now),
    ...farLeader(voters, now),
  ];
}

const inZone = (nodes: readonly PlacedNode[], name: string): readonly PlacedNode[] =>
  nodes.filter(({ zone }) => zone === name);

function crowded(voters: readonly PlacedNode[], all: readonly PlacedNode[]): readonly ZoneAdvice[] {
  return zonesOf(voters).flatMap((zone) => {
    const { length } = inZone(voters, zone);
    if (length * 2 < voters.length) return [];
    const what = `zone ${zone} has ${length} of ${voters.length} voters: losing it loses the quorum`;
    return [{ code: 'zoneHasQuorum', what, advice: rebalanceAdvice(zone, voters, all) }];
  });
}

function pairTogether([one, other]: readonly PlacedNode[]): readonly ZoneAdvice[] {
  if (!one?.zone || one.zone !== other?.zone) return [];
  const advice = 'move one to another zone, and use a witness that survives the loss of either';
  return [
    {
      code: 'zoneHasQuorum',
      what: `zone ${one.zone} has both voters: losing it stops the cluster`,
      advice,
    },
  ];
}

function rebalanceAdvice(
  zone: string,
  voters: readonly PlacedNode[],
  all: readonly PlacedNode[],
): string {
  if (voters.length < 3 || zonesOf(all).length < 3) {
    return 'surviving the loss of any one zone needs voters in three zones';
  }
  const mostInOne = Math.ceil(voters.length / 2) - 1;
  const roomy = zonesOf(all).filter((other) => inZone(voters, other).length < mostInOne);
  if (roomy.length === 0) return 'add a voter in another zone, or remove one there';
  const learner = all.find((one) => !one.votes && roomy.includes(one.zone ?? ''));
  return learner === undefined
    ? `move a voter from zone ${zone} to zone ${roomy.join(' or ')}`
    : `make node ${learner.node} in zone ${learner.zone} a voter, and a voter in zone ${zone} a learner`;
}

function leadersTogether(voters: readonly PlacedNode[]): readonly ZoneAdvice[] {
  const [zone = null, ...more] = new Set(
    voters.filter((one) => one.mayLead).map((one) => one.zone),
  );
  if (zone === null || more.length > 0 || voters.every((one) => one.zone === zone)) return [];
  const what = `only voters in zone ${zone} may lead: without that zone there is no leader`;
  return [
    { code: 'leadersInOneZone', what, advice: 'give a voter in another zone a priority above 0' },
  ];
}

function unplaced(voters: readonly PlacedNode[]): readonly ZoneAdvice[] {
  const ids = voters.filter(({ zone }) => zone === null).map(({ node }) => node);
  if (ids.length === 0) return [];
  const who = ids.length === 1 ? `node ${ids.join()} has` : `nodes ${ids.join(', ')} have`;
  const advice = 'set zone, bellwether.zone or BELLWETHER_ZONE there';
  return [{ code: 'noZone', what: `${who} no zone, and may fail together with any zone`, advice }];
}

function withoutStandby(
  layout: ZoneLayout,
  voters: readonly PlacedNode[],
  { away }: ZoneCondition,
): readonly ZoneAdvice[] {
  if (layout.replaceDeadAfterMs === null) return [];
  const ready = standbysOf(layout).filter(({ node }) => !away.includes(node));
  const zones = zonesOf(voters).filter((zone) => inZone(ready, zone).length === 0);
  if (zones.length === 0) return [];
  const what = `no standby would replace a dead voter in zone ${zones.join(' or ')}`;
  return [{ code: 'noStandby', what, advice: 'run a learner there' }];
}

/** A leader that has a majority in its own zone commits without waiting for another zone. */
function farLeader(
  voters: readonly PlacedNode[],
  { away, leader }: ZoneCondition,
): readonly ZoneAdvice[] {
  const own = voters.find(({ node }) => node === leader)?.zone ?? null;
  const there = voters.filter(({ node }) => !away.includes(node));
  const zone = zonesOf(there).find((one) => inZone(there, one).length * 2 > voters.length);
  const better = there.find((one) => one.zone === zone && one.mayLead);
  if (own === null || better === undefined || own === zone) return [];
  return [
    {
      code: 'farLeader',
      what: `the leader is in zone ${own}, the majority in zone ${zone}: every write waits for both`,
      advice: completeCommands(
        `make node ${better.node} the leader with "bellwether transfer --to ${better.node}"`,
      ),
    },
  ];
}
