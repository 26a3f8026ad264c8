import { statusOf } from '@bellwether/cluster/testing';
import type { Clients } from '../application.ts';
import { Violation } from '../invariants/violation.ts';
import { awaitConvergence, type Bounds } from '../liveness.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { World } from '../world.ts';

/** A running node waits 30 s for a peer's snapshot before it reports that it is blocked. */
const REPORTED_MS_MAX = 45_000;

const hasGivenUp = ({ process, refusal }: SimulatedNode): boolean =>
  refusal !== undefined || (process && statusOf(process.driver).repair?.phase) === 'blocked';

/** Includes a node that replaced its first entry with another's, since peers see it as wiped. */
function hasNeverJoined({ disk, process }: SimulatedNode): boolean {
  const core = process?.driver.core;
  return disk.isUnused || (core?.state.amnesia !== undefined && core.commitIndex === 0);
}

/** Returns true if, in some node's membership, the voters that never lost data lack a majority. */
function isQuorumSpoiled(nodes: readonly SimulatedNode[]): boolean {
  const intact = nodes
    .filter((it) => !it.disk.isSpoiled && !hasNeverJoined(it))
    .map(({ id }) => id);
  const lacksQuorum = (voters: readonly number[]): boolean =>
    voters.length > 0 && 2 * voters.filter((id) => intact.includes(id)).length <= voters.length;
  return nodes.some(({ process }) => {
    const { voters = [], votersOutgoing = [] } = process?.driver.core.membership ?? {};
    return process === undefined || lacksQuorum(voters) || lacksQuorum(votersOutgoing);
  });
}

/**
 * The liveness phase after a disaster. Either the cluster converges, or it has too little intact
 * data and a node reports that an operator is needed.
 *
 * @returns undefined if the cluster has halted
 */
export function awaitConvergenceOrHalt(
  world: World,
  nodes: readonly SimulatedNode[],
  clients: Clients,
): Bounds | undefined {
  const untilMs = world.nowMs + REPORTED_MS_MAX;
  for (;;) {
    try {
      return awaitConvergence(world, nodes, clients);
    } catch (error) {
      const isStuck = error instanceof Violation && error.invariant === 'convergence';
      const agree = isStuck && !error.message.includes('states differ');
      if (!agree || !isQuorumSpoiled(nodes)) throw error;
      if (nodes.some(hasGivenUp)) break;
      if (world.nowMs > untilMs) throw error;
    }
  }
  world.note('the cluster has halted, and says so');
  return undefined;
}
