/*
 * Building blocks for schemes: sequences of ordinary faults aimed at a vulnerable moment, which
 * random faults would take thousands of seeds to hit.
 */
import type { NodeId } from '@bellwether/raft';
import type { Link } from '../network/link.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { Fault, Victim } from './cluster.ts';
import { follows, leaderOf, runningNodes } from './cluster.ts';

const POLL_MS = 4;
/** Maximum time that a scheme waits for a condition. */
export const WAIT_MS_MAX = 1_500;

/** Runs `action` after a delay, unless healing has begun. */
export function later({ world, isOver }: Victim, delayMs: number, action: () => void): void {
  world.after(delayMs, () => {
    if (!isOver()) action();
  });
}

/** Runs `action` when the condition holds or the wait times out. */
export function whenever(victim: Victim, condition: () => boolean, action: () => void): void {
  const untilMs = victim.world.nowMs + WAIT_MS_MAX;
  const check = (): void => {
    if (condition() || victim.world.nowMs >= untilMs) action();
    else later(victim, POLL_MS, check);
  };
  check();
}

/** Returns all links to and from the node. */
export const linksOf = ({ network }: Victim, nodeId: NodeId): Link[] =>
  [...network.links()].filter(({ from, to }) => from === nodeId || to === nodeId);

export function healAll(links: readonly Link[]): void {
  for (const link of links) link.heal();
}

/** Sends several bursts of requests through `node`. */
export function sendBursts(
  victim: Victim,
  node: SimulatedNode,
  times: number,
  intervalMs: number,
): void {
  for (let i = 0; i < times; i++) {
    const count = victim.random.between(2, 30);
    later(victim, i * intervalMs, () => victim.press(node, count));
  }
}

export function snapshotOf({ process }: SimulatedNode): void {
  process?.consensus.run(() => process.driver.snapshots.begin());
}

/** Asks the current leader to transfer leadership. */
export function transferTo(victim: Victim, target: NodeId): void {
  const process = leaderOf(victim)?.process;
  process?.service.run(() => process.host.transferLeadership(target));
}

/** Creates a fault whose `strike` receives the current leader and one of its followers. */
export const againstLeader = (
  name: string,
  strike: (victim: Victim, leader: SimulatedNode, follower: SimulatedNode) => void,
): Fault => ({
  name,
  weight: 1.5,
  strike: (victim) => {
    const leader = leaderOf(victim);
    const follower = leader && followerOf(victim, leader);
    if (leader === undefined || follower === undefined) return false;
    victim.world.note(`${name}: leader ${leader.id}, follower ${follower.id}`);
    strike(victim, leader, follower);
    return true;
  },
});

function followerOf(victim: Victim, leader: SimulatedNode): SimulatedNode | undefined {
  const others = runningNodes(victim).filter((node) => node !== leader && follows(node, leader));
  return others.length === 0 ? undefined : victim.random.pick(others);
}
