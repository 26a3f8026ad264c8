import type { NodeId } from '@bellwether/raft';
import { memberOf } from '../membership/initial-membership.ts';
import type { Member } from '../membership/members.ts';
import type { PeerAddress } from '../transport/transport.ts';
import { addressText } from './announcement.ts';

/** The note of a member that has asked to leave. It must not become a voter again. */
export const LEAVING_NOTE = 'leaving';

/** A replica that is, or wants to be, a member. */
export interface Candidate extends PeerAddress {
  /** Its entry in the current target membership. */
  readonly member: Member | undefined;
  /** True if it votes already. */
  readonly isVoting: boolean;
  readonly isUp: boolean;
  readonly isLeaving: boolean;
}

/**
 * Assigns the roles. Three replicas vote, or five if that many are up; with fewer than three, all
 * do. Voters keep their role while they are up. A voter that is down keeps it only for lack of a
 * replacement.
 *
 * @returns undefined if no replica that is up is staying
 */
export function planMembers(
  candidates: readonly Candidate[],
  maxVoters: 3 | 5,
): readonly Member[] | undefined {
  const ranked = withoutSharedAddresses([...candidates].sort(byRank));
  const staying = ranked.filter(({ isLeaving }) => !isLeaving);
  const up = staying.filter(({ isUp }) => isUp).length;
  if (up === 0) return undefined;
  const voters = staying
    .filter(({ isUp, isVoting }) => isUp || isVoting)
    .slice(0, up >= maxVoters ? maxVoters : 3);
  return ranked
    .map((candidate): Member => {
      const { id, host, port, member, isLeaving } = candidate;
      const role = voters.includes(candidate) ? 'voter' : 'learner';
      const note = isLeaving ? LEAVING_NOTE : '';
      return { ...(member ?? memberOf({ id, host, port })), host, port, role, note };
    })
    .sort((a, b) => a.id - b.id);
}

/** True if both lists, sorted by id, have the same addresses, roles and notes. */
export function isSamePlan(one: readonly Member[], other: readonly Member[]): boolean {
  const textOf = (members: readonly Member[]): string =>
    members.map((it) => `${it.id} ${addressText(it)} ${it.role} ${it.note}`).join();
  return textOf(one) === textOf(other);
}

function byRank(a: Candidate, b: Candidate): number {
  const rankOf = ({ isUp, isVoting, member }: Candidate): number =>
    (isUp ? 8 : 0) +
    (isVoting ? 4 : 0) +
    (member?.role === 'voter' ? 2 : 0) +
    (member === undefined ? 0 : 1);
  return rankOf(b) - rankOf(a) || a.id - b.id;
}

/** Of two replicas with one address, the one that ranks lower is gone or has moved. */
function withoutSharedAddresses(ranked: readonly Candidate[]): readonly Candidate[] {
  const owners = new Map<string, NodeId>();
  for (const { id, ...address } of ranked.toReversed()) owners.set(addressText(address), id);
  return ranked.filter(({ id, ...address }) => owners.get(addressText(address)) === id);
}
