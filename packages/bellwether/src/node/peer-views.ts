import { packageVersion } from '../common/release.ts';
import type { GroupReport } from '../remote/reports/group-report.ts';
import type { NodeView } from '../remote/reports/node-view.ts';
import { MessageKind } from './peer-messages.ts';
import { type PeerLinks, PeerQuery } from './peer-query.ts';
import type { FailoversJson } from './reports/failover-report.ts';

export interface ViewQuestion {
  /** Also asks an application's replica for the failovers of the default group, or a named one. */
  readonly failovers?: true | string;
}

/** Older releases send only the view and the version. */
export interface PeerAnswer {
  readonly view: NodeView;
  readonly version: string;
  readonly groups?: readonly GroupReport[];
  /** The name of an application's replica. */
  readonly name?: string;
  /** If they were asked for; null where that group is not open. */
  readonly failovers?: FailoversJson | null;
}

export type PeerViews = PeerQuery<ViewQuestion, PeerAnswer>;

/** Exchanges views over the peer connections, for nodes that have no client port to ask at. */
export function peerViews(
  links: PeerLinks,
  answer: (question: ViewQuestion) => Omit<PeerAnswer, 'version'>,
): PeerViews {
  const kinds = { question: MessageKind.viewQuestion, answer: MessageKind.viewAnswer };
  return new PeerQuery(links, kinds, (question) => ({
    ...answer(question),
    version: packageVersion(),
  }));
}
