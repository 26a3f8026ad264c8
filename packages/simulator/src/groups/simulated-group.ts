import { LIMITS } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { Stage } from '../application.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import { GroupInvariants } from './group-invariants.ts';
import type { Replica, ReplicaSettings } from './process-groups.ts';

const PENDING_MAX = 100;
/** A process opens each of its groups within this time after its start. */
export const OPEN_MS_MAX = 60;

/** In half of the runs, groups have leases: on all nodes or, as during an upgrade, on some. */
function nodesWithLeases(group: GroupId, { random, settings }: Stage): readonly NodeId[] {
  if (random.fork('demand leases').chance(0.5)) return [];
  const own = random.fork(`leases of ${group}`);
  const all = settings.nodeIds.length;
  return own.shuffled(settings.nodeIds).slice(0, own.pick([all, all, all - 1, 1, 1]));
}

/** One named group across all nodes, with its own invariants and workload. */
export class SimulatedGroup {
  readonly number: GroupId;
  readonly invariants: GroupInvariants;
  protected readonly stage: Stage;
  protected readonly random: RandomSource;
  readonly #leases: readonly NodeId[];
  #proposed = 0;
  #isFinished = false;

  constructor(number: GroupId, stage: Stage) {
    this.number = number;
    this.invariants = new GroupInvariants(stage.disturbances);
    this.stage = stage;
    this.random = stage.random.fork(`group ${number}`);
    this.#leases = nodesWithLeases(number, stage);
  }

  /** Starts the workload. Some groups are busy, and some are idle for most of the run. */
  start(): void {
    const { nodes } = this.stage;
    const { random } = this;
    this.repeat(random.pick([25, 100, 500, 3000]), () => this.use(random.pick(nodes)));
    if (this.#leases.length > 0) {
      this.repeat(random.pick([20, 200]), () => nodes.forEach((node) => this.#readOn(node)));
    }
    this.repeat(3000, () => {
      this.#onService(random.pick(nodes), ({ service }) => service.transferLeadership());
    });
  }

  /** Stops the workload. */
  finish(): void {
    this.#isFinished = true;
  }

  /** Leases get the length that they have in production, which outlasts the failure detection. */
  settingsOn(node: NodeId): Pick<ReplicaSettings, 'leaseReads' | 'config'> {
    const { electionTicksMin, electionTicksSpread } = LIMITS;
    const config = this.#leases.length > 0 ? { electionTicksMin, electionTicksSpread } : {};
    return { leaseReads: this.#leases.includes(node), config };
  }

  /** Sends a burst of commands through the node, and sometimes a read. */
  use(node: SimulatedNode): void {
    const { burstMax, payloadBytesMax } = this.stage.settings;
    this.#onService(node, ({ service }) => {
      if (service.pendingCommands >= PENDING_MAX) return;
      for (let left = this.random.between(1, burstMax); left > 0; left -= 1) {
        const text = `g${this.number}c${(this.#proposed += 1)}`;
        service.propose(Buffer.from(text.padEnd(this.random.below(payloadBytesMax), '.')));
      }
      if (this.random.chance(0.5)) service.readIndex();
    });
  }

  /**
   * True if the group must halt, because a lost disk has left it without a quorum that has its
   * data. A voter that has not received a new group yet cannot prove that, and counts as lost too.
   */
  get awaitsRecovery(): boolean {
    const { nodes } = this.stage;
    const driverOn = (node: SimulatedNode) => this.replicaOn(node)?.group.driver;
    const lost = nodes.filter((node) => {
      const driver = driverOn(node);
      return Boolean(node.refusal ?? driver?.core.state.amnesia) || driver?.repairs.isRebuilding;
    });
    const isLost = (voters: readonly NodeId[]): boolean => {
      const own = lost.filter(({ id }) => voters.includes(id));
      return 2 * own.length >= voters.length && own.some(({ disk }) => disk.isSpoiled);
    };
    const known = nodes.map((node) => driverOn(node)?.core.membership);
    return [this.invariants.committedMembership, ...known].some(
      (it) => it !== undefined && (isLost(it.voters) || isLost(it.votersOutgoing)),
    );
  }

  hasEntriesOn(node: SimulatedNode): boolean {
    const core = this.replicaOn(node)?.group.driver.core;
    return core !== undefined && core.lastIndex > core.state.bootstrapIndex;
  }

  /** Describes what has not converged on these nodes; empty if everything has. */
  whatIsStuck(nodes: readonly SimulatedNode[], voters: readonly NodeId[]): string[] {
    if (this.awaitsRecovery) return [];
    const replicas = nodes.map((node) => this.replicaOn(node));
    const views = replicas.map((replica) => this.#viewOf(replica));
    const leads = replicas.some((replica) => replica?.service.leadership?.role === 'leader');
    if (leads && new Set(views).size === 1 && replicas.every((it) => this.#isDone(it, voters))) {
      const digests = new Set(replicas.map((replica) => replica?.service.service.digest()));
      return digests.size === 1 ? [] : [`the states of group ${this.number} differ`];
    }
    return nodes.map(({ id }, at) => {
      const claim = replicas[at]?.group.transport.claimsToLead === true ? ', claims to lead' : '';
      return `group ${this.number} on node ${id}: ${views[at]}${claim}`;
    });
  }

  /** Only a leader's own reads depend on its lease alone. */
  #readOn(node: SimulatedNode): void {
    this.#onService(node, ({ service }) => {
      const leads = service.leadership?.role === 'leader';
      if (leads && service.pendingReads < PENDING_MAX) service.readIndex('lease');
    });
  }

  #isDone(replica: Replica | undefined, wanted: readonly NodeId[]): boolean {
    if (replica === undefined) return false;
    const { leadership, pendingCommands, pendingReads } = replica.service;
    const { driver, transport } = replica.group;
    // A former leader that keeps its claim does not watch its successor.
    if (transport.claimsToLead !== (driver.core.role === 'leader')) return false;
    const { voters, votersOutgoing } = driver.core.membership;
    if (voters.length !== wanted.length || votersOutgoing.length > 0) return false;
    if (!wanted.every((id) => voters.includes(id))) return false;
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

  protected replicaOn({ process }: SimulatedNode): Replica | undefined {
    return process?.groups?.replicas.get(this.number);
  }

  #onService(node: SimulatedNode, act: (replica: Replica) => void): void {
    const replica = this.replicaOn(node);
    if (replica !== undefined) node.process?.service.run(() => act(replica));
  }

  protected repeat(meanMs: number, act: () => void): void {
    this.stage.world.after(this.random.exponential(meanMs), () => {
      if (this.#isFinished) return;
      act();
      this.repeat(meanMs, act);
    });
  }
}
