import { Summary } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { MeasuredPeer } from './consensus-work.ts';

export type PeerSummaries = Map<NodeId, Summary>;

export function summaryOf(summaries: PeerSummaries, nodeId: NodeId): Summary {
  const known = summaries.get(nodeId);
  if (known !== undefined) return known;
  const summary = new Summary();
  summaries.set(nodeId, summary);
  return summary;
}

export const measuredPeers = (summaries: PeerSummaries): readonly MeasuredPeer[] =>
  [...summaries].map(([nodeId, { measured }]) => ({ nodeId, measured }));
