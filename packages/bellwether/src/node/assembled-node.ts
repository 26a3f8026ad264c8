import type { ConsensusClient, NodeConsensus } from '@bellwether/cluster/internal';
import { NodeGroups } from './groups/node-groups.ts';
import type { ProtocolService } from './protocol-service.ts';
import { Replica, type ReplicaOptions } from './replica.ts';
import { SYSTEM, type System } from './system.ts';

export interface AssemblyOptions<S extends ProtocolService>
  extends NodeConsensus, Omit<ReplicaOptions, 'consensus' | keyof System> {
  readonly createService: (replica: Replica) => S;
  readonly system?: Partial<System> | undefined;
  /** The voters of an application's group that keep their votes when they stop. */
  readonly votersKept?: number | undefined;
}

/**
 * A node without its listeners: the consensus, the default group and the named groups. A server, a
 * replica of an application and a test server each run one.
 */
export class AssembledNode<S extends ProtocolService> {
  readonly consensus: ConsensusClient;
  readonly defaultGroup: Replica<S>;
  readonly groups: NodeGroups<S>;

  constructor(options: AssemblyOptions<S>) {
    const { consensus, settings, log, resources, createService, system } = options;
    const node = {
      ...options.node,
      groups: () => this.groups.figures(),
      groupReports: () => this.groups.report(),
      peerGroups: () => this.groups.peers.fetch(),
    };
    const onFatal = (error: Error): void => {
      options.onFatal(error);
      this.#abandon();
    };
    this.consensus = consensus;
    this.defaultGroup = new Replica(
      { ...SYSTEM, ...system, consensus, settings, log, node, resources, onFatal },
      createService,
    );
    this.groups = new NodeGroups({ ...options, defaultGroup: this.defaultGroup });
  }

  /** Opens the data. The named groups wait for `groups.start`. @throws as `Cluster.start` */
  async start(): Promise<void> {
    await this.consensus.start(this.defaultGroup);
    this.defaultGroup.onConsensusStarted();
  }

  /** Stops without handing over, and without answering the requests in flight. */
  async halt(): Promise<void> {
    this.#abandon();
    // A durable state is closed while this node has the lock of the data directory.
    await this.groups.keeper.stop();
    await this.consensus.stop();
  }

  #abandon(): void {
    this.defaultGroup.abandon();
    this.groups.abandon();
  }
}
