import { nameOf } from '../ask-word.ts';
import type { PeerView, RepairView } from '../reports/node-view.ts';
import type { ServerAnswer } from '../server-answer.ts';
import type { FoundNode, ReportedNode } from './found-nodes.ts';
import { behind, layoutAmong, leaderAmong, informantAmong } from './observation.ts';
import { because, NO_REASON, type Reason } from './reasons.ts';

/**
 * - serving: it answers requests
 * - waiting: it is reachable, but has no leader or is catching up
 * - heard: it is unreachable from here, but its peers hear from it
 * - silent: it does not answer
 * - unknown: its address is unknown
 */
export type NodeState = 'serving' | 'waiting' | 'heard' | 'silent' | 'unknown';

export interface NodeHealth extends Reason {
  /** null if the server does not report its id. */
  readonly node: number | null;
  readonly zone: string | null;
  /** Its client address; null if unknown. */
  readonly clients: string | null;
  /** null for a non-member. */
  readonly role: 'voter' | 'learner' | null;
  /** joins: it will vote once it has caught up. leaves: it takes part until its removal commits. */
  readonly phase: 'member' | 'joins' | 'leaves' | null;
  readonly state: NodeState;
  /** leader, follower, observer or standalone; null while it is not serving. */
  readonly mode: string | null;
  /** Entries that the leader had applied and this node has not; null if unknown. */
  readonly behind: number | null;
  /** The number of its named groups that are not serving; absent if none. */
  readonly groupsWaiting?: number;
  /** Its named groups that cannot repair themselves; absent if none. */
  readonly groupsBlocked?: readonly string[];
  /** The identity of its history; absent if it has none or does not report it. */
  readonly history?: string;
  /** Absent unless it is repairing itself, or needs a repair. */
  readonly repair?: RepairView;
  /** Present if its disk is full, or if a peer hears that its disk does not answer. */
  readonly hasStuckDisk?: boolean;
}

/** A node with its answer and its derived health. */
export interface ExaminedNode extends ReportedNode {
  readonly health: NodeHealth;
}

/** What the rules of a quorum need to know about a node, or about its replica of a group. */
export type Participant = Pick<NodeHealth, 'node' | 'role' | 'state' | 'behind' | keyof Reason> &
  Partial<Pick<NodeHealth, 'clients' | 'hasStuckDisk'>>;

/** A node with another history may serve, but not this cluster. */
export const isServingNode = ({ state, reasonCode }: NodeHealth): boolean =>
  state === 'serving' && reasonCode !== 'otherHistory';

/** @param foreign the nodes whose history is not the cluster's */
export function nodeHealth(
  found: ReportedNode,
  answers: readonly ServerAnswer[],
  foreign: readonly number[],
): NodeHealth {
  const { member, answer, role } = found;
  const leader = leaderAmong(answers);
  const state = stateOf(found, answers);
  const clients = answer?.server ?? member?.clients;
  const isCompared = state === 'serving' && leader !== undefined && answer?.progress !== undefined;
  const isHearsay = state === 'heard' && member !== undefined;
  const node = member?.id ?? answer?.id ?? null;
  const isForeign = state !== 'silent' && foreign.some((id) => id === node);
  const lag = isCompared
    ? behind(leader, answer)
    : isHearsay
      ? heardBehind(member.id, answers)
      : null;
  const { groupsWaiting, history, repair, groupRepairs = [] } = found.view ?? {};
  // Named groups wait for the default group to give the disk its new identity.
  const holdsUpGroups = repair?.cause === 'emptyDisk' && repair.phase === 'blocked';
  const blocked = groupRepairs.filter(({ phase }) => phase === 'blocked' || holdsUpGroups);
  return {
    node,
    zone: layoutAmong(answers)?.nodes.find((one) => one.node === node)?.zone ?? null,
    clients: clients === undefined ? null : nameOf(clients),
    role,
    phase: member?.phase ?? null,
    state,
    mode: state === 'serving' ? (answer?.mode ?? null) : null,
    behind: isForeign ? null : lag,
    ...(isForeign ? because('otherHistory') : whyNotServing(found, leader)),
    ...(groupsWaiting !== undefined && { groupsWaiting }),
    ...(blocked.length > 0 && { groupsBlocked: blocked.map(({ group }) => group) }),
    ...(history?.id && { history: history.id }),
    ...(repair && { repair }),
    ...(hasStuckDisk(found, answers) && { hasStuckDisk: true }),
  };
}

