import type { Address, FormationSettings, NodePlan } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { assert } from '../assert.ts';
import { Violation } from '../invariants/violation.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import type { World } from '../world.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { SimulatedReplica, type Volume } from './simulated-replica.ts';

const NODE_IDS = 64;
const PORT = 7400;

export interface DeploymentSettings extends Omit<FormationSettings, 'address'> {
  /** Each DNS answer shows the replicas as they were up to this long ago. */
  readonly dnsLagMsMax: number;
}

interface Listing {
  readonly address: Address;
  readonly fromMs: number;
  untilMs: number;
}

/** The replicas of one application, with their DNS name, their network and their clusters. */
export class Deployment {
  readonly world: World;
  readonly random: RandomSource;
  readonly settings: DeploymentSettings;
  /** The replicas that have not ended. */
  replicas: readonly SimulatedReplica[] = [];
  readonly clusters = new Map<string, SimulatedCluster>();
  /** The clusters that a step allows to have been bootstrapped. */
  bootstrapsMax = 1;
  readonly #nodeIds: readonly NodeId[];
  readonly #listings = new Map<SimulatedReplica, Listing>();
  /** Hosts that reject connections after their replica has ended. The others stay silent. */
  readonly #refusing = new Set<string>();
  #nodeIdsUsed = 0;
  #bootstraps = 0;
  #hosts = 0;

  constructor(world: World, settings: DeploymentSettings) {
    this.world = world;
    this.random = world.random.fork('deployment');
    this.settings = settings;
    this.#nodeIds = this.random.shuffled(Array.from({ length: NODE_IDS }, (_, at) => at + 1));
  }

  /** Schedules a replica. DNS may list it before its process listens. */
  add(
    reused: { address?: Address | undefined; volume?: Volume | undefined } = {},
  ): SimulatedReplica {
    const address = reused.address ?? { host: `10.0.0.${(this.#hosts += 1)}`, port: PORT };
    const volume = this.settings.isDurable ? (reused.volume ?? {}) : undefined;
    const replica = new SimulatedReplica(this, address, volume);
    this.replicas = [...this.replicas, replica];
    this.#listings.set(replica, { address, fromMs: this.world.nowMs, untilMs: Infinity });
    replica.start(this.random.pick([0, 100, 1_000, 4_000]) * this.random.next());
    return replica;
  }

  onEnded(replica: SimulatedReplica): void {
    this.replicas = this.replicas.filter((other) => other !== replica);
    this.#listings.get(replica)!.untilMs = this.world.nowMs;
    if (this.random.chance(0.5)) this.#refusing.add(replica.address.host);
  }

  lookUp(): readonly Address[] {
    const atMs = this.world.nowMs - this.random.range(0, this.settings.dnsLagMsMax);
    return [...this.#listings.values()]
      .filter(({ fromMs, untilMs }) => fromMs <= atMs && atMs < untilMs)
      .map(({ address }) => address);
  }

  /** Returns undefined if a connection attempt gets no answer. */
  reach(from: SimulatedReplica, { host }: Address): SimulatedReplica | 'refused' | undefined {
    const target = this.replicas.find(({ address }) => address.host === host);
    if (target === undefined)
      return from.side === 0 && this.#refusing.has(host) ? 'refused' : undefined;
    if (target.side !== from.side) return undefined;
    return target.isListening ? target : 'refused';
  }

  /** Cuts and heals the links of the consensus according to the replicas' sides. */
  applySides(): void {
    for (const one of this.replicas) {
      for (const other of this.replicas) {
        const [from, to] = [one.record, other.record];
        if (one === other || from === undefined || from.cluster.id !== to?.cluster.id) continue;
        const link = this.clusters.get(from.cluster.id)?.network.link(from.id, to.id);
        if (one.side === other.side) link?.heal();
        else if (link?.isCut === false) link.cut();
      }
    }
  }

  newNodeId(): NodeId {
    const id = this.#nodeIds[this.#nodeIdsUsed++];
    assert(id !== undefined, 'a run has enough node ids');
    return id;
  }

  newClusterId(): string {
    this.#bootstraps += 1;
    if (this.#bootstraps <= this.bootstrapsMax) return `c${this.#bootstraps}`;
    throw new Violation('oneCluster', `cluster ${this.#bootstraps} was bootstrapped`);
  }

  expectNoBootstrap(): void {
    this.bootstrapsMax = this.#bootstraps;
  }

  startNode(plan: NodePlan): SimulatedNode {
    const { id } = plan.cluster;
    const cluster = this.clusters.get(id) ?? new SimulatedCluster(this.world, this.#nodeIds);
    this.clusters.set(id, cluster);
    return cluster.start(plan);
  }

  onTakenForCrashed(id: NodeId): void {
    const alive = this.replicas.find(({ node }) => node?.id === id);
    // A replica that has restarted on its volume has a new session.
    if (alive === undefined || alive.volume !== undefined) return;
    throw new Violation('crashesAreReal', `node ${id} runs at ${alive.address.host}`);
  }

  onEvent(replica: SimulatedReplica, text: string): void {
    this.world.note(`${replica.address.host} ${text}`);
    if (!text.startsWith('stopping before')) return;
    throw new Violation('convergence', `${replica.address.host} could not hand over`);
  }

  /** Runs until `obstacle` returns undefined. */
  await(timeoutMs: number, obstacle: () => string | undefined): void {
    const endMs = this.world.nowMs + timeoutMs;
    for (let reason = obstacle(); reason !== undefined; reason = obstacle()) {
      if (this.world.nowMs >= endMs) throw new Violation('convergence', reason);
      this.world.run(this.world.nowMs + 100);
    }
  }

  /** Why the replicas are not one settled cluster; undefined if they are. */
  unsettled(replicas = this.replicas): string | undefined {
    const waiting = replicas.find(({ problem }) => problem !== undefined);
    if (waiting !== undefined) return `${waiting.address.host}: ${waiting.problem}`;
    if (new Set(replicas.map(({ record }) => record?.cluster.id)).size > 1) return 'two clusters';
    const status = replicas.map((it) => it.status).find((it) => it?.leadership.role === 'leader');
    if (status?.members === undefined) return 'there is no leader';
    const ids = replicas.map(({ record }) => record!.id);
    const members = status.members.members.map(({ id }) => id);
    if (!ids.every((id) => members.includes(id))) return 'a replica is not a member';
    if (!this.settings.isDurable && members.length > ids.length) return 'a member is gone';
    const { voters, votersOutgoing } = status.raft.membership;
    const { maxVoters } = this.settings;
    const wanted = ids.length >= maxVoters ? maxVoters : Math.min(3, ids.length);
    const live = voters.filter((id) => ids.includes(id));
    const isSettled = live.length === wanted && votersOutgoing.length === 0;
    const hasSpare = voters.length > Math.max(live.length, this.settings.isDurable ? 3 : 0);
    return isSettled && !hasSpare ? undefined : `the voters are ${voters.join()} of ${ids.join()}`;
  }
}
