import type { NodeId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import type { ConsensusClient } from '../../service/channel/consensus-client.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import type { Divergence, ReplicaComparison } from './replica-comparison.ts';

interface GuardOptions {
  readonly comparison: ReplicaComparison;
  readonly consensus: Pick<ConsensusClient, 'nodeId' | 'sendToPeers' | 'every' | 'rebuild'>;
  readonly onDivergence: (divergence: Divergence, message: string) => void;
  /** This node has diverged and will receive the majority's state. */
  readonly onRebuild: () => void;
  /** This node has diverged and must stop. */
  readonly onOutvoted: (error: ClusterError) => void;
}

/**
 * Periodically sends this node's hashes to its peers, and acts on any divergence.
 *
 * @returns a function that stops it
 */
export function guardReplicas(options: GuardOptions): () => void {
  const { comparison, consensus, onDivergence, onRebuild, onOutvoted } = options;
  return consensus.every(EMBEDDING_LIMITS.comparisonMs, () => {
    const report = comparison.report();
    if (report !== undefined) consensus.sendToPeers(report);
    const divergence = comparison.judge();
    if (divergence === undefined) return;
    const finding = describe(consensus.nodeId, divergence);
    const isOutvoted = divergence.verdict === 'outvoted';
    const isRebuilt = isOutvoted && consensus.rebuild(finding, comparison.majority);
    const message = `${finding}. ${CONSEQUENCES[isRebuilt ? 'rebuilt' : divergence.verdict]}`;
    if (isRebuilt) onRebuild();
    onDivergence(divergence, message);
    if (isOutvoted && !isRebuilt) onOutvoted(new ClusterError('DIVERGED', message));
  });
}

function describe(nodeId: NodeId, { index, kind, differing }: Divergence): string {
  const others = `node${differing.length === 1 ? '' : 's'} ${differing.join(', ')}`;
  const what =
    kind === 'result'
      ? `the command at index ${index} had a different result on node ${nodeId} than on ${others}`
      : `the state after index ${index} differs between node ${nodeId} and ${others}`;
  return (
    `${what}: the state machine is not deterministic (it uses a clock, randomness, local state, or data that ` +
    `snapshot() omits), or the nodes run different versions of it`
  );
}

const CONSEQUENCES: Readonly<Record<Divergence['verdict'] | 'rebuilt', string>> = {
  rebuilt: 'This node differs from the majority, so it rebuilds its state from theirs',
  outvoted:
    'This node differs from the majority, so it has stopped. Move its data directory away once the ' +
    'state machine is fixed: the node then copies its state from the others',
  outvotes: 'A majority agrees with this node: the other node will rebuild its state or stop',
  undecided: 'There is no majority, so all nodes continue with different states',
};
