import type { NodeId } from '@bellwether/raft';
import { isQuorum } from '../driver/succession.ts';
import type { Member, Members } from '../membership/members.ts';
import type { NodeStatus } from '../service.ts';
import { consensusAddress, discoveryAddress, type Announcement } from './announcement.ts';
import type { FormationSettings, ManagedNode } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { isSamePlan, LEAVING_NOTE, planMembers, type Candidate } from './member-plan.ts';
import type { PeerTable } from './peer-table.ts';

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
  readonly #node: ManagedNode;
  readonly #table: PeerTable;
  readonly #settings: FormationSettings;
  readonly #presence = new Map<NodeId, Presence>();
  #requested: { readonly version: number; readonly atMs: number } | undefined;
  /** True if no member that is up is staying. */
  isClosing = false;

  constructor(node: ManagedNode, table: PeerTable, settings: FormationSettings) {
    this.#node = node;
    this.#table = table;
    this.#settings = settings;
  }

  /** @param own this replica's announcement */
  tick(own: Announcement, nowMs: number): void {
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
    const plan = planMembers(candidates, this.#settings.maxVoters);
    this.isClosing = plan === undefined;
    if (plan !== undefined) this.#request(plan, members, nowMs);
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
      if (this.#hasCrashed(member, presence, nowMs)) this.#node.onCrashed?.(member.id);
    }
  }

  /** True if the member's connection has closed, and no process, or another one, has its port. */
  #isEnded(member: Member, { closedSinceMs }: Presence): boolean {
    const sighting = this.#table.at(discoveryAddress(member));
    if (closedSinceMs === undefined || sighting === undefined) return false;
    const { outcome, outcomeAskedMs, announcement, heardMs } = sighting;
    if (outcome === 'refused') return outcomeAskedMs >= closedSinceMs;
    return announcement !== undefined && announcement.id !== member.id && heardMs >= closedSinceMs;
  }

  #hasCrashed(member: Member, presence: Presence, nowMs: number): boolean {
    const closedMs = nowMs - (presence.closedSinceMs ?? nowMs);
    return closedMs >= FORMATION_LIMITS.crashMs && this.#isEnded(member, presence);
  }

  #candidates(
    { raft }: NodeStatus,
    { members }: Members,
    heard: readonly Announcement[],
    nowMs: number,
  ): readonly Candidate[] {
    const isVoting = (id: NodeId): boolean => raft.membership.voters.includes(id);
    const current = members.flatMap((member): Candidate[] => {
      const announcement = heard.find(({ id }) => id === member.id);
      const { id, host, port } = announcement ? consensusAddress(announcement) : member;
      // A member's old address says nothing about it once it has moved.
      const hasMoved = host !== member.host || port !== member.port;
      if (hasMoved && id !== raft.id) this.#presence.set(id, newPresence(nowMs));
      const state = this.#stateOf(member, announcement !== undefined, nowMs);
      const isLeaving = announcement?.isLeaving ?? member.note === LEAVING_NOTE;
      const isUp = state === 'up';
      return state === 'gone'
        ? []
        : [{ id, host, port, member, isVoting: isVoting(id), isUp, isLeaving }];
    });
    // A process that takes over a member's address waits until that member is known to be down.
    const isFree = ({ host, port }: Candidate): boolean =>
      !current.some((it) => it.isUp && it.host === host && it.port === port);
    const joining = heard
      .filter(({ id, isLeaving }) => !isLeaving && !members.some((member) => member.id === id))
      .filter(({ id }, at, all) => all.findIndex((other) => other.id === id) === at)
      .map((announcement): Candidate => {
        const rest = { member: undefined, isVoting: false, isUp: true, isLeaving: false };
        return { ...consensusAddress(announcement), ...rest };
      })
      .filter(isFree);
    const room = FORMATION_LIMITS.replicasMax - current.filter(({ isUp }) => isUp).length;
    return [...current, ...joining.slice(0, Math.max(0, room))];
  }

  #stateOf(member: Member, isAnnounced: boolean, nowMs: number): 'up' | 'down' | 'gone' {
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
    return hasCrashed || downMs >= replaceMs ? 'down' : 'up';
  }

  #request(members: readonly Member[], current: Members, nowMs: number): void {
    if (isSamePlan(members, current.members)) return;
    const { version } = current;
    const last = this.#requested;
    // Only one request for a version can succeed.
    if (last?.version === version && nowMs - last.atMs < FORMATION_LIMITS.changeRetryMs) return;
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
