import { textTable } from '../../common/text/text-table.ts';
import { type ZoneAdvice, zoneAdvice, type ZoneCondition } from './zone-advice.ts';
import { canDecide, type PlacedNode, standbysOf, type ZoneLayout, zonesOf } from './zone-layout.ts';

/** One zone, with its members by their ids. */
export interface ZoneReport {
  readonly zone: string;
  readonly voters: readonly number[];
  /** Only those that are up. */
  readonly standbys: readonly number[];
  readonly hasLeader: boolean;
  /** The live voters in other zones can continue without this one. */
  readonly mayFail: boolean;
}

/** The zone section of `health`, `members` and `plan`. */
export interface ZonesReport {
  /** The cluster survives the loss of any one zone. */
  readonly survivesZoneLoss: boolean;
  readonly zones: readonly ZoneReport[];
  /** Not counted as problems: a cluster that is meant to be in one zone is healthy. */
  readonly advice: readonly ZoneAdvice[];
}

const PLANNED: ZoneCondition = { away: [], leader: null };

/** @returns null when no member has a zone */
export function zonesReport(layout: ZoneLayout, now = PLANNED): ZonesReport | null {
  const voters = layout.nodes.filter(({ votes }) => votes);
  // A voter without a zone may be in the one that fails.
  const sure = voters.filter(({ node, zone }) => zone !== null && !now.away.includes(node));
  const zones = zonesOf(layout.nodes).map((zone): ZoneReport => {
    const idsOf = (nodes: readonly PlacedNode[]): readonly number[] =>
      nodes.filter((one) => one.zone === zone).map(({ node }) => node);
    const left = sure.filter((one) => one.zone !== zone);
    return {
      zone,
      voters: idsOf(voters),
      standbys: idsOf(standbysOf(layout)).filter((node) => !now.away.includes(node)),
      hasLeader: idsOf(voters).some((node) => node === now.leader),
      mayFail: canDecide(left, layout),
    };
  });
  if (zones.length === 0) return null;
  const survivesZoneLoss = zones.every(({ mayFail }) => mayFail);
  return { survivesZoneLoss, zones, advice: zoneAdvice(layout, now) };
}

/** The zone table, including its headings. */
export function zoneRows({ zones }: ZonesReport): readonly (readonly string[])[] {
  const rows = zones.map(({ zone, voters, standbys, hasLeader, mayFail }) => {
    const survival = hasLeader ? 'failover to another zone' : 'the cluster continues';
    const outcome = mayFail ? survival : 'the cluster stops';
    return [zone, voters.join(', ') || '-', standbys.join(', ') || '-', outcome];
  });
  return [['zone', 'voters', 'standbys', 'if it fails'], ...rows];
}

/** The zone section for a terminal, after a blank line; empty without zones. */
export function zoneLines(report: ZonesReport | null): readonly string[] {
  if (report === null) return [];
  const advice = report.advice.flatMap((one) => [`note: ${one.what}`, `      ${one.advice}`]);
  return ['', ...textTable(zoneRows(report)), ...(advice.length === 0 ? [] : ['', ...advice])];
}

/** Inserts the zone as the second column of a node table, if any node has one. */
export function withZoneColumn(
  rows: readonly (readonly string[])[],
  nodes: readonly { readonly zone: string | null }[],
): readonly (readonly string[])[] {
  if (nodes.every(({ zone }) => zone === null)) return rows;
  const cells = ['zone', ...nodes.map(({ zone }) => zone)];
  return rows.map((row, at) => [...row.slice(0, 1), cells[at] ?? '-', ...row.slice(1)]);
}
