import { nameOf } from '../ask-word.ts';
import type { RepairView } from '../reports/node-view.ts';
import type { ServerAnswer } from '../server-answer.ts';
import type { FoundNode } from './found-nodes.ts';
import { behind, layoutAmong, leaderAmong, witnessAmong } from './observation.ts';

/**
 * serving: requests are answered there. waiting: it answers, and follows no leader. heard: it can't be asked from here,
 * but others hear it. silent: it does not answer. unknown: nobody says where to ask it.
 */
export type NodeState = 'serving' | 'waiting' | 'heard' | 'silent' | 'unknown';

/** How one node was found. */
export interface NodeHealth {
  /** null for a server that does not say. */
  readonly node: number | null;
  /** null where it has named none. */
  readonly zone: string | null;
  /** Where clients reach it; null where nobody has said. */
  readonly clients: string | null;
  /** null for a server that is no member. */
  readonly role: 'voter' | 'learner' | null;
  /** joins: it votes once it keeps up. leaves: until the others can do without it. */
  readonly phase: 'member' | 'joins' | 'leaves' | null;
  readonly state: NodeState;
  /** leader, follower, observer, standalone; null while nothing is served there. */
  readonly mode: string | null;
  /** Entries that the leader had applied and this node has not; null where that is not known. */
  readonly behind: number | null;
  /** Why it could not be asked, or why it has not finished starting. */
  readonly reason: string | null;
  /** Named groups that live there and do not serve; absent when there is none. */
  readonly groupsWaiting?: number;
  /** The identity of the history that it holds; absent where it has none, or does not say. */
  readonly history?: string;
  /** Absent unless it is repairing itself, or needs a repair. */
  readonly repair?: RepairView;
}

export function nodeHealth(found: FoundNode, answers: readonly ServerAnswer[]): NodeHealth {
  const { member, answer, role } = found;
  const leader = leaderAmong(answers);
  const state = stateOf(found, answers);
  const clients = answer?.server ?? member?.clients;
  const isCompared = state === 'serving' && leader !== undefined && answer?.progress !== undefined;
  const isHeard = state === 'heard' && member !== undefined;
  const node = member?.id ?? answer?.id ?? null;
  const { groupsWaiting, history, repair } = answer?.view ?? {};
  return {
    node,
    zone: layoutAmong(answers)?.nodes.find((one) => one.node === node)?.zone ?? null,
    clients: clients === undefined ? null : nameOf(clients),
    role,
    phase: member?.phase ?? null,
    state,
    mode: state === 'serving' ? (answer?.mode ?? null) : null,
    behind: isCompared ? behind(leader, answer) : isHeard ? heardBehind(member.id, answers) : null,
    reason: answer?.failure?.reason ?? answer?.starting ?? null,
    ...(groupsWaiting !== undefined && { groupsWaiting }),
    ...(history?.id && { history: history.id }),
    ...(repair && { repair }),
  };
}

/** What nodes say of each other is a little old: under load this much is committed meanwhile. */
const ENTRIES_ON_THE_WAY = 50_000;

/** Entries that others had committed and this node had not, as one of them heard; null where nobody says. */
function heardBehind(id: number, answers: readonly ServerAnswer[]): number | null {
  const view = witnessAmong(answers)?.view;
  const committed = view?.peers.find(({ node }) => node === id)?.committed ?? null;
  if (view === undefined || committed === null) return null;
  const newest = Math.max(view.applied, ...view.peers.map((peer) => peer.committed ?? 0));
  const entries = newest - committed;
  // A node with an empty log does not vote yet, however short the others' logs are.
  return committed > 0 && entries <= ENTRIES_ON_THE_WAY ? 0 : entries;
}

/** Nodes hear each other many times a second. */
export const HEARD_MS_MAX = 1_000;

function stateOf({ member, answer }: FoundNode, answers: readonly ServerAnswer[]): NodeState {
  if (answer !== undefined && answer.state !== 'silent') return answer.state;
  const peers = witnessAmong(answers)?.view?.peers ?? [];
  const seen = peers.find(({ node }) => node === member?.id);
  if (seen?.connected === true && (seen.silentMs ?? Infinity) <= HEARD_MS_MAX) return 'heard';
  return answer === undefined && seen === undefined ? 'unknown' : 'silent';
}

/** The state in words, for a table. */
export function stateText({ state, reason, repair }: NodeHealth): string {
  if (repair !== undefined) return repair.phase === 'blocked' ? 'needs recovery' : 'repairing';
  switch (state) {
    case 'serving':
      return 'serving';
    case 'waiting':
      return reason === null ? 'answers, without a leader' : 'starting';
    case 'heard':
      return reason === null ? 'heard by the others' : `heard by the others, from here ${reason}`;
    case 'silent':
      if (reason === null || reason.startsWith('no answer')) return reason ?? 'no answer';
      return `no answer (${reason})`;
    case 'unknown':
      return 'not known';
  }
}
