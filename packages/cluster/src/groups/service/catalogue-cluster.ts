import { assert } from '../../assert.ts';
import { ConsensusClient } from '../../channel/consensus-client.ts';
import { WorkerChannel } from '../../channel/worker-channel.ts';
import { Cluster } from '../../cluster.ts';
import { withConsensus } from '../../embedding/assembly.ts';
import type { ClusterOptions } from '../../options.ts';
import { Catalogue, type CatalogueCommand, type GroupRecord } from './catalogue.ts';
import { GroupChannels } from './group-channels.ts';

/** A host's group without a name. Its members are the hosts, its state is the catalogue. */
export interface CatalogueCluster {
  readonly cluster: Cluster<CatalogueCommand, GroupRecord | undefined>;
  readonly catalogue: Catalogue;
  readonly channels: GroupChannels;
  readonly unnamed: ConsensusClient;
}

/** Throws as `Cluster.start` does. */
export async function startCatalogue(
  node: Omit<ClusterOptions, 'stateMachine'>,
): Promise<CatalogueCluster> {
  const catalogue = new Catalogue();
  let ends: Pick<CatalogueCluster, 'channels' | 'unnamed'> | undefined;
  const options: ClusterOptions<CatalogueCommand, GroupRecord | undefined> = {
    ...node,
    // So that the directory of a plain cluster is refused by its name.
    clusterId: node.clusterId ?? 'bellwether-host',
    stateMachine: catalogue,
    compareReplicas: 'off',
    checkSnapshots: false,
    // The host applies it to its calls as a whole.
    requestTimeoutMs: undefined,
    limits: {},
  };
  const cluster = await Cluster.start(
    withConsensus(options, (settings, onEvent) => {
      const channels = new GroupChannels(new WorkerChannel(settings));
      ends = { channels, unnamed: new ConsensusClient(settings, onEvent, channels) };
      return ends.unnamed;
    }),
  );
  assert(ends !== undefined, 'a started cluster has a consensus');
  return { cluster, catalogue, ...ends };
}
