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
    const { server, hidesView } = relay;
    const text = await (hidesView && server.askPrivately
      ? server.askPrivately(PEER_GROUPS_WORD, leftMs(untilMs))
      : askWord(server, PEER_GROUPS_WORD, leftMs(untilMs)));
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

/** Completes the answers of servers that hide their views, if these have arrived another way. */
export function withHiddenViews(
  answers: readonly ServerAnswer[],
  relayed: readonly RelayedReport[],
): readonly ServerAnswer[] {
  return answers.map((answer) => {
    if (answer.hidesView !== true || answer.view !== undefined) return answer;
    const { view, groups } =
      [...answers, ...relayed].find((it) => it.view && it.view.node === answer.id) ?? {};
    return view === undefined
      ? answer
      : { ...answer, view, groups, leadingSinceMs: view.leadingSinceMs ?? undefined };
  });
}
