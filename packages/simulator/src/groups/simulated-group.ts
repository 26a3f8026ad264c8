import type { Member } from '@bellwether/cluster';
import type { NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { Stage } from '../application.ts';
import { Invariants } from '../invariants/invariants.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { memberAt } from '../settings.ts';
import type { Replica } from './process-groups.ts';

const PENDING_MAX = 100;
/** A process opens each of its groups within this time after its start. */
const OPEN_MS_MAX = 60;

const voterAt = (id: NodeId): Member => ({ ...memberAt(id), role: 'voter', priority: 1, note: '' });

/** In half of the runs, groups have leases: on all nodes or, as during an upgrade, on some. */
export function nodesWithLeases(group: GroupId, { random, settings }: Stage): readonly NodeId[] {
  if (random.fork('demand leases').chance(0.5)) return [];
  const own = random.fork(`leases of ${group}`);
  const share = own.pick([1, 1, 0.6]);
  return settings.nodeIds.filter(() => own.chance(share));
}

/** One named group across all nodes, with its own invariants, workload and placement changes. */
export class SimulatedGroup {
  readonly number: GroupId;
  readonly invariants: Invariants;
  readonly #stage: Stage;
  readonly #random: RandomSource;
  readonly #leases: readonly NodeId[];
  #place: { readonly members: readonly Member[]; readonly version: number };
  #proposed = 0;
  #isFinished = false;

  constructor(number: GroupId, stage: Stage) {
    this.number = number;
    this.invariants = new Invariants(stage.disturbances);
    this.#stage = stage;
    this.#random = stage.random.fork(`group ${number}`);
    this.#leases = nodesWithLeases(number, stage);
    this.#place = { members: stage.settings.nodeIds.map(voterAt), version: 0 };
  }

  /** Starts the workload. Some groups are busy, and some are idle for most of the run. */
  start(): void {
    const { nodes, settings } = this.#stage;
    const random = this.#random;
    this.#openWhereMissing();
    this.#repeat(random.pick([25, 100, 500, 3000]), () => this.use(random.pick(nodes)));
    if (this.#leases.length > 0) {
      this.#repeat(random.pick([20, 200]), () => nodes.forEach((node) => this.#readOn(node)));
    }
    this.#repeat(3000, () => {
      this.#onService(random.pick(nodes), ({ service }) => service.transferLeadership());
    });
    if (settings.rotsDisks || random.chance(0.5)) return;
    this.#repeat(2000, () => {
      const count = random.between(1, nodes.length);
      this.#moveTo(random.shuffled(settings.nodeIds).slice(0, count));
    });
  }

  /** Stops the workload and moves the group back to all nodes. */
  finish(): void {
    this.#isFinished = true;
    if (this.#place.version > 0) this.#moveTo(this.#stage.settings.nodeIds);
  }

  /** Sends a burst of commands through the node, and sometimes a read. */
  use(node: SimulatedNode): void {
    const { burstMax, payloadBytesMax } = this.#stage.settings;
    this.#onService(node, ({ service }) => {
      if (service.pendingCommands >= PENDING_MAX) return;
      for (let left = this.#random.between(1, burstMax); left > 0; left -= 1) {
        const text = `g${this.number}c${(this.#proposed += 1)}`;
        service.propose(Buffer.from(text.padEnd(this.#random.below(payloadBytesMax), '.')));
      }
      if (this.#random.chance(0.5)) service.readIndex();
    });
  }

  /** Describes what has not converged on these nodes; empty if everything has. */
  whatIsStuck(nodes: readonly SimulatedNode[]): string[] {
    const replicas = nodes.map((node) => this.#replicaOn(node));
    const views = replicas.map((replica) => this.#viewOf(replica));
    const leads = replicas.some((replica) => replica?.service.leadership?.role === 'leader');
    if (leads && new Set(views).size === 1 && replicas.every((it) => this.#isDone(it))) {
      const digests = new Set(replicas.map((replica) => replica?.service.service.digest()));
      return digests.size === 1 ? [] : [`the states of group ${this.number} differ`];
    }
    return nodes.map(({ id }, at) => `group ${this.number} on node ${id}: ${views[at]}`);
  }

  /** Only a leader's own reads depend on its lease alone. */
  #readOn(node: SimulatedNode): void {
    this.#onService(node, ({ service }) => {
      const leads = service.leadership?.role === 'leader';
      if (leads && service.pendingReads < PENDING_MAX) service.readIndex('lease');
    });
  }

  #isDone(replica: Replica | undefined): boolean {
    if (replica === undefined) return false;
    const { leadership, pendingCommands, pendingReads } = replica.service;
    const { voters, votersOutgoing } = replica.group.driver.core.membership;
    if (voters.length !== this.#place.members.length || votersOutgoing.length > 0) return false;
    return leadership?.isServing === true && pendingCommands + pendingReads === 0;
  }

  #viewOf(replica: Replica | undefined): string {
    if (replica === undefined) return 'closed';
    const { leadership, appliedIndex, pendingCommands, pendingReads } = replica.service;
    const { term, membership } = replica.group.driver.core;
    const led = `t${term} leader ${leadership?.leaderId}, voters ${membership.voters.join(' ')}`;
    const waiting = `${pendingCommands} commands and ${pendingReads} reads wait`;
    return `${led}, applied ${appliedIndex}, ${waiting}`;
  }

  #replicaOn({ process }: SimulatedNode): Replica | undefined {
    return process?.groups?.replicas.get(this.number);
  }

  #onService(node: SimulatedNode, act: (replica: Replica) => void): void {
    const replica = this.#replicaOn(node);
    if (replica !== undefined) node.process?.service.run(() => act(replica));
  }

  #openWhereMissing(): void {
    const { world, nodes } = this.#stage;
    for (const node of nodes) {
      if (this.#replicaOn(node) !== undefined) continue;
      node.process?.consensus.run(() => {
        if (this.#replicaOn(node) !== undefined) return;
        const age = this.invariants.committed.lastIndex > 0 ? 'founded' : undefined;
        const settings = { age, leaseReads: this.#leases.includes(node.id) } as const;
        node.process?.groups
          ?.open(this.number, this.invariants, settings)
          .group.moveTo(this.#place);
      });
    }
    world.after(this.#random.range(1, OPEN_MS_MAX), () => this.#openWhereMissing());
  }

  #moveTo(ids: readonly NodeId[]): void {
    const members = ids.toSorted((one, other) => one - other).map(voterAt);
    this.#place = { members, version: this.#place.version + 1 };
    this.#stage.world.note(`group ${this.number} is to live on ${ids.join(' ')}`);
    this.invariants.onChangeRequested();
    for (const node of this.#stage.nodes) {
      node.process?.consensus.run(() => this.#replicaOn(node)?.group.moveTo(this.#place));
    }
  }

  #repeat(meanMs: number, act: () => void): void {
    this.#stage.world.after(this.#random.exponential(meanMs), () => {
      if (this.#isFinished) return;
      act();
      this.#repeat(meanMs, act);
    });
  }
}
