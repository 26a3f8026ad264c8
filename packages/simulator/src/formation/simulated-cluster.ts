import { completeTiming, type NodePlan } from '@bellwether/cluster/internal';
import { raftConfig } from '@bellwether/cluster/testing';
import type { NodeId } from '@bellwether/raft';
import { Invariants } from '../invariants/invariants.ts';
import { THIS_EDITION } from '../network/edition.ts';
import { Network } from '../network/network.ts';
import { SimulatedNode } from '../node/simulated-node.ts';
import { registerApplication } from '../services/register-application.ts';
import type { World } from '../world.ts';

const TIMING = completeTiming({
  tickMs: 50,
  heartbeatTicks: 2,
  electionTicksMin: 20,
  electionTicksSpread: 10,
});
const SEGMENT_BYTES = 16_384;

/** The consensus of one bootstrapped cluster, with the simulator's invariants. */
export class SimulatedCluster {
  readonly network: Network;
  readonly invariants: Invariants;
  readonly #world: World;
  readonly #nodes = new Map<NodeId, SimulatedNode>();

  /** @param nodeIds every id that a replica of this run may get */
  constructor(world: World, nodeIds: readonly NodeId[]) {
    this.#world = world;
    this.network = new Network(world, nodeIds);
    // Leadership moves whenever its holder leaves, so its stability is not checked here.
    this.invariants = new Invariants({
      get nowMs() {
        return world.nowMs;
      },
      nodeDisturbedMs: () => Infinity,
      linkDisturbedMs: () => Infinity,
    });
  }

  /** Starts a node, on its earlier disk if the id has run before. */
  start(plan: NodePlan): SimulatedNode {
    const node = this.#nodes.get(plan.id) ?? this.#create(plan);
    this.#nodes.set(plan.id, node);
    node.start();
    return node;
  }

  #create(plan: NodePlan): SimulatedNode {
    return new SimulatedNode({
      world: this.#world,
      network: this.network,
      config: raftConfig({ ...plan, timing: TIMING }),
      isJoining: plan.start === 'joins',
      edition: THIS_EDITION,
      tickMs: TIMING.tickMs,
      storageLimits: { segmentBytes: SEGMENT_BYTES },
      retention: { snapshotAfterBytes: 8_000, entriesKept: 50, segmentBytes: SEGMENT_BYTES },
      observer: this.invariants,
      experiments: {},
      application: registerApplication(),
    });
  }
}
