import type { ChaosCluster } from '../nodes/chaos-cluster.ts';
import type { ChaosNode } from '../nodes/chaos-node.ts';
import type { Strike } from './schedule.ts';

/** The context of one fault injection. */
export interface Scene {
  readonly cluster: ChaosCluster;
  readonly strike: Strike;
  /** A running node: the intended target, or a substitute. */
  readonly node: ChaosNode;
  /** Returns true once healing has begun. Long-running faults must check it. */
  readonly isOver: () => boolean;
}

/** Undoes a fault. */
export type Heal = () => Promise<void>;

/** Injects a fault, and resolves with the function that heals it. */
export type Begin = (scene: Scene) => Promise<Heal>;

export const NOTHING_TO_HEAL: Heal = () => Promise.resolve();
