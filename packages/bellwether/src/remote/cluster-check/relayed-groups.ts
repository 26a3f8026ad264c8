import { askWord } from '../ask-word.ts';
import { PEER_GROUPS_WORD, type RelayedGroups } from '../reports/group-report.ts';
import { leftMs, type ServerAnswer } from '../server-answer.ts';

/**
 * The group reports of the nodes that are unreachable from here, fetched through one that hears
 * from them. Never rejects: without a report, a node's replicas are judged by what others know.
 */
export async function relayedGroups(
  answers: readonly ServerAnswer[],
  untilMs: number,
): Promise<readonly RelayedGroups[]> {
  const isUnasked = ({ node }: { readonly node: number }): boolean =>
    answers.every(({ view }) => view?.node !== node);
  const relay = answers.find(({ view, groups = [] }) => {
    return groups.length > 0 && view?.peers.some((peer) => peer.connected && isUnasked(peer));
  });
  if (relay === undefined) return [];
  try {
    const text = await askWord(relay.server, PEER_GROUPS_WORD, leftMs(untilMs));
    return (JSON.parse(text) as { peers: RelayedGroups[] }).peers.filter(isUnasked);
  } catch {
    return [];
  }
}
