import { askWord } from '../ask-word.ts';
import { viewWithCodes } from '../older-reports.ts';
import { PEER_GROUPS_WORD, type RelayedReport } from '../reports/node-view.ts';
import { leftMs, type ServerAnswer } from '../server-answer.ts';

/**
 * The reports of the nodes that are unreachable from here, fetched through one that hears from
 * them. Never rejects: without a report, a node is judged by what others know.
 */
export async function relayedReports(
  answers: readonly ServerAnswer[],
  untilMs: number,
): Promise<readonly RelayedReport[]> {
  const isUnasked = ({ node }: { readonly node: number }): boolean =>
    answers.every(({ view }) => view?.node !== node);
  // Only the default group's port lists groups, and relays.
  const relay = answers.find(({ view, groups }) => {
    return groups && view?.peers.some((peer) => peer.connected && isUnasked(peer));
  });
  if (relay === undefined) return [];
  try {
    const text = await askWord(relay.server, PEER_GROUPS_WORD, leftMs(untilMs));
    const { peers, unanswered = [] } = JSON.parse(text) as {
      peers: RelayedReport[];
      unanswered?: number[];
    };
    return [
      ...peers.map((it) => (it.view ? { ...it, view: viewWithCodes(it.view) } : it)),
      ...unanswered.map((node) => ({ node })),
    ].filter(isUnasked);
  } catch {
    return [];
  }
}
