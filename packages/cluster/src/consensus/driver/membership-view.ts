import { isEveryInterface } from '@bellwether/basics';
import { type LogIndex, type Membership, NO_NODE, type NodeId } from '@bellwether/raft';
import type { ConsensusMember } from '../../shared/consensus-options.ts';
import { decodeMembers } from '../../shared/membership/members-codec.ts';
import type { Member, Members } from '../../shared/membership/members.ts';
import { findMember, participants } from '../../shared/membership/members.ts';
import type { SendMembersMessage } from '../../shared/membership/members-message.ts';
import { isReached } from '../../shared/membership/next-step.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import type { LocalNode } from './local-node.ts';

/** No request of the service has this id, so the answer is ignored. */
const UNAWAITED = Number.MAX_SAFE_INTEGER;

/**
 * Tracks the effective membership: the peers, their addresses and their election priorities. New
 * members are connected as soon as the log names them. Removed ones stay connected until the
 * removal is committed, because their votes may be needed for that.
 */
export class MembershipView {
  readonly #owner: LocalNode;
  readonly #seeds: readonly ConsensusMember[];
  readonly #priorities: Map<NodeId, number>;
  readonly #send: SendMembersMessage;
  #membership: Membership | undefined;
  #members: Members | undefined;
  #dismissedVersion: LogIndex = -1;
  #hasJoined = false;
  /** Cached until the members or the linked nodes change. */
  #peers: readonly PeerAddress[] | undefined;
  #linked: ReadonlySet<NodeId> = new Set();

  /**
   * @param seeds peer addresses from this node's own settings: the nodes that a joining node
   *   contacts, and fallback addresses for members
   * @param priorities the core's map, which is updated in place
   */
  constructor(
    owner: LocalNode,
    seeds: readonly ConsensusMember[],
    priorities: Map<NodeId, number>,
    send: SendMembersMessage,
  ) {
    this.#owner = owner;
    this.#seeds = seeds;
    this.#priorities = priorities;
    this.#send = send;
  }

  /** The members in the latest entry, committed or not; undefined while no addresses are known. */
  get members(): Members | undefined {
    return this.#members;
  }

  /** False before the node has joined, and once it knows that it was removed. */
  get isMember(): boolean {
    const { core, id } = this.#owner;
    // For that same version it may have only the joint entry, in which it still votes.
    const isDismissed = (this.#members?.version ?? 0) <= this.#dismissedVersion;
    return !isDismissed && participants(core.membership).has(id);
  }

  /** The peers' addresses. A peer may appear twice, with different addresses. */
  get peers(): readonly PeerAddress[] {
    return (this.#peers ??= this.#findPeers());
  }

  #findPeers(): readonly PeerAddress[] {
    const { id: ownId } = this.#owner;
    const members = this.#members;
    if (members === undefined) return this.#seeds.filter(({ id }) => id !== ownId);
    const ids = [...this.#linked].filter((id) => id !== ownId).sort((a, b) => a - b);
    const linked = ids.flatMap((id) => {
      const seeds = this.#seeds.filter((seed) => seed.id === id);
      const member = findMember(members, id);
      if (member === undefined) return seeds;
      const { host, port } = this.#withNamedHost(member);
      const others = seeds.filter((seed) => seed.host !== host || seed.port !== port);
      return [{ id, host, port }, ...others];
    });
    if (this.#hasJoined) return linked;
    // The log that a joining node replays begins with members that may all be gone.
    return [...linked, ...this.#seeds.filter(({ id }) => id !== ownId && !ids.includes(id))];
  }

  /**
   * A node that bootstrapped alone may be recorded without a peer port. Its first change of the
   * members records the address that its settings have gained since.
   */
  withOwnAddress(members: readonly Member[]): readonly Member[] {
    const own = this.#seeds.find(({ id }) => id === this.#owner.id);
    return members.map((it) =>
      it.id === own?.id && it.port === 0
        ? { ...it, host: own.host, port: own.port, note: own.note || it.note }
        : it,
    );
  }

  /** A member that is recorded with a wildcard or no port, at the address that this node's settings give it. */
  #withNamedHost(member: Member): Member {
    if (!isEveryInterface(member.host) && member.port !== 0) return member;
    const seed = this.#seeds.find(({ id, host }) => id === member.id && !isEveryInterface(host));
    return seed === undefined ? member : { ...member, host: seed.host, port: seed.port };
  }

  /**
   * The first leader records its own settings, in which its host may be 0.0.0.0. Only its peers know
   * its address, so they ask for the correction, while no other change is under way.
   */
  correctWildcards(): void {
    const { core, transport } = this.#owner;
    if (this.#members === undefined || core.leaderId === NO_NODE) return;
    const { version: ifVersion, members: recorded } = this.#members;
    if (!recorded.some(({ host }) => isEveryInterface(host)) || !this.isMember) return;
    if (core.membershipIndex > core.commitIndex || !isReached(core.membership, recorded)) return;
    const members = recorded.map((it) =>
      transport.isConnected(it.id) ? this.#withNamedHost(it) : it,
    );
    if (members.every((it, at) => it === recorded[at])) return;
    const changeId = `wildcard.${ifVersion}`;
    this.#send(core.leaderId, {
      kind: 'change',
      requestId: UNAWAITED,
      changeId,
      ifVersion,
      members,
    });
  }

  /** Applies a change of the effective membership. */
  poll(): void {
    const { membership } = this.#owner.core;
    if (membership === this.#membership) return;
    this.#membership = membership;
    this.#members = decodeMembers(membership.context);
    this.#linked = new Set([...this.#linked, ...participants(membership)]);
    this.#hasJoined ||= this.#linked.has(this.#owner.id);
    this.#peers = undefined;
    this.#owner.transport.setPeers(this.peers);
    if (this.#members === undefined) return;
    this.#priorities.clear();
    for (const { id, priority } of this.#members.members) this.#priorities.set(id, priority);
  }

  /** Disconnects removed nodes, once their removal is committed. */
  prune(): void {
    const { core, transport } = this.#owner;
    const { membership } = core;
    const isSettled = core.membershipIndex <= core.commitIndex;
    if (this.#members === undefined || !isSettled || membership.votersOutgoing.length > 0) return;
    const staying = participants(membership);
    const gone = [...this.#linked].filter((id) => !staying.has(id) && id !== core.leaderId);
    if (gone.length === 0) return;
    const { version } = this.#members;
    for (const id of gone) this.#send(id, { kind: 'dismissal', version });
    transport.flush();
    this.#linked = new Set([...this.#linked].filter((id) => !gone.includes(id)));
    this.#peers = undefined;
    transport.setPeers(this.peers);
  }

  /** A peer reports that this node was removed in `version`. */
  onDismissed(version: LogIndex): void {
    this.#dismissedVersion = Math.max(this.#dismissedVersion, version);
  }
}
