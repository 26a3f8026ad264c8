import { packageVersion } from '../common/release.ts';
import type { GroupReport } from '../remote/reports/group-report.ts';
import type { NodeView } from '../remote/reports/node-view.ts';
import { MessageKind } from './peer-messages.ts';
import { type PeerLinks, PeerQuery } from './peer-query.ts';

/** Older releases send only the view and the version. */
interface PeerAnswer {
  readonly view: NodeView;
  readonly version: string;
  readonly groups?: readonly GroupReport[];
  /** The name of an application's replica. */
  readonly name?: string;
}

export type PeerViews = PeerQuery<object, PeerAnswer>;

/** Exchanges views over the peer connections, for nodes that have no client port to ask at. */
export function peerViews(links: PeerLinks, answer: () => Omit<PeerAnswer, 'version'>): PeerViews {
  const kinds = { question: MessageKind.viewQuestion, answer: MessageKind.viewAnswer };
  return new PeerQuery(links, kinds, () => ({ ...answer(), version: packageVersion() }));
}
