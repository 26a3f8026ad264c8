import { inspect } from 'node:util';
import type { Ensemble, RunningNode } from './ensemble.ts';

const NODE_COUNTS = [1, 3, 5] as const;
export type NodeCount = (typeof NODE_COUNTS)[number];

/** A node, or its ID. IDs start at 1. */
export type NodeRef = number | { readonly id: number };

/**
 * The nodes of a test, and the faults that servers, clusters and applications have in common.
 *
 * Each operation resolves when the nodes have settled: a majority, if there is one, follows one
 * leader and has caught up with it, and the other nodes know that they have no leader. Operations
 * run in the order of their calls, and reject after 30 s. If a node fails, later ones reject with
 * its error, unless it has `onFatal`.
 */
export interface TestNodes<Node> {
  /** The nodes that are running, in the order of their IDs. */
  readonly nodes: readonly Node[];
  /** The node with this ID. Throws if it is not running. */
  node(id: number): Node;
  /** Resolves with the leader. Rejects if there is no quorum. */
  leader(): Promise<Node>;
  /** Crashes a node: it does not hand over leadership, and its data stays. */
  kill(node: NodeRef): Promise<void>;
  /** Crashes the leader, and resolves with its ID for `restart`. */
  killLeader(): Promise<number>;
  /** Starts a node again from its data, after crashing it if it is running. */
  restart(node: NodeRef): Promise<Node>;
  /** Cuts off one or several nodes from the others and the witness. The default is the leader. */
  partition(nodes?: NodeRef | readonly NodeRef[]): Promise<void>;
  /** Ends all partitions. Nodes that were killed stay down. */
  heal(): Promise<void>;
  /**
   * Stops all nodes and deletes their data. It may be called more than once. Rejects, after
   * cleaning up, if a node failed during the test.
   */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export function checkNodeCount(helper: string, nodes: unknown): void {
  if (NODE_COUNTS.includes(nodes as NodeCount)) return;
  throw new TypeError(`${helper}(): nodes is ${inspect(nodes)}, but must be 1, 3 or 5`);
}

/** @typeParam View what the test sees of a node */
export abstract class BaseTestNodes<Node extends RunningNode, View> implements TestNodes<View> {
  protected readonly ensemble: Ensemble<Node>;
  protected readonly sizeOption: string = 'nodes';
  #stopping: Promise<void> | undefined;

  constructor(ensemble: Ensemble<Node>) {
    this.ensemble = ensemble;
  }

  protected abstract viewOf(node: Node): View;

  protected checkRestart?(id: number): void;

  /** Leaves nothing behind if it fails. */
  async start(): Promise<void> {
    try {
      await this.acquire();
    } catch (error) {
      await this.stop().catch(() => undefined);
      throw error;
    }
  }

  get nodes(): readonly View[] {
    return this.ensemble.running.map((node) => this.viewOf(node));
  }

  node(id: number): View {
    return this.viewOf(this.#runningNode(id));
  }

  leader(): Promise<View> {
    return this.ensemble.enqueue(async () => this.viewOf(await this.findLeader()));
  }

  kill(node: NodeRef): Promise<void> {
    return this.change(() => this.crash(this.#runningNode(node).id));
  }

  killLeader(): Promise<number> {
    return this.change(async () => {
      const { id } = await this.findLeader();
      await this.crash(id);
      return id;
    });
  }

  restart(node: NodeRef): Promise<View> {
    return this.change(async () => {
      const id = this.#idOf(node);
      this.checkRestart?.(id);
      await this.crash(id);
      return this.viewOf(await this.ensemble.startNode(id));
    });
  }

  partition(nodes?: NodeRef | readonly NodeRef[]): Promise<void> {
    return this.change(async () => {
      const given = nodes === undefined ? [await this.findLeader()] : [nodes].flat();
      const ids = new Set(given.map((node) => this.#idOf(node)));
      const { length } = this.ensemble.ids;
      if (length === 1)
        throw new Error(`a partition between nodes needs the option \`${this.sizeOption}: 3\``);
      if (ids.size === 0 || ids.size === length) {
        throw new Error('partition() takes the nodes of one side: at least one, and not all');
      }
      this.ensemble.separate([...ids]);
    });
  }

  heal(): Promise<void> {
    return this.change(async () => this.healNetwork());
  }

  stop(): Promise<void> {
    // Only the first call reports a failure, so that a test can expect it and still use `using`.
    if (this.#stopping !== undefined) return this.#stopping.catch(() => undefined);
    this.#stopping = this.release();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Runs an operation after those that were called before it, and waits for its effects. */
  protected change<Result>(operation: () => Promise<Result>): Promise<Result> {
    return this.ensemble.enqueue(async () => {
      const result = await operation();
      await this.settle();
      return result;
    });
  }

  protected async findLeader(): Promise<Node> {
    const { ensemble } = this;
    let leader: Node | undefined;
    await ensemble.waitFor('a leader', () => {
      ({ leader } = ensemble);
      return leader !== undefined || ensemble.isDown;
    });
    if (leader !== undefined) return leader;
    throw new Error(`there is no leader (${ensemble.describe()}): call restart() or heal() first`);
  }

  protected settle(): Promise<void> {
    return this.ensemble.settle();
  }

  protected crash(id: number): Promise<void> {
    return this.ensemble.kill(id);
  }

  protected healNetwork(): void {
    this.ensemble.heal();
  }

  protected acquire(): Promise<void> {
    return this.ensemble.start();
  }

  protected release(): Promise<void> {
    return this.ensemble.stop();
  }

  #runningNode(given: NodeRef): Node {
    const id = this.#idOf(given);
    const node = this.ensemble.runningNode(id);
    if (node !== undefined) return node;
    this.ensemble.checkUsable();
    throw new Error(`node ${id} is not running: call restart(${id}) first`);
  }

  #idOf(node: NodeRef): number {
    const { ids } = this.ensemble;
    const id = typeof node === 'object' && node !== null ? node.id : node;
    if (ids.includes(id)) return id;
    const given = inspect(id ?? node, { depth: -1 });
    throw new TypeError(`expected a node or one of the IDs ${ids.join(', ')}, but got ${given}`);
  }
}
