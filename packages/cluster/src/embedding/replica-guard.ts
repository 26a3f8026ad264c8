import type { NodeId } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import type { ConsensusClient } from '../channel/consensus-client.ts';
import { EMBEDDING_LIMITS } from './limits.ts';
import type { Divergence, ReplicaComparison } from './replica-comparison.ts';

interface GuardOptions {
  readonly comparison: ReplicaComparison;
  readonly consensus: Pick<ConsensusClient, 'nodeId' | 'sendToPeers' | 'every' | 'rebuild'>;
  readonly onDivergence: (divergence: Divergence, message: string) => void;
  /** This node is wrong, and gets the majority's state. */
  readonly onRebuild: () => void;
  /** This node is wrong, and has to stop. */
  readonly onOutvoted: (error: ClusterError) => void;
}

/**
 * Tells the others what this node's state machine came to, again and again, and acts on what it
 * hears.
 *
 * @returns ends it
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
      ? `the command at index ${index} had another result on node ${nodeId} than on ${others}`
      : `the state behind index ${index} is another on node ${nodeId} than on ${others}`;
  return (
    `${what}: the state machine is not deterministic (a clock, chance, something local, or what ` +
    `snapshot() left out), or the nodes run different versions of it`
  );
}

const CONSEQUENCES: Readonly<Record<Divergence['verdict'] | 'rebuilt', string>> = {
  rebuilt: 'A majority agrees on another one, so this node rebuilds its state from theirs',
  outvoted:
    'A majority agrees on another one, so this node has stopped. Move its data directory away when the ' +
    'state machine is repaired: its state is then built from the others',
  outvotes: 'A majority agrees with this node: the other will rebuild its state, or stop',
  undecided: 'Nobody has a majority, so all go on, with states that differ',
};