function whyNotServing(found: FoundNode, leader: ServerAnswer | undefined): Reason {
  const { failure, starting, startingCode = 'starting', view } = found.answer ?? {};
  if (failure !== undefined) return { reason: failure.reason, reasonCode: failure.code };
  if (starting !== undefined) return { reason: starting, reasonCode: startingCode };
  return view?.isCatchingUp || isCopying(found, leader) ? because('catchingUp') : NO_REASON;
}

/** Relies on the leader, because over a saturated link the node's own view may not arrive in time. */
function isCopying({ member, answer }: FoundNode, leader: ServerAnswer | undefined): boolean {
  if (answer?.state !== 'waiting' || answer.view?.leader === null || answer.view?.repair)
    return false;
  const { peers = [], applied = 0 } = leader?.view ?? {};
  const peer = peers.find(({ node }) => node === member?.id);
  if (peer === undefined || !isHeard(peer) || peer.hasStuckDisk) return false;
  return (peer.committed ?? Infinity) < applied;
}

function hasStuckDisk({ member, view }: ReportedNode, answers: readonly ServerAnswer[]): boolean {
  if (view !== undefined && view.repair?.cause === 'diskFull') return true;
  return (
    informantAmong(answers)?.view?.peers.find(({ node }) => node === member?.id)?.hasStuckDisk ===
    true
  );
}

/** Reports about peers are slightly stale: under load, this many entries commit in the meantime. */
const ENTRIES_IN_FLIGHT = 50_000;

/** The node's lag in committed entries, as reported by a peer; null if unknown. */
function heardBehind(id: number, answers: readonly ServerAnswer[]): number | null {
  const view = informantAmong(answers)?.view;
  const committed = view?.peers.find(({ node }) => node === id)?.committed ?? null;
  if (view === undefined || committed === null) return null;
  const newest = Math.max(view.applied, ...view.peers.map((peer) => peer.committed ?? 0));
  return lagByHearsay(newest, committed);
}

/** The lag of a replica whose index is known only from a peer. */
export function lagByHearsay(newest: number, committed: number): number {
  const entries = newest - committed;
  // A node with an empty log does not vote yet, however short the others' logs are.
  return committed > 0 && entries <= ENTRIES_IN_FLIGHT ? 0 : entries;
}

/** Nodes hear from each other many times a second. */
export const HEARD_MS_MAX = 1_000;

/** A link that drops packets stays connected, so silence counts too. */
export function isHeard(peer: PeerView | undefined): boolean {
  if (peer === undefined) return false;
  const { connected, silentMs, link } = peer;
  // An application's followers send one heartbeat a second, which the link's state allows for.
  const heardMsMax = link === undefined || link.state === 'down' ? HEARD_MS_MAX : 3 * HEARD_MS_MAX;
  return connected && (silentMs ?? 0) <= heardMsMax;
}

function stateOf({ member, answer }: FoundNode, answers: readonly ServerAnswer[]): NodeState {
  if (answer !== undefined && answer.state !== 'silent') return answer.state;
  const informant = informantAmong(answers);
  if (informant === undefined && answer !== undefined) return 'silent';
  // While no node serves, any node may know of a member that could not be asked.
  const seen = (informant === undefined ? answers : [informant])
    .flatMap(({ view }) => view?.peers ?? [])
    .filter(({ node }) => node === member?.id);
  if (seen.some((peer) => peer.silentMs !== null && isHeard(peer))) return 'heard';
  return answer === undefined && seen.length === 0 ? 'unknown' : 'silent';
}

/** Describes the state for a table cell. */
export function stateText({ state, reason, reasonCode, repair, role }: NodeHealth): string {
  if (reasonCode === 'otherHistory') return 'has another history';
  if (repair?.cause === 'diskFull') {
    return repair.finding === 'noDescriptors' ? 'cannot open files' : 'disk full';
  }
  if (repair !== undefined) return repair.phase === 'blocked' ? 'needs recovery' : 'repairing';
  switch (state) {
    case 'serving':
      return 'serving';
    case 'waiting':
      if (reasonCode === 'catchingUp') return 'catching up';
      if (reason !== null) return 'starting';
      return role === null ? 'not a member' : 'up, but no leader';
    case 'heard':
      return reason === null
        ? 'reachable by peers'
        : `reachable by peers, not from here (${reason})`;
    case 'silent':
      if (reason === null || reasonCode === 'timeout') return reason ?? 'no answer';
      return `no answer (${reason})`;
    case 'unknown':
      return 'unknown';
  }
}
