import type { NodeId } from '@bellwether/raft';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';

/** The load gap must be this many times a group's weight, or the next turn would move it back. */
const GAP_FACTOR = 1.5;
/** Write rates fluctuate, so a gap within this share of them is ignored. */
const RATE_TOLERANCE = 0.2;

/** A group that this node leads. */
export interface Movable<Group> {
  readonly group: Group;
  readonly weight: number;
  /** The nodes that could take over. Called only if a move may be worthwhile. */
  readonly successors: () => readonly NodeId[];
}

export interface Move<Group> {
  readonly group: Group;
  readonly to: NodeId;
}

/** Assigns groups to peers: the heaviest first, each to its least loaded successor. */
export function planMoves<Group>(
  ownLoad: number,
  peerLoads: ReadonlyMap<NodeId, number>,
  movable: Iterable<Movable<Group>>,
): Move<Group>[] {
  const loads = new Map(peerLoads);
  const loadOf = (id: NodeId): number => loads.get(id) ?? Infinity;
  const lowest = Math.min(...loads.values());
  if (ownLoad - lowest <= GAP_FACTOR) return [];
  const led = [...movable].sort((one, other) => other.weight - one.weight);
  const slack = (ownLoad - led.length) * RATE_TOLERANCE;
  const moves: Move<Group>[] = [];
  let load = ownLoad;
  for (const { group, weight, successors } of led) {
    const loadMax = load - Math.max(weight * GAP_FACTOR, slack);
    if (lowest >= loadMax) continue;
    const [to] = [...successors()].sort((one, other) => loadOf(one) - loadOf(other));
    if (to === undefined || loadOf(to) >= loadMax) continue;
    loads.set(to, loadOf(to) + weight);
    load -= weight;
    if (moves.push({ group, to }) === GROUP_LIMITS.movesPerTurnMax) break;
  }
  return moves;
}
