import type { LogIndex, Membership, NodeId } from '@bellwether/raft';

/** A member of the cluster. */
export interface Member {
  readonly id: NodeId;
  /** The address on which it listens for peers. */
  readonly host: string;
  readonly port: number;
  /**
   * A learner receives the log but never votes. A new voter also starts as a learner, and is
   * promoted once it has kept up for a while.
   */
  readonly role: 'voter' | 'learner';
  /** Election priority: a higher one campaigns earlier, and 0 never seeks leadership. */
  readonly priority: number;
  /** Free text that its service shares with the other nodes, such as its client address. */
  readonly note: string;
  /** Its failure domain as last reported, such as a rack or an availability zone. */
  readonly zone?: string | undefined;
  /** The `version` of its state machine as last reported. Absent means 1. */
  readonly stateMachineVersion?: number | undefined;
  /** The voters that it was added to replace. They stay if it is removed before it votes. */
  readonly replaces?: readonly NodeId[] | undefined;
}

/**
 * The target membership. One log entry decides it, and the leader then changes Raft's membership
 * step by step until it matches.
 */
export interface Members {
  /** Index of the entry that decided it; 0 for the initial members. */
  readonly version: LogIndex;
  /** Time of the decision in ms since 1970; 0 for the initial members. */
  readonly timeMs: number;
  /** The id of the request, so that a repeated request is applied only once. */
  readonly changeId: string;
  /** Sorted by id. */
  readonly members: readonly Member[];
  /** Former members that may participate until the last step. Disjoint from `members`. */
  readonly leaving: readonly Member[];
}

export interface MembersChange {
  /** The change is refused unless this is the current version. */
  readonly ifVersion: LogIndex;
  readonly members: readonly Member[];
}

/**
 * - versionMismatch: the members have changed since. This very request may have changed them, if
 *   its answer was lost and other changes followed.
 * - noQuorum: too few of the new voters are alive.
 * - badMembers: the list is invalid; see `message`.
 */
export type MembersRefusal = 'versionMismatch' | 'noQuorum' | 'badMembers';

export type MembersOutcome =
  | { readonly outcome: 'changed'; readonly members: Members }
  | {
      readonly outcome: 'refused';
      readonly reason: MembersRefusal;
      readonly message: string;
      /** The current members. */
      readonly members: Members;
    };

/** All voters and learners of `membership`. */
export function participants(membership: Membership): ReadonlySet<NodeId> {
  const { voters, votersOutgoing, learners } = membership;
  return new Set([...voters, ...votersOutgoing, ...learners]);
}

export const allVoters = ({ voters, votersOutgoing }: Membership): readonly NodeId[] => [
  ...new Set([...voters, ...votersOutgoing]),
];

/** The smallest share of the voters that `ids` have, among both halves of a joint membership. */
export function shareOf(ids: ReadonlySet<NodeId>, { voters, votersOutgoing }: Membership): number {
  const shareIn = (half: readonly NodeId[]): number =>
    half.filter((id) => ids.has(id)).length / Math.max(1, half.length);
  return Math.min(shareIn(voters), votersOutgoing.length === 0 ? 1 : shareIn(votersOutgoing));
}

/** Formats a version in hexadecimal, as ZooKeeper's clients see it in /zookeeper/config. */
export function versionText(version: LogIndex): string {
  return version.toString(16);
}

/** The member with this id, leaving or not. */
export function findMember(members: Members, id: NodeId): Member | undefined {
  const { members: staying, leaving } = members;
  return staying.find((member) => member.id === id) ?? leaving.find((member) => member.id === id);
}

/** The empty half of a joint configuration needs no votes. */
export function isQuorum(alive: readonly NodeId[], voters: readonly NodeId[]): boolean {
  return (
    voters.length === 0 || voters.filter((id) => alive.includes(id)).length > voters.length / 2
  );
}

/** The note of a member that has asked to leave. It must not become a voter again. */
export const LEAVING_NOTE = 'leaving';
