import type { NodeId } from '@bellwether/raft';
import type { Disturbances } from './invariants/stable-leader.ts';
import type { Network } from './network/network.ts';
import type { SimulatedNode } from './node/simulated-node.ts';
import type { World } from './world.ts';

/** Reports when each node and link was last disturbed. `nodes` is evaluated lazily. */
export function disturbancesOf(
  world: World,
  network: Network,
  nodes: () => readonly SimulatedNode[],
): Disturbances {
  const nodeOf = (nodeId: NodeId): SimulatedNode | undefined =>
    nodes().find(({ id }) => id === nodeId);
  return {
    get nowMs() {
      return world.nowMs;
    },
    roundTripMs: world.conditions.roundTripMs,
    nodeDisturbedMs: (nodeId) => nodeOf(nodeId)?.disturbedMs ?? Infinity,
    isSpoiled: (nodeId) => nodeOf(nodeId)?.disk.isSpoiled === true,
    isExchanged: (nodeId) => nodeOf(nodeId)?.disk.isExchanged === true,
    linkDisturbedMs: (one, other) =>
      Math.max(network.link(one, other).disturbedMs, network.link(other, one).disturbedMs),
    dialLostMs: (one, other) =>
      Math.max(network.link(one, other).dialLostMs, network.link(other, one).dialLostMs),
  };
}
