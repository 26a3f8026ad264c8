import { assert } from '../shared/assert.ts';
import { Cluster } from './cluster.ts';
import type { ClusterOptions } from './options.ts';
import { Catalogue, type CatalogueCommand, type GroupRecord } from '../service/groups/catalogue.ts';
import { type NodeConsensus, nodeConsensus } from '../service/node-consensus.ts';

/** A host's default group. Its members are the hosts, and its state is the catalogue. */
export interface CatalogueCluster {
  readonly cluster: Cluster<CatalogueCommand, GroupRecord | undefined>;
  readonly catalogue: Catalogue;
  readonly node: NodeConsensus;
}

/** Throws as `Cluster.start` does. */
export async function startCatalogue(
  node: Omit<ClusterOptions, 'stateMachine'>,
): Promise<CatalogueCluster> {
  const catalogue = new Catalogue();
  let ends: NodeConsensus | undefined;
  const options: ClusterOptions<CatalogueCommand, GroupRecord | undefined> = {
    ...node,
    // A different default, so that the directory of a plain Cluster is refused.
    clusterId: node.clusterId ?? 'bellwether-host',
    stateMachine: catalogue,
    // Only the groups serve lease reads.
    leaseReads: false,
    compareReplicas: 'off',
    checkSnapshots: false,
    // The host applies the timeout to its calls as a whole.
    requestTimeoutMs: undefined,
    limits: {},
  };
  const cluster = await Cluster.startWithConsensus(options, (settings, onEvent) => {
    ends = nodeConsensus(settings, onEvent);
    return ends.consensus;
  });
  assert(ends !== undefined, 'a started cluster has a consensus');
  return { cluster, catalogue, node: ends };
}
