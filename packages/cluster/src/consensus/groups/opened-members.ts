/*
 * The members of an application's group. Its replicas may run releases that do not open the group,
 * so it cannot simply follow the cluster. See docs/internals/groups.md.
 */
import type { NodeId } from '@bellwether/raft';
import { isQuorum, LEAVING_NOTE, type Member } from '../../shared/membership/members.ts';

/** One node's view of a group. */
export interface GroupView {
  /** 'without': the node is connected, but has not opened the group. */
  readonly stateOf: (id: NodeId) => 'open' | 'without' | 'down';
  readonly voters: readonly NodeId[];
  readonly members: readonly NodeId[];
  readonly votersKept: number;
}

const isVoter = ({ role }: Member): boolean => role === 'voter';
const isStaying = ({ note }: Member): boolean => note !== LEAVING_NOTE;

/** @returns the target members; undefined if no member of the cluster can vote */
export function openedMembers(
  cluster: readonly Member[],
  view: GroupView,
): readonly Member[] | undefined {
  const voters = votersAmong(cluster, view);
  if (voters.length === 0) return undefined;
  const learns = ({ id }: Member): boolean =>
    view.stateOf(id) === 'open' || (view.stateOf(id) === 'down' && view.members.includes(id));
  return cluster
    .filter((it) => voters.includes(it) || learns(it))
    .map((it) => ({ ...it, role: voters.includes(it) ? 'voter' : 'learner' }));
}

/** True if the voters that leave are needed for a majority, and another node may yet take over. */
export function awaitsSuccessor(cluster: readonly Member[], view: GroupView): boolean {
  const staying = cluster.filter(isStaying).map(({ id }) => id);
  const open = staying.filter((id) => view.stateOf(id) === 'open');
  const mayOpen = (id: NodeId): boolean =>
    view.stateOf(id) === 'without' && !view.voters.includes(id);
  return !isQuorum(open, view.voters) && staying.some(mayOpen);
}

function votersAmong(cluster: readonly Member[], view: GroupView): readonly Member[] {
  const votes = ({ id }: Member): boolean => view.voters.includes(id);
  const isOpen = ({ id }: Member): boolean => view.stateOf(id) === 'open';
  const isWithout = ({ id }: Member): boolean => view.stateOf(id) === 'without';
  const ofCluster = cluster.filter(isVoter);
  if (ofCluster.every((it) => isOpen(it) || (votes(it) && !isWithout(it)))) return ofCluster;
  const rankOf = (it: Member): number =>
    4 * Number(isVoter(it)) + 2 * Number(!isWithout(it)) + Number(votes(it));
  const ranked = cluster.toSorted((a, b) => rankOf(b) - rankOf(a));
  const present = ranked.filter((it) => isOpen(it) && isStaying(it)).slice(0, ofCluster.length);
  const others = ranked.filter((it) => votes(it) && !present.includes(it));
  if (present.length === 0) return others;
  // A voter of the cluster keeps its vote until another replica takes it.
  const seats = Math.min(ofCluster.length, present.length + others.filter(isVoter).length);
  const count = Math.max(seats, view.votersKept);
  // Two of three voters are as many as two of two, and the third may return.
  return [...present, ...others].slice(0, count % 2 === 0 ? count + 1 : count);
}
