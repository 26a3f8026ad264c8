import { packageVersion } from '../common/release.ts';
import type { NodeView } from '../remote/reports/node-view.ts';
import { MessageKind } from './peer-messages.ts';
import { PeerQuery } from './peer-query.ts';
import type { Replica } from './replica.ts';

export type PeerViews = PeerQuery<object, { readonly view: NodeView; readonly version: string }>;

/** Exchanges views over the peer connections, for nodes that have no client port to ask at. */
export function peerViews(replica: Replica): PeerViews {
  const kinds = { question: MessageKind.viewQuestion, answer: MessageKind.viewAnswer };
  return new PeerQuery(replica, kinds, () => ({ view: replica.view(), version: packageVersion() }));
}
