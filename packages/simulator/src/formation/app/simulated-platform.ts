import type {
  ConsensusClient,
  ConsensusOptions,
  DiscoveredNodeOptions,
  Service,
} from '@bellwether/cluster/internal';
import type { Platform, Replica, ReplicaNode, ZookeeperServer } from 'bellwether/internal';
import type { SimulatedService } from '../../application.ts';
import type { SimulatedReplica } from '../simulated-replica.ts';
import { GroupChannels } from '@bellwether/cluster/internal';
import type { ConsensusChannel } from '@bellwether/cluster/testing';

/** The simulation seeds `Math.random`, which replaces the zeros. */
const UUID = '00000000-0000-4000-8000-000000000000';

/** Gives the production backend of `joinCluster` a simulated formation and consensus. */
export function simulatedPlatform(replica: SimulatedReplica): Platform {
  return {
    createNode: (options) => nodeOf(replica, options),
    createConsensus: (consensusOptions) => ({
      consensus: consensusOf(replica, consensusOptions),
      consensusOptions,
      // These replicas open no groups, so nothing is ever sent.
      channels: new GroupChannels({} as ConsensusChannel),
    }),
    // Session passwords and the names of znodes are part of the log, and so of its checksums.
    system: { randomBytes: (count) => new Uint8Array(count).fill(1) },
    uuid: () => UUID.replaceAll('0', () => Math.floor(16 * Math.random()).toString(16)),
    saveState: () => Promise.resolve('a file'),
    processNowMs: () => replica.clock.nowMs(),
  };
}

function nodeOf(replica: SimulatedReplica, options: DiscoveredNodeOptions): ReplicaNode {
  const { signal } = options.options;
  const formation = replica.form({
    settings: { holdMs: options.holdMs },
    startNode({ id, cluster, members: peers, start, tokenFloor }, onDone) {
      const setup = { id, clusterId: cluster.id, peers, start, dataDir: options.dataDir };
      options
        .startNode(setup, undefined, tokenFloor)
        .then(onDone, (error: Error) => formation.fail(error));
    },
    stopNode: () => void options.stopNode?.(),
  });
  return {
    async start() {
      const isOver = (): boolean => formation.problem === undefined || signal?.aborted === true;
      await new Promise<void>((resolve) => formation.when(isOver, resolve));
      if (formation.failure !== undefined) throw formation.failure;
      signal?.throwIfAborted();
    },
    leave: () => new Promise((resolve) => formation.leave(resolve)),
    fail: (error) => formation.fail(error),
    releaseDirectory: () => undefined,
    renewCertificates: () => undefined,
    get problem() {
      return formation.problem;
    },
    get failure() {
      return formation.failure;
    },
  };
}

/** A simulated node starts with its service, but a server is constructed with its consensus. */
function consensusOf(replica: SimulatedReplica, options: ConsensusOptions): ConsensusClient {
  const service = {} as SimulatedService;
  const consensus = replica.startNode(service, options);
  const { node } = replica;
  consensus.start = (given) => {
    Object.assign(service, delegateTo(given as Replica<ZookeeperServer>));
    return new Promise((resolve) => (consensus.onStatus = resolve));
  };
  consensus.stop = async () => (replica.node === node ? replica.stopNode() : undefined);
  return consensus;
}

function delegateTo(server: Replica<ZookeeperServer>): SimulatedService {
  const events = Object.getOwnPropertyNames(Object.getPrototypeOf(server))
    .filter((name) => name.startsWith('on') || name === 'beginSnapshot')
    .map((name) => [name, (Reflect.get(server, name) as () => unknown).bind(server)]);
  const { coordinator } = server.service;
  return {
    ...(Object.fromEntries(events) as Service),
    digest: () => `${coordinator.lastAppliedIndex}:${coordinator.digest()}`,
  };
}
