import type { Role } from '@bellwether/raft';
import type { Network } from '../network/network.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { RandomSource } from '../random.ts';
import type { World } from '../world.ts';

/** The cluster that faults are injected into. */
export interface Victim {
  /** Injects a fault between clients and nodes. Returns false if there is nothing to break. */
  readonly disturbClients: () => boolean;
  /** Makes the node's clients send a burst of `count` requests. */
  readonly press: (node: SimulatedNode, count: number) => void;
  /** Breaks the node's client connections. */
  readonly evict: (node: SimulatedNode) => void;
  /** True if nothing else shows that one of the node's groups has had a leader. */
  readonly hasLastTrace?: (node: SimulatedNode) => boolean;
  /** Returns true once healing has begun, after which nothing may be broken. */
  readonly isOver: () => boolean;
  readonly world: World;
  readonly network: Network;
  readonly nodes: readonly SimulatedNode[];
  readonly random: RandomSource;
  /** Any number of nodes may lose data. */
  readonly hasDisasters?: boolean | undefined;
  /** Writes may be lost, if that is reported. So members may change while disks are lost. */
  readonly mayLoseWrites?: boolean | undefined;
  /** The range of clock rates. Default: the fault's own. */
  readonly clockRates?: { readonly min: number; readonly max: number };
}

/** A kind of fault. It must heal whatever it breaks after a while. */
export interface Fault {
  readonly name: string;
  /** Relative probability of being chosen. */
  readonly weight: number;
  /** Injects the fault. Returns false if there is nothing to break at the moment. */
  strike(victim: Victim): boolean;
}

export const runningNodes = ({ nodes }: Victim): SimulatedNode[] =>
  nodes.filter((node) => node.process !== undefined);

/** Returns the leader with the highest term, if there is one. */
export function leaderOf(victim: Victim): SimulatedNode | undefined {
  const termOf = (node: SimulatedNode): number => node.process?.driver.core.term ?? 0;
  const leaders = runningNodes(victim).filter((node) => roleOf(node) === 'leader');
  return leaders.toSorted((a, b) => termOf(b) - termOf(a))[0];
}

/** Returns true if the node regards `leader` as its leader. */
export const follows = (node: SimulatedNode, leader: SimulatedNode): boolean =>
  node.process?.driver.core.leaderId === leader.id;

const roleOf = (node: SimulatedNode): Role | undefined => node.process?.driver.core.role;

/** Picks a running node, with a bias towards the leader. */
export function pickRunning(victim: Victim): SimulatedNode | undefined {
  const running = runningNodes(victim);
  const leaders = running.filter((node) => roleOf(node) === 'leader');
  const choice = leaders.length > 0 && victim.random.chance(0.4) ? leaders : running;
  return choice.length === 0 ? undefined : victim.random.pick(choice);
}
