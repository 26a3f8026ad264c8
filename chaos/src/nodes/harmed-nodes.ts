import type { ChaosNode } from './chaos-node.ts';

/** The nodes whose data is lost or damaged. A minority of them is all that a cluster must survive. */
export class HarmedNodes {
  readonly #harmedMax: number;
  readonly #ports: readonly number[];
  /** For each, whether the harm is still being done or still lies on its disk. */
  readonly #harmed = new Map<ChaosNode, () => boolean>();

  /** @param ports the client port of each group */
  constructor(nodes: number, ports: readonly number[]) {
    this.#harmedMax = Math.floor((nodes - 1) / 2);
    this.#ports = ports;
  }

  /**
   * The node counts as harmed until `isPresent` is false and it votes in every group.
   *
   * @returns false if that would be more than a minority, or it is harmed already
   */
  async admit(node: ChaosNode, isPresent: () => boolean): Promise<boolean> {
    for (const [each, isStill] of [...this.#harmed]) {
      const isOver = !isStill() && (await this.#votes(each));
      if (isOver && this.#harmed.get(each) === isStill) this.#harmed.delete(each);
    }
    if (this.#harmed.has(node) || this.#harmed.size >= this.#harmedMax) return false;
    this.#harmed.set(node, isPresent);
    return true;
  }

  async #votes(node: ChaosNode): Promise<boolean> {
    if (!node.isRunning) return false;
    const modes = await Promise.all(this.#ports.map((port) => node.mode(port)));
    return modes.every((mode) => mode === 'leader' || mode === 'follower');
  }
}
