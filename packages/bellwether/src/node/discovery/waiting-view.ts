import { serverIdOf } from '../../common/server-id.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import { memberLines } from '../members/member-note.ts';
import type { MemberConfig } from '../node-config.ts';

/**
 * The view of a node that waits in discovery.
 *
 * @param proposed the initial members that this node proposes, if any. Releases that do not know
 *   the field `waitsFor` read them as the members of a cluster that has not had an election yet.
 */
export function waitingView(
  id: number,
  waitsFor: string,
  proposed: readonly MemberConfig[] = [],
): NodeView {
  const lines = memberLines(proposed);
  return {
    node: id,
    waitsFor,
    mode: null,
    leader: null,
    term: 0,
    leadingSinceMs: null,
    configuration: lines.length === 0 ? '' : [...lines, 'version=0'].join('\n'),
    leaving: '',
    voters: proposed.map((member) => serverIdOf(member.id)),
    applied: 0,
    peers: [],
    peersInClear: null,
    stall: null,
    disk: null,
    admin: null,
  };
}
