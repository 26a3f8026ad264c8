import { NO_NODE, type LogIndex } from '@bellwether/raft';
import { isQuorum, findMember, type Member } from '../../shared/membership/members.ts';
import type { NodeStatus } from '../../shared/service.ts';
import {
  addressText,
  discoveryAddress,
  isSameAddress,
  type Address,
  type Located,
} from './announcement.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { LEAVING_NOTE } from '../../shared/membership/members.ts';

/* Questions about a node's own place in its cluster, answered from its status. */

export function leaderOf({ members, leadership }: NodeStatus): Located | undefined {
  if (members === undefined || leadership.leaderId === NO_NODE) return undefined;
  const leader = findMember(members, leadership.leaderId);
  return leader && discoveryAddress(leader);
}

/** True for a member's recorded address that this cluster may have left to its source. */
export function isAbandoned(status: NodeStatus | undefined, address: Address): boolean {
  const { members, moved = [] } = status ?? {};
  return moved.some((id) => {
    const member = members && findMember(members, id);
    return member !== undefined && isSameAddress(discoveryAddress(member), address);
  });
}

/** True if the target membership has this node, at its present address, and not as leaving. */
export function isRegistered({ members, isMember, raft }: NodeStatus, address: Address): boolean {
  const own = members?.members.find(({ id }) => id === raft.id);
  if (!isMember || own === undefined) return false;
  return own.note !== LEAVING_NOTE && isSameAddress(discoveryAddress(own), address);
}

/** True unless this node is meant to vote and is still catching up. */
export function hasItsRole({ members, raft }: NodeStatus): boolean {
  const role = members?.members.find(({ id }) => id === raft.id)?.role;
  return role === 'learner' || raft.membership.voters.includes(raft.id);
}

/** True if this node neither votes nor will be made a voter, according to its latest entry. */
export function isReleased({ members, raft }: NodeStatus): boolean {
  const { voters, votersOutgoing } = raft.membership;
  if (raft.role === 'leader' || [...voters, ...votersOutgoing].includes(raft.id)) return false;
  return members?.members.find(({ id }) => id === raft.id)?.note === LEAVING_NOTE;
}

/** True if every other member is leaving, and is to give up its vote. */
export function areOthersDismissed({ members, raft }: NodeStatus): boolean {
  const others = members?.members.filter(({ id }) => id !== raft.id);
  return others?.every(({ note, role }) => note === LEAVING_NOTE && role !== 'voter') === true;
}

/** True for a replica that has stopped gracefully, and whose vote is not needed. */
export function hasLeft({ id, role, note }: Member, { peers, raft }: NodeStatus): boolean {
  if (note !== LEAVING_NOTE || role === 'voter' || id === raft.id) return false;
  return !peers.some(({ nodeId, connected }) => nodeId === id && connected);
}

/** The voters to which this node has no connection. */
function unreachableVoters({ peers, raft }: NodeStatus): readonly string[] {
  const { voters, votersOutgoing } = raft.membership;
  return peers
    .filter(
      ({ nodeId, connected }) => !connected && [...voters, ...votersOutgoing].includes(nodeId),
    )
    .map(({ address }) => address);
}

export function reachesMajority({ peers, raft }: NodeStatus): boolean {
  const connected = peers.filter((it) => it.connected).map((it) => it.nodeId);
  return isQuorum([raft.id, ...connected], raft.membership.voters);
}

/** True if the members are too many to all probe each other. */
export const isLarge = ({ peers }: NodeStatus): boolean =>
  peers.length > FORMATION_LIMITS.searchedAtOnce;

/** The discovery addresses of the members to which this node is connected. */
export function linkedAddresses({ members, peers }: NodeStatus): ReadonlySet<string> {
  const connected = new Set(peers.filter((it) => it.connected).map((it) => it.nodeId));
  const linked = members?.members.filter(({ id }) => connected.has(id));
  return new Set(linked?.map((it) => addressText(discoveryAddress(it))));
}

/** Explains why another replica has this one's id. */
export function twinText(twin: Located): string {
  return (
    `the replica at ${addressText(twin)} is node ${twin.id} too, so one data directory is a copy ` +
    'of the other. Empty the copy, and its replica joins as a new member'
  );
}

/** Explains why a node is not a member of a cluster that has a leader. */
export function unreachedText({ port }: Address): string {
  return (
    `waiting for the leader, which must reach port ${port + 1} here, and admits at most ` +
    `${FORMATION_LIMITS.replicasMax} replicas`
  );
}

/** A founder that restarts with a stamp has led, and leads again only after asking its witness. */
export const hasBootstrapped = ({ raft, leadership, witness }: NodeStatus): boolean =>
  witness?.stamp !== undefined || (raft.commitIndex > 0 && leadership.isServing);

/** Explains why a member that has a leader is not ready yet. */
export function unplacedText({ members }: NodeStatus, votersMin: number): string {
  const voters = members?.members.filter(({ role }) => role === 'voter').length ?? 0;
  if (voters >= votersMin) return 'waiting for new voters to catch up';
  return `waiting for ${votersMin} voters: start more replicas, or lower \`minCopies\``;
}

/** Explains why there is no leader, and what an operator can do. */
export function lostMajorityText(
  status: NodeStatus,
  isDurable: boolean,
  obstacle?: string,
): string {
  const cause = obstacle === undefined ? '' : `, and ${obstacle}`;
  const missing = unreachableVoters(status);
  const { voters } = status.raft.membership;
  if (missing.length === 0) return `this replica cannot reach a leader${cause}`;
  const remedy = isDurable
    ? 'Start them again with their data directories. To scale down, first lower `minCopies` on ' +
      'all. If the directories are lost, see docs/operating/recovery.md'
    : 'It continues if they reconnect, or restart at the same addresses. If they are gone for good, ' +
      'start one more replica with BELLWETHER_RECOVER_AFTER_MS=5000 to continue from the survivors, ' +
      'and then remove that setting. Or stop all replicas at the same time, which discards the state';
  const counts = `${missing.length} of its ${voters.length} voters`;
  return `the cluster has no leader: ${counts} cannot be reached (${missing.join(', ')})${cause}. ${status.witness ? witnessRemedy(isDurable) : remedy}`;
}

function witnessRemedy(isDurable: boolean): string {
  return isDurable
    ? 'Reconnect them, or start them with their data directories. If those are lost, see docs/operating/witness.md#when-a-replica-waits'
    : 'It continues if they reconnect, or once the witness shows that they have stopped';
}

/** Waits until a condition on the latest membership entry holds, and that entry is committed. */
export class CommittedCondition {
  #index: LogIndex | undefined;

  isMet(holds: boolean, { raft }: NodeStatus): boolean {
    this.#index = holds ? (this.#index ?? raft.lastIndex) : undefined;
    return this.#index !== undefined && raft.commitIndex >= this.#index;
  }
}

/**
 * The time without a leader after which a member starts to search. An ordinary failover is over by
 * then. If dozens of replicas probe each other, that delays the election of their voters.
 */
export function searchDelayMsOf(status: NodeStatus): number {
  const { searchMs, searchDelayMsMax } = FORMATION_LIMITS;
  return isLarge(status) && reachesMajority(status) ? searchDelayMsMax : searchMs;
}
