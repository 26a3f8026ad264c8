import { Violation } from '../invariants/violation.ts';
import { boundsUnder } from '../liveness.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { World } from '../world.ts';

const POLL_MS = 20;

/** Runs the world until nothing is left. Throws a Violation if that takes too long. */
export function awaitGroups(
  world: World,
  invariant: 'convergence' | 'groupsRest',
  whatIsLeft: () => readonly string[],
): void {
  const untilMs = world.nowMs + boundsUnder(world.conditions).calmMs;
  for (let left = whatIsLeft(); left.length > 0; left = whatIsLeft()) {
    if (world.nowMs >= untilMs) throw new Violation(invariant, left.join('\n  '));
    world.run(world.nowMs + POLL_MS);
  }
}

export const awakeOn = ({ id, process }: SimulatedNode): string[] =>
  [...(process?.groups?.host.awake ?? [])].map(
    (group) => `group ${group.id} is awake on node ${id}`,
  );
