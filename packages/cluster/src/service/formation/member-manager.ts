import type { NodeId } from '@bellwether/raft';
import { isQuorum } from '../../shared/membership/members.ts';
import type { Member, Members } from '../../shared/membership/members.ts';
import { isReached } from '../../shared/membership/next-step.ts';
import type { NodeStatus } from '../../shared/service.ts';
import { consensusAddress, discoveryAddress, type Announcement } from './announcement.ts';
import { votersForCopies, votersKept } from './copies.ts';
import type { FormationSettings, ManagedNode } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { isSamePlan, planMembers, type Candidate, type VoteRules } from './member-plan.ts';
import { LEAVING_NOTE } from '../../shared/membership/members.ts';
import { isRefusal, type PeerTable } from './peer-table.ts';
import { CommittedCondition } from './standing.ts';
import type { Uptimes } from './uptimes.ts';

export type ManagerNode = Pick<ManagedNode, 'status' | 'changeMembers'>;
export type VoteNeeds = Pick<VoteRules, 'votersAwaited' | 'neighbours'>;

/** The leader's observations of one member. */
interface Presence {
  /** When this leader first saw it in the membership. */
  readonly seenMs: number;
  /** True once the target membership no longer has it. */
  isRemoved: boolean;
  hasConnected: boolean;
  closedSinceMs: number | undefined;
  downSinceMs: number | undefined;
}

/**
 * The leader's side of automatic membership: adds the replicas that announce themselves, assigns
 * the roles, and removes the members that have left or died. One instance serves one term.
 */
export class MemberManager {
  readonly #node: ManagerNode;
  readonly #table: PeerTable;
  readonly #settings: FormationSettings;
  readonly #uptimes: Uptimes;
  readonly #settled = new CommittedCondition();
  readonly #presence = new Map<NodeId, Presence>();
  #requested: { readonly version: number; readonly atMs: number } | undefined;
  /** True if no member that is up is staying. */
  #isClosing = false;
  /** The members that are leaving and keep their votes, once that is committed. */
  #keeping: readonly Member[] = [];

  constructor(node: ManagerNode, table: PeerTable, settings: FormationSettings, uptimes: Uptimes) {
    this.#node = node;
    this.#table = table;
    this.#settings = settings;
    this.#uptimes = uptimes;
  }

  /** True if this member, or without an id any member, may stop although it votes. */
  mayStop(id: NodeId | undefined): boolean {
    return this.#isClosing || this.#keeping.some((member) => member.id === id);
  }

  /** @param own this replica's announcement */
  tick(own: Announcement, needs: VoteNeeds, nowMs: number): void {
    const { status } = this.#node;
    const { members } = status;
    if (members === undefined) return;
    this.#observe(status, members, nowMs);
    const heard = [own, ...this.#table.announcements].filter(
      ({ cluster, isRunning }) => isRunning && cluster?.id === own.cluster?.id,
    );
    const candidates = this.#candidates(status, members, heard, nowMs);
    // A leader that has lost its majority would take everyone else for dead.
    const isUp = (id: NodeId): boolean => this.#presence.get(id)?.downSinceMs === undefined;
    const { voters } = status.raft.membership;
    if (!isQuorum(voters.filter(isUp), voters)) return;
    const { maxVoters, isDurable } = this.#settings;
    const hasWitness = status.witness?.stamp !== undefined;
    const rules = {
      ...needs,
      maxVoters,
      isDurable,
      hasWitness,
      votersKept: votersKept(this.#settings),
    };
    const plan = planMembers(candidates, rules);
    const isStable =
      status.raft.membership.votersOutgoing.length === 0 && !this.#isPending(members, nowMs);
    // A replica that is still starting or connecting will take over.
    const hasSuccessor = this.#table.announcements.some(
      ({ cluster = own.cluster, isLeaving }) => !isLeaving && cluster?.id === own.cluster?.id,
    );
    this.#isClosing = plan === undefined && isStable && !hasSuccessor;
    if (plan === undefined) return;
    const isDecided = isSamePlan(plan, members.members);
    const planned = plan.filter(({ role }) => role === 'voter');
    const isFinal = this.#settled.isMet(
      isDecided && isReached(status.raft.membership, plan),
      status,
    );
    this.#keeping = isFinal ? planned.filter(({ note }) => note === LEAVING_NOTE) : [];
    // A voter whose address another replica has taken cannot be kept.
    const hasTooFew = planned.length < Math.min(voters.length, votersForCopies(this.#settings));
    if (isDecided || hasTooFew || this.#mayJustHaveCrashed(members, nowMs)) return;
    this.#request(plan, members, nowMs);
  }

  #mayJustHaveCrashed({ members }: Members, nowMs: number): boolean {
    const sinceMs = nowMs - FORMATION_LIMITS.crashMs;
    return members.some(
      (it) => it.note !== LEAVING_NOTE && this.#uptimes.lostAtMs(it.id) > sinceMs,
    );
  }

  /** True from the end of that wait, so that no plan counts on the vote of a disconnected member. */
  #isLost({ id }: Member, nowMs: number): boolean {
    const lostAtMs = this.#uptimes.lostAtMs(id);
    return lostAtMs > -Infinity && lostAtMs <= nowMs - FORMATION_LIMITS.crashMs;
  }

