/** A member, as far as zones are concerned. */
export interface PlacedNode {
  readonly node: number;
  /** null: it has named none. */
  readonly zone: string | null;
  readonly votes: boolean;
  /** Its priority is not 0. */
  readonly mayLead: boolean;
}

/** Where the members of a cluster are. */
export interface ZoneLayout {
  readonly nodes: readonly PlacedNode[];
  /** After so long a dead voter is replaced by a standby; null: never. */
  readonly replaceDeadAfterMs: number | null;
}

/** Zones that these nodes have named, in order of their names. */
export function zonesOf(nodes: readonly PlacedNode[]): readonly string[] {
  return [...new Set(nodes.flatMap(({ zone }) => zone ?? []))].sort();
}

/** The learners that take the place of a dead voter of their zone. */
export function standbysOf({ nodes, replaceDeadAfterMs }: ZoneLayout): readonly PlacedNode[] {
  return replaceDeadAfterMs === null ? [] : nodes.filter((one) => !one.votes && one.mayLead);
}

/** The setting as a layout has it: JSON has no infinity. */
export function finiteOrNull(ms: number | undefined): number | null {
  return ms === undefined || ms === Infinity ? null : ms;
}

/** Whether `left` are a majority of `voters`, and one of them may lead. */
export function canDecide(left: readonly PlacedNode[], voters: readonly PlacedNode[]): boolean {
  return left.length * 2 > voters.length && left.some(({ mayLead }) => mayLead);
}
