import type { Consensus, Service } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import type { Disturbances } from './invariants/stable-leader.ts';
import type { SimulatedNode } from './node/simulated-node.ts';
import type { Conditions } from './conditions.ts';
import type { RandomSource } from './random.ts';
import type { ClusterSettings } from './settings.ts';
import type { SimulatedThread } from './thread.ts';
import type { World } from './world.ts';

/** The environment of a service: its node's clocks and its process's service thread. */
export interface ServicePlace {
  readonly nodeId: NodeId;
  /** The cluster's initial members. */
  readonly members: readonly NodeId[];
  readonly thread: SimulatedThread;
  readonly conditions: Conditions;
  readonly random: RandomSource;
  /** Monotonic time, at the rate of the machine's clock. */
  nowMs(): number;
  /** The machine's wall-clock time in ms since the Unix epoch. */
  wallMs(): number;
  /**
   * Runs `action` on the service thread every `intervalMs` until the returned function is called.
   */
  every(intervalMs: number, action: () => void): () => void;
  note(text: string): void;
}

/** A service that can be simulated. Equal states must have equal digests. */
export interface SimulatedService extends Service {
  digest(): string;
  /** @deprecated `createService` is given the consensus. Called once, before anything else. */
  attach?(consensus: Consensus): void;
  /** Called when the process ends. The kernel closes its connections, except after a power loss. */
  onProcessEnded?(how: 'kill' | 'power'): void;
}

/** The parts of the simulation that clients can access. */
export interface Stage {
  readonly world: World;
  readonly settings: ClusterSettings;
  readonly nodes: readonly SimulatedNode[];
  readonly disturbances: Disturbances;
  readonly random: RandomSource;
}

/** Number of client operations, by the outcome that the client saw. */
export interface OperationCounts {
  readonly done: number;
  readonly failed: number;
  readonly indeterminate: number;
}

/** The workload: clients that use the replicated service and verify its responses. */
export interface Clients {
  start(): void;
  /** Called after all faults have healed. Each client issues a final request to wait for. */
  finish(): void;
  /** Describes each operation that is still pending; empty if there is none. */
  whatIsStuck(): readonly string[];
  /** Describes the named groups that have not converged on these nodes. */
  whatIsStuckOn?(nodes: readonly SimulatedNode[]): readonly string[];
  /** Verifies the history once nothing is pending. Throws a Violation. */
  check(): void;
  readonly counts: OperationCounts;
  /** Makes the node's clients send a burst of `count` requests. */
  press(node: SimulatedNode, count: number): void;
  /** Breaks the node's client connections. */
  evict?(node: SimulatedNode): void;
  /** True if nothing else shows that one of the node's groups has had a leader. */
  hasLastTrace?(node: SimulatedNode): boolean;
  /** Injects a fault between clients and nodes. Returns false if there is nothing to break. */
  disturb?(random: RandomSource): boolean;
}

/** A replicated service together with its workload. */
export interface Application {
  readonly name: string;
  /** True if the nodes host named groups, which the clients open. */
  readonly hasGroups?: boolean;
  /** True if any number of nodes may lose their data. The service must be a Register. */
  readonly hasDisasters?: boolean;
  /** True if the run ends with links that stay cut: see PartialPartitions. */
  readonly hasPartialPartitions?: boolean;
  /** True if the nodes have a witness, which has faults of its own. */
  readonly hasWitness?: boolean;
  /** True if the service reads its node's status. */
  readonly needsStatus?: boolean;
  /** Creates the service of one process. `consensus` is always given, and is started with it. */
  createService(place: ServicePlace, consensus?: Consensus): SimulatedService;
  createClients(stage: Stage): Clients;
}
