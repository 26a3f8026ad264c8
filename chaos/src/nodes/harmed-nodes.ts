import { setTimeout as sleep } from 'node:timers/promises';
import { POLL_MS } from '../limits.ts';
import type { ChaosNode } from './chaos-node.ts';

/** The nodes whose data is lost or damaged. A cluster has to survive a minority of them. */
export class HarmedNodes {
  readonly #harmedMax: number;
  readonly #ports: readonly number[];
  readonly #harmed = new Set<ChaosNode>();

  /** @param ports the client port of each group */
  constructor(nodes: number, ports: readonly number[]) {
    this.#harmedMax = Math.floor((nodes - 1) / 2);
    this.#ports = ports;
  }

  mayHarm(node: ChaosNode): boolean {
    return !this.#harmed.has(node) && this.#harmed.size < this.#harmedMax;
  }

  /** The node counts as harmed until `isPresent` is false, and it then votes in every group. */
  add(node: ChaosNode, isPresent: () => boolean): void {
    this.#harmed.add(node);
    void this.#watch(node, isPresent);
  }

  /** Stops tracking all nodes. */
  clear(): void {
    this.#harmed.clear();
  }

  async #watch(node: ChaosNode, isPresent: () => boolean): Promise<void> {
    while (this.#harmed.has(node)) {
      if (!isPresent() && (await this.#votes(node))) this.#harmed.delete(node);
      else await sleep(POLL_MS);
    }
  }

  async #votes(node: ChaosNode): Promise<boolean> {
    if (!node.isActive) return false;
    const modes = await Promise.all(this.#ports.map((port) => node.mode(port)));
    return modes.every((mode) => mode === 'leader' || mode === 'follower');
  }
}
