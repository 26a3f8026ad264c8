import { textTable } from '../../common/text/text-table.ts';
import type { Problem } from './problems.ts';
import { zoneAdvice, type ZoneCondition } from './zone-advice.ts';
import { canDecide, type PlacedNode, standbysOf, type ZoneLayout, zonesOf } from './zone-layout.ts';

/** One zone, with its members by their ids. */
export interface ZoneReport {
  readonly zone: string;
  readonly voters: readonly number[];
  /** Those that are up. */
  readonly standbys: readonly number[];
  readonly hasLeader: boolean;
  /** Whether the voters that are up in other zones can go on without it. */
  readonly mayFail: boolean;
}

/** What `health`, `members` and `plan` tell of zones. */
export interface ZonesReport {
  /** Whether any one zone may fail. */
  readonly survivesZoneLoss: boolean;
  readonly zones: readonly ZoneReport[];
  /** No problems: a cluster that is meant to be in one zone is well. */
  readonly advice: readonly Problem[];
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
      mayFail: canDecide(left, voters),
    };
  });
  if (zones.length === 0) return null;
  const survivesZoneLoss = zones.every(({ mayFail }) => mayFail);
  return { survivesZoneLoss, zones, advice: zoneAdvice(layout, now) };
}

/** A table, its headings first. */
export function zoneRows({ zones }: ZonesReport): readonly (readonly string[])[] {
  const rows = zones.map(({ zone, voters, standbys, hasLeader, mayFail }) => {
    const survival = hasLeader ? 'a node of another zone leads' : 'the cluster goes on';
    const outcome = mayFail ? survival : 'the cluster stops';
    return [zone, voters.join(', ') || '-', standbys.join(', ') || '-', outcome];
  });
  return [['zone', 'voters', 'standbys', 'if it fails'], ...rows];
}

/** For a terminal, behind an empty line; nothing where there are no zones. */
export function zoneLines(report: ZonesReport | null): readonly string[] {
  if (report === null) return [];
  const advice = report.advice.flatMap((one) => [`note: ${one.what}`, `      ${one.advice}`]);
  return ['', ...textTable(zoneRows(report)), ...(advice.length === 0 ? [] : ['', ...advice])];
}

/** The rows of a table of nodes with their zones as the second column, if any has one. */
export function withZoneColumn(
  rows: readonly (readonly string[])[],
  nodes: readonly { readonly zone: string | null }[],
): readonly (readonly string[])[] {
  if (nodes.every(({ zone }) => zone === null)) return rows;
  const cells = ['zone', ...nodes.map(({ zone }) => zone)];
  return rows.map((row, at) => [...row.slice(0, 1), cells[at] ?? '-', ...row.slice(1)]);
}
