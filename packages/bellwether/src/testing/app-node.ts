import { randomBytes } from 'node:crypto';
import { onceAborted, realTime } from '@bellwether/basics';
import {
  ClusterError,
  type ConsensusClient,
  type FormationEnvironment,
  type Leadership,
  type NodeStatus,
} from '@bellwether/cluster/internal';
import { type App, openApp } from '../app/app.ts';
import { EmbeddedBackend } from '../app/embedded/embedded-backend.ts';
import { type Platform, REAL_PLATFORM } from '../app/embedded/platform.ts';
import { loggerFor } from '../app/log.ts';
import { type JoinOptions, settingsOf } from '../app/options.ts';
import { HOST_PROCESS } from '../app/process/host-process.ts';
import { type NodePlan, type RunningNode, WAIT_MS_MAX } from './ensemble.ts';
import { partitionedWitness } from './witness-link.ts';

export interface AppNodeOptions {
  readonly join: JoinOptions;
  readonly setup: ((app: App, id: number) => unknown) | undefined;
}

/** A replica of an application inside the test's process, which ignores the environment. */
export class AppNode implements RunningNode {
  readonly id: number;
  /** What the test sees: the result of `setup`, with `id` and `app`. */
  view: object = {};
  failure: Error | undefined;
  readonly #app: App;
  readonly #backend: EmbeddedBackend;
  readonly #consensus: ConsensusClient;

  private constructor(id: number, app: App, backend: EmbeddedBackend, consensus: ConsensusClient) {
    this.id = id;
    this.#app = app;
    this.#backend = backend;
    this.#consensus = consensus;
    app.once('close', () => (this.failure ??= new ClusterError('STOPPED', 'it was closed')));
  }

  static async start(plan: NodePlan, { join, setup }: AppNodeOptions): Promise<AppNode> {
    const node = await AppNode.#join(plan, join);
    const { id, signal } = plan;
    const stopListening = signal && onceAborted(signal, () => void node.stop());
    try {
      signal?.throwIfAborted();
      node.view = { ...((await setup?.(node.#app, id)) as object), id, app: node.#app };
      return node;
    } catch (error) {
      await node.stop();
      throw error;
    } finally {
      stopListening?.();
    }
  }

  static async #join(plan: NodePlan, given: JoinOptions): Promise<AppNode> {
    const { id, dataDir, peers } = plan;
    const late = new AbortController();
    const signal = AbortSignal.any([late.signal, ...(plan.signal ? [plan.signal] : [])]);
    const replicaName = `replica-${id}`;
    const witness = partitionedWitness(given.witness, plan);
    const settings = settingsOf(
      { ...given, replicaName, port: peers[id - 1]!.port, dataDir, signal, witness },
      {},
    );
    const log = loggerFor(settings.log ?? false);
    const replica = { id: randomBytes(8).toString('hex'), name: replicaName };
    let consensus: ConsensusClient | undefined;
    const platform = platformOf(plan, (created) => (consensus = created));
    const timer = realTime.setTimeout(() => late.abort(), WAIT_MS_MAX);
    const backend = await EmbeddedBackend.start(settings, replica, log, platform).finally(() =>
      realTime.clearTimeout(timer),
    );
    try {
      return new AppNode(id, await openApp(backend, { ...settings, log }), backend, consensus!);
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  get leadership(): Leadership {
    const { leadership } = this.#consensus.status;
    const isConnected = this.#app.client.state === 'connected';
    return { ...leadership, isServing: leadership.isServing && isConnected };
  }

  get status(): NodeStatus {
    return this.#consensus.status;
  }

  get appliedIndex(): number {
    return this.#consensus.status.raft.commitIndex;
  }

  /** The databases and state machines that run here, with their names. */
  get groups() {
    const all = this.#backend.groups?.all ?? [];
    return all.flatMap(({ name, cluster }) =>
      cluster && !cluster.failure ? [{ name, cluster }] : [],
    );
  }

  /** The program's jobs share the test's process, so they are told to stop, and not awaited. */
  async stop(): Promise<void> {
    this.failure ??= new ClusterError('STOPPED', `replica ${this.id} was killed`);
    this.#app.removeAllListeners('error').on('error', () => undefined);
    await this.#backend.halt(this.failure);
    await this.#app.client.close();
    void this.#app.close();
  }
}

/** Gives the replica the plan's id, and subjects its connections and probes to partitions. */
function platformOf(plan: NodePlan, onConsensus: (created: ConsensusClient) => void): Platform {
  const { id, peers, partitionTable } = plan;
  const adapt = (real: FormationEnvironment): FormationEnvironment => ({
    ...real,
    newNodeId: () => id,
    probe(address, request, onDone) {
      const other = peers.find(({ port }) => port === address.port)?.id ?? id;
      if (partitionTable[other] === partitionTable[id]) real.probe(address, request, onDone);
      else realTime.setImmediate(() => onDone('silent'));
    },
  });
  return {
    ...REAL_PLATFORM,
    // The end of the test's process is no crash of this replica.
    process: { ...HOST_PROCESS, watch: () => ({ recentError: undefined, close() {} }) },
    createNode: (options) => REAL_PLATFORM.createNode({ ...options, adapt }),
    createConsensus(options, onEvent) {
      const created = REAL_PLATFORM.createConsensus({ ...options, partitionTable }, onEvent);
      onConsensus(created.consensus);
      return created;
    },
  };
}