  #observe({ peers, raft }: NodeStatus, { members, leaving }: Members, nowMs: number): void {
    const others = [...members, ...leaving].filter(({ id }) => id !== raft.id);
    for (const id of this.#presence.keys()) {
      if (!others.some((member) => member.id === id)) this.#presence.delete(id);
    }
    for (const member of others) {
      const isRemoved = !members.includes(member);
      const known = this.#presence.get(member.id);
      // A member that is added again gets its time to connect again.
      const presence = known && (isRemoved || !known.isRemoved) ? known : newPresence(nowMs);
      presence.isRemoved = isRemoved;
      this.#presence.set(member.id, presence);
      const peer = peers.find(({ nodeId }) => nodeId === member.id);
      const isConnected = peer?.connected === true;
      const isHeard = isConnected && (peer.silentMs ?? 0) < FORMATION_LIMITS.silenceMs;
      presence.hasConnected ||= isConnected;
      presence.closedSinceMs = isConnected ? undefined : (presence.closedSinceMs ?? nowMs);
      presence.downSinceMs = isHeard ? undefined : (presence.downSinceMs ?? nowMs);
      if (isRemoved || isConnected) continue;
      const isRecent = nowMs - presence.closedSinceMs! < 2 * FORMATION_LIMITS.crashMs;
      const { leaderProbeMs, watchMs } = FORMATION_LIMITS;
      this.#table.probe(discoveryAddress(member), isRecent ? leaderProbeMs : watchMs);
    }
  }

  /** A guess: the member's connection has closed, and its port refuses or has another replica. */
  #isEnded(member: Member, { closedSinceMs }: Presence): boolean {
    const sighting = this.#table.at(discoveryAddress(member));
    if (closedSinceMs === undefined || sighting === undefined) return false;
    const { outcome, outcomeAskedMs, announcement, heardMs } = sighting;
    if (isRefusal(outcome)) return outcomeAskedMs >= closedSinceMs;
    return announcement !== undefined && announcement.id !== member.id && heardMs >= closedSinceMs;
  }

  #hasCrashed(member: Member, presence: Presence, nowMs: number): boolean {
    const closedMs = nowMs - (presence.closedSinceMs ?? nowMs);
    return closedMs >= FORMATION_LIMITS.crashMs && this.#isEnded(member, presence);
  }

  #candidates(
    { raft, peers }: NodeStatus,
    { members }: Members,
    heard: readonly Announcement[],
    nowMs: number,
  ): readonly Candidate[] {
    const { probationMs = FORMATION_LIMITS.probationMs } = this.#settings;
    const standingOf = (id: NodeId) => ({
      isVoting: raft.membership.voters.includes(id),
      isLeader: id === raft.id,
      isEstablished: Math.max(0, nowMs - this.#uptimes.upSinceMs(id)) >= probationMs,
      isUnreached: peers.some((it) => it.nodeId === id && it.addressFault !== undefined),
      lacksWitness:
        !heard.some((it) => it.id === id && it.reachesWitness) &&
        !peers.some((it) => it.nodeId === id && it.witness?.isReady),
    });
    const current = members.map((member): Candidate => {
      const announcement = heard.find(({ id }) => id === member.id);
      const { id, host, port } = announcement ? consensusAddress(announcement) : member;
      // A member's old address says nothing about it once it has moved.
      const hasMoved = host !== member.host || port !== member.port;
      if (hasMoved && id !== raft.id) this.#presence.set(id, newPresence(nowMs));
      const state = this.#stateOf(member, announcement !== undefined, nowMs);
      const isLeaving = this.#isLeaving(member, announcement);
      return { id, host, port, member, state, isLeaving, ...standingOf(id) };
    });
    const up = current.filter(({ state }) => state === 'up');
    // A process that takes over a member's address waits until that member is known to be down.
    const isFree = ({ host, port }: Candidate): boolean =>
      !up.some((it) => it.host === host && it.port === port);
    const joining = heard
      .filter(({ id, isLeaving }) => !isLeaving && !members.some((member) => member.id === id))
      .filter(({ id }, at, all) => all.findIndex((other) => other.id === id) === at)
      .map((announcement): Candidate => {
        const rest = { member: undefined, state: 'up', isLeaving: false } as const;
        return { ...consensusAddress(announcement), ...rest, ...standingOf(announcement.id) };
      })
      .filter(isFree);
    return [...current, ...joining.slice(0, this.#room(up, nowMs))];
  }

  /** How many replicas can be added now. A large cluster grows no faster than it can link them. */
  #room(up: readonly Candidate[], nowMs: number): number {
    const { replicasMax, searchedAtOnce, joinsAtOnce, busyLoopMs, connectMs } = FORMATION_LIMITS;
    const isBusy = this.#node.status.vitals.loopDelayMs >= busyLoopMs;
    const linking = up.filter(({ id }) => {
      const { seenMs = -Infinity, hasConnected } = this.#presence.get(id) ?? {};
      return nowMs - seenMs < connectMs && (isBusy || !hasConnected);
    });
    const batch = Math.max(searchedAtOnce + 1 - up.length, joinsAtOnce - linking.length);
    return Math.max(0, Math.min(replicasMax - up.length, batch));
  }

  /** A member that has left may be back, but an announcement from before this term does not show it. */
  #isLeaving(member: Member, announcement: Announcement | undefined): boolean {
    if (announcement?.isLeaving === true) return true;
    if (announcement === undefined || member.note !== LEAVING_NOTE)
      return member.note === LEAVING_NOTE;
    const heardMs = this.#table.at(announcement)?.heardMs ?? Infinity;
    return heardMs <= (this.#presence.get(member.id)?.seenMs ?? 0);
  }

  #stateOf(member: Member, isAnnounced: boolean, nowMs: number): Candidate['state'] {
    const presence = this.#presence.get(member.id);
    if (presence?.downSinceMs === undefined) return 'up';
    const { isDurable, address } = this.#settings;
    // A replica without a network can only be the sole member.
    if (address.port === 0) return 'gone';
    const { connectMs, replaceMs, removeMs } = FORMATION_LIMITS;
    const hasCrashed = this.#hasCrashed(member, presence, nowMs);
    if (hasCrashed && !isDurable) return 'gone';
    if (!presence.hasConnected && isAnnounced && nowMs - presence.seenMs < connectMs) return 'up';
    const downMs = nowMs - presence.downSinceMs;
    // One that announces itself would only be added again.
    const isOverdue = downMs >= (isDurable ? removeMs.durable : removeMs.diskless);
    if (isOverdue && !isAnnounced) return 'gone';
    const isLost = this.#isLost(member, nowMs);
    return hasCrashed || isLost || downMs >= replaceMs ? 'down' : 'up';
  }

  /** True while the status may not show the latest request yet. */
  #isPending({ version }: Members, nowMs: number): boolean {
    const last = this.#requested;
    return last?.version === version && nowMs - last.atMs < FORMATION_LIMITS.changeRetryMs;
  }

  #request(members: readonly Member[], current: Members, nowMs: number): void {
    const { version } = current;
    // Only one request for a version can succeed.
    if (this.#isPending(current, nowMs)) return;
    this.#requested = { version, atMs: nowMs };
    this.#node.changeMembers({ ifVersion: version, members });
  }
}

function newPresence(nowMs: number): Presence {
  return {
    seenMs: nowMs,
    isRemoved: false,
    hasConnected: false,
    closedSinceMs: undefined,
    downSinceMs: undefined,
  };
}
