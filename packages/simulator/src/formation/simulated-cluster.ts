import { completeTiming, type ConsensusOptions, type NodePlan } from '@bellwether/cluster/internal';
import { NO_COUNTS, raftConfig } from '@bellwether/cluster/testing';
import type { Membership, NodeId, RaftNode } from '@bellwether/raft';
import type { SimulatedService } from '../application.ts';
import { Invariants } from '../invariants/invariants.ts';
import { THIS_EDITION } from '../network/edition.ts';
import { Network } from '../network/network.ts';
import type { Embedding } from '../node/node-options.ts';
import { SimulatedNode } from '../node/simulated-node.ts';
import type { World } from '../world.ts';

export type NodeTuning = Pick<ConsensusOptions, 'timing' | 'promotionChecks'>;

export const LIBRARY_TUNING: NodeTuning = {
  timing: completeTiming({
    tickMs: 50,
    heartbeatTicks: 2,
    electionTicksMin: 20,
    electionTicksSpread: 10,
  }),
};
const SEGMENT_BYTES = 32_768;

interface LogEnd {
  readonly term: number;
  readonly index: number;
  readonly membership: Membership;
}

const endOf = ({ state, lastIndex, membership }: RaftNode): LogEnd => ({
  term: state.log.lastTerm,
  index: lastIndex,
  membership,
});

/** The consensus of one bootstrapped cluster, with the simulator's invariants. */
export class SimulatedCluster {
  readonly network: Network;
  readonly invariants: Invariants;
  readonly #world: World;
  readonly #running = new Map<NodeId, RaftNode>();
  readonly #stopped = new Map<NodeId, LogEnd>();
  readonly #exchanged = new Set<NodeId>();

  constructor(world: World) {
    this.#world = world;
    this.network = new Network(world, []);
    // Leadership moves whenever its holder leaves, so its stability is not checked here.
    this.invariants = new Invariants({
      get nowMs() {
        return world.nowMs;
      },
      nodeDisturbedMs: () => Infinity,
      linkDisturbedMs: () => Infinity,
      isExchanged: (id) => this.#exchanged.has(id),
    });
  }

  /** The end of the longest log, or of the committed entries. */
  get lastIndex(): number {
    const ends = [...this.#running.values(), this.invariants.committed];
    return Math.max(...ends.map(({ lastIndex }) => lastIndex));
  }

  start(
    plan: NodePlan,
    service: SimulatedService,
    { timing, promotionChecks }: NodeTuning,
    embedding: Embedding,
  ): SimulatedNode {
    const driver = {
      seeds: plan.members,
      detection: timing,
      promotionChecks,
      work: NO_COUNTS,
      ...embedding.driver,
    };
    const node = new SimulatedNode({
      world: this.#world,
      network: this.network,
      embedding: { ...embedding, driver },
      config: raftConfig({ ...plan, timing }),
      isJoining: plan.start === 'joins',
      edition: THIS_EDITION,
      tickMs: timing.tickMs,
      storageLimits: { segmentBytes: SEGMENT_BYTES },
      retention: { snapshotAfterBytes: 24_000, entriesKept: 50, segmentBytes: SEGMENT_BYTES },
      observer: this.invariants,
      experiments: {},
      application: { createService: () => service },
    });
    if (node.disk.isExchanged) this.#exchanged.add(plan.id);
    node.start();
    this.#running.set(plan.id, node.process!.driver.core);
    return node;
  }

  stop(node: SimulatedNode, how: 'kill' | 'power'): void {
    this.#stopped.set(node.id, endOf(this.#running.get(node.id)!));
    this.#running.delete(node.id);
    node.crash(how);
  }

  /** True if these nodes cannot elect a leader, even when all of them run and are connected. */
  isLostWith(ids: readonly NodeId[]): boolean {
    const [newest] = ids
      .map((id) => (this.#running.has(id) ? endOf(this.#running.get(id)!) : this.#stopped.get(id)))
      .filter((end) => end !== undefined)
      .sort((a, b) => b.term - a.term || b.index - a.index);
    if (newest === undefined) return true;
    const lacksMajority = (voters: readonly NodeId[]): boolean =>
      2 * voters.filter((id) => ids.includes(id)).length <= voters.length;
    const { voters, votersOutgoing } = newest.membership;
    return lacksMajority(voters) || (votersOutgoing.length > 0 && lacksMajority(votersOutgoing));
  }
}
