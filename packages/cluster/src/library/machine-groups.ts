/* The replicas of groups that run state machines, in a ClusterHost or an application. */
import { type GroupRecord, livesOn } from '../service/groups/catalogue.ts';
import type { GroupKeeper } from '../service/groups/group-keeper.ts';
import { ClusterError } from '../shared/errors.ts';
import { Cluster } from './cluster.ts';
import type { ClusterOptions } from './options.ts';

export type AnyGroup = Cluster<unknown, unknown, unknown>;
export type AnyGroupOptions = ClusterOptions<unknown, unknown, unknown>;

/** The replica may have failed, and still be closing. */
export function findMachine(keeper: GroupKeeper, name: string): AnyGroup | undefined {
  const replica = keeper.find(name);
  return replica instanceof Cluster ? replica : undefined;
}

/**
 * Returns this node's replica, and starts it if there is none.
 *
 * @param onWarning receives the events that need an operator, in place of `onEvent`
 * @throws ClusterError NO_GROUP
 */
export function openMachine(
  keeper: GroupKeeper,
  group: GroupRecord,
  optionsOf: () => AnyGroupOptions,
  onWarning?: (text: string) => void,
): Promise<AnyGroup> {
  const { nodeId } = keeper.node.consensus;
  if (!livesOn(group, nodeId)) {
    const where = `is placed on nodes ${group.nodes?.join(', ')}, not on node ${nodeId}`;
    throw new ClusterError('NO_GROUP', `group ${group.name} ${where}`);
  }
  return (
    (keeper.replicaOf(group) as Promise<AnyGroup> | undefined) ??
    keeper.open(group, async (consensusOf) => {
      // A group has no port of its own.
      const options = { ...optionsOf(), tls: undefined, secret: undefined, allowPlaintext: true };
      return Cluster.startWithConsensus(options, consensusOf, { id: group.id, onWarning });
    })
  );
}
