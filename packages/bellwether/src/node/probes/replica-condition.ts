import {
  diskOutageOf,
  missingCopyOf,
  type NodeStatus,
  silenceOf,
} from '@bellwether/cluster/internal';
import { NO_NODE } from '@bellwether/raft';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import type { Replica } from '../replica.ts';

/**
 * - starting: waiting in discovery, opening the log, or waiting for a group's client port.
 * - restoring: the state is being replaced by a snapshot, the node's own or a peer's.
 * - catchingUp: the node has a leader, and lacks committed entries.
 * - rebuilding: requests are answered, but the node lacks a copy that it should have.
 * - serving: requests are answered.
 * - leaderless: there has been no leader for longer than a failover takes, or no disk to write to.
 * - noMember: the node was removed from the cluster or the group, or has yet to be added.
 * - stopping: the node is shutting down.
 */
export type Phase =
  | 'starting'
  | 'restoring'
  | 'catchingUp'
  | 'rebuilding'
  | 'serving'
  | 'leaderless'
  | 'noMember'
  | 'stopping';

export const PHASE_TEXTS: Readonly<Record<Exclude<Phase, 'serving'>, string>> = {
  starting: 'the node is starting',
  restoring: 'the node is restoring a snapshot',
  catchingUp: 'the node is catching up with the leader',
  rebuilding: 'the node is rebuilding',
  leaderless: 'the node has no leader',
  noMember: 'the node is not a member of the cluster',
  stopping: 'the node is stopping',
};

export const NOT_IN_GROUP = 'the node is not a member of the group';

/** What the probes report about one group on this node. */
export interface Condition {
  readonly phase: Phase;
  /** The condition as a sentence. */
  readonly text: string;
  /** Undefined until the group is open. */
  readonly replica: Replica | undefined;
  serves(as: 'leader' | 'follower'): boolean;
}

/** The state from which readiness follows. A state machine's replica has it too. */
export interface ProbedReplica extends Pick<
  Replica,
  'leadership' | 'status' | 'isRestoring' | 'isIsolated'
> {
  readonly settings: Pick<Replica['settings'], 'groupName'>;
  readonly service: Pick<Replica['service'], 'isOutOfTouch' | 'appliedIndex'>;
}

/**
 * The readiness of an open replica. It stays ready for as long as a failover may take, because
 * requests wait for the next leader.
 */
export class ReplicaCondition<R extends ProbedReplica = Replica> {
  readonly replica: R;
  readonly #isCurrent: () => boolean;
  /** The replica has caught up since it started, or since it last lost its state or its leader. */
  #hasCaughtUp = false;

  /** @param isCurrent whether a follower has applied what its leader had committed */
  constructor(replica: R, isCurrent: () => boolean) {
    this.replica = replica;
    this.#isCurrent = isCurrent;
  }

  get phase(): Phase {
    const { isServing, role, leaderId } = this.replica.leadership;
    const outage = outageOf(this.replica);
    if (outage !== undefined) this.#hasCaughtUp = false;
    else this.#hasCaughtUp ||= isServing && (role === 'leader' || this.#isCurrent());
    if (this.#hasCaughtUp) return 'serving';
    return outage ?? (leaderId === NO_NODE ? 'leaderless' : 'catchingUp');
  }

  get text(): string {
    const { phase } = this;
    if (phase === 'noMember' && this.replica.settings.groupName !== undefined) return NOT_IN_GROUP;
    if (phase !== 'serving') {
      return silenceOf(this.replica.status) ?? this.#dataProblem(phase) ?? PHASE_TEXTS[phase];
    }
    if (this.serves('leader')) return 'the node is the leader';
    return this.serves('follower') ? 'the node is a follower' : 'a failover is in progress';
  }

  serves(as: 'leader' | 'follower'): boolean {
    const { isServing, role } = this.replica.leadership;
    return this.phase === 'serving' && isServing && (role === 'leader') === (as === 'leader');
  }

  #dataProblem(phase: Phase): string | undefined {
    const { status } = this.replica;
    const { history, repair, witness } = status ?? {};
    const [foreign] = history?.foreign ?? [];
    if (foreign !== undefined && phase === 'leaderless') {
      const other = `node ${serverIdOf(foreign.nodeId)} has ${foreign.description}`;
      return `the node is rejected by its peers: it has ${history?.description}, and ${other}`;
    }
    const ofDisks = status && diskOutageOf(status);
    if (ofDisks !== undefined) return ofDisks;
    const obstacle = witness?.refusal ?? witness?.problem;
    if (obstacle !== undefined && repair === undefined && phase === 'leaderless') {
      return `${PHASE_TEXTS.leaderless}: ${withServerIds(obstacle)}`;
    }
    const doing = repair?.phase === 'blocked' ? 'cannot repair itself' : 'is repairing itself';
    return repair && `the node ${doing}: ${withServerIds(repair.message)}`;
  }
}

function outageOf({ isRestoring, isIsolated, status, service }: ProbedReplica): Phase | undefined {
  if (status?.consensusSilentMs !== undefined) return 'leaderless';
  if (isRestoring) return 'restoring';
  if (status?.isMember === false) return 'noMember';
  if (status && diskOutageOf(status)) return 'leaderless';
  return isIsolated || service.isOutOfTouch === true ? 'leaderless' : undefined;
}

/** True while this copy is being repaired, and others are intact enough to have a leader. */
export function isBeingCopied(status: NodeStatus): boolean {
  return status.raft.leaderId !== NO_NODE && missingCopyOf(status) !== undefined;
}

/** Whether the commit index of the leader's last heartbeat has been applied here. */
export function isCurrent({ leadership, status, service }: ProbedReplica): boolean {
  const leader = status?.peers.find(({ nodeId }) => nodeId === leadership.leaderId);
  return service.appliedIndex >= (leader?.vitals?.vitals.commit ?? Infinity);
}
