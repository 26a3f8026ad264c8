import { Cluster, type ClusterOptions, type StateMachine } from '@bellwether/cluster';
import { ConsensusClient, type MakeConsensus } from '@bellwether/cluster/internal';
import { Ensemble, type NodePlan } from './ensemble.ts';
import { BaseTestNodes, checkNodeCount, type NodeCount, type TestNodes } from './test-nodes.ts';
import { partitionedWitness } from './witness-link.ts';

const CHOSEN_OPTIONS = ['id', 'peers', 'start', 'dataDir', 'dataLogDir', 'clusterId'] as const;

/** The options of `Cluster.start`, for all nodes, without those that the helper chooses. */
export interface TestClusterOptions<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> extends Omit<ClusterOptions, (typeof CHOSEN_OPTIONS)[number] | 'stateMachine'> {
  /** Returns a new, empty state machine. It is called whenever a node starts or restarts. */
  readonly stateMachine: (id: number) => StateMachine<Command, Result, Query, Answer>;
  /** Two need a `witness`. Default: 3. */
  readonly nodes?: NodeCount | 2;
}

/** Nodes that run the test's state machine. Each is an ordinary `Cluster`. */
export interface TestCluster<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> extends TestNodes<Cluster<Command, Result, Query, Answer>> {
  /** Closes all connections between the nodes, until each has lost its leader. They reconnect. */
  dropConnections(): Promise<void>;
}

/**
 * Starts a cluster in this process, on free loopback ports and in a temporary directory. Resolves
 * when every node serves.
 *
 * @throws TypeError for an invalid option; otherwise what `Cluster.start` throws
 * @example
 * ```ts
 * import { valueCodec, valueRestore, valueSnapshot } from 'bellwether';
 * import { startTestCluster } from 'bellwether/testing';
 *
 * class Total {
 *   codec = valueCodec<number>();
 *   total = 0;
 *   apply = (amount: number) => (this.total += amount);
 *   snapshot = () => valueSnapshot(this.total);
 *   restore = () => valueRestore((total: number) => (this.total = total));
 * }
 *
 * const cluster = await startTestCluster({ stateMachine: () => new Total() });
 * await cluster.node(1).propose(5);
 * await cluster.killLeader();
 * console.log(await (await cluster.leader()).propose(2)); // 7
 * await cluster.stop();
 * ```
 */
export async function startTestCluster<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
>(
  options: TestClusterOptions<Command, Result, Query, Answer>,
): Promise<TestCluster<Command, Result, Query, Answer>> {
  checkOptions(options);
  const { nodes = 3, stateMachine, ...shared } = options;
  if (nodes !== 2 || shared.witness === undefined) checkNodeCount('startTestCluster', nodes);
  const used = new WeakSet<object>();
  const ensemble = new Ensemble(nodes, async (plan) => {
    const machine = stateMachine(plan.id);
    if (used.has(machine)) {
      throw new TypeError('startTestCluster(): stateMachine must return a new object on each call');
    }
    if (Object(machine) === machine) used.add(machine);
    return startNode(plan, { ...shared, stateMachine: machine });
  });
  const cluster = new RunningTestCluster(ensemble);
  await cluster.start();
  return cluster;
}

function checkOptions(options: { readonly stateMachine: unknown } | undefined): void {
  const factory = options?.stateMachine;
  if (typeof factory !== 'function' || /^class\b/.test(String(factory))) {
    throw new TypeError(
      'startTestCluster(): stateMachine must be a function that returns a new state machine, ' +
        'such as `() => new Accounts()`',
    );
  }
  const chosen = [...CHOSEN_OPTIONS, 'nodeId', 'join'].find((name) => name in options!);
  if (chosen === undefined) return;
  throw new TypeError(`startTestCluster() chooses ${chosen} itself: remove that option`);
}

async function startNode<Command, Result, Query, Answer>(
  { partitionTable, onFailed, signal: _signal, ...place }: NodePlan,
  given: Omit<ClusterOptions<Command, Result, Query, Answer>, 'id' | 'peers' | 'dataDir'>,
): Promise<Cluster<Command, Result, Query, Answer>> {
  const options: ClusterOptions<Command, Result, Query, Answer> = {
    ...given,
    ...place,
    witness: partitionedWitness(given.witness, { ...place, partitionTable }),
    onFatal: given.onFatal ?? onFailed,
  };
  let client: ConsensusClient | undefined;
  const makeConsensus: MakeConsensus = (consensus, onEvent) => {
    client = new ConsensusClient({ ...consensus, partitionTable }, onEvent);
    return client;
  };
  const cluster = await Cluster.startWithConsensus(options, makeConsensus);
  client?.useWitness(options.witness);
  return cluster;
}

class RunningTestCluster<Command, Result, Query, Answer>
  extends BaseTestNodes<
    Cluster<Command, Result, Query, Answer>,
    Cluster<Command, Result, Query, Answer>
  >
  implements TestCluster<Command, Result, Query, Answer>
{
  dropConnections(): Promise<void> {
    return this.change(() => this.ensemble.interrupt());
  }

  protected viewOf(
    node: Cluster<Command, Result, Query, Answer>,
  ): Cluster<Command, Result, Query, Answer> {
    return node;
  }
}
