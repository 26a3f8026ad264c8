import type { NodeId, RequestId } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import type { ConsensusMember } from '../../shared/consensus-options.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { PromotionRule } from '../../shared/membership/catch-up-watch.ts';
import type { DeadVoterRules } from '../../shared/membership/dead-voter-watch.ts';
import type { PlacedGroup } from '../../shared/membership/group-quorums.ts';
import {
  decodeMembersMessage,
  encodeMembersMessage,
} from '../../shared/membership/members-message.ts';
import { problemsInMembers } from '../../shared/membership/members-check.ts';
import type { MembersMessage } from '../../shared/membership/members-message.ts';
import type { Members, MembersChange, MembersOutcome } from '../../shared/membership/members.ts';
import { versionText } from '../../shared/membership/members.ts';
import type { OwnAddresses } from './own-addresses.ts';
import type { SelfReport } from '../../shared/membership/self-report.ts';
import type { AddressFault, PeerAddress } from '../../shared/transport/transport.ts';
import { MembershipLeader } from './membership-leader.ts';
import { MembershipView } from './membership-view.ts';
import { PendingChanges } from './pending-changes.ts';
import { SelfReports } from './self-reports.ts';
import type { LocalNode } from './local-node.ts';

export interface MembershipSettings extends DeadVoterRules, PromotionRule, SelfReport {}

export interface MembershipDutiesOptions {
  readonly seeds: readonly ConsensusMember[];
  readonly addresses: OwnAddresses;
  /** The core's map, which is updated in place. */
  readonly priorities: Map<NodeId, number>;
  readonly incarnation: number;
  readonly clock: Clock;
  readonly tickMs: number;
  /** Returns the log time, given the latest timestamp in the log. */
  readonly logTimeMs: (newestMs: number) => number;
  /** The time to add to a timeout that spans a commit. */
  readonly commitAllowanceMs: () => number;
  readonly settings: MembershipSettings;
  readonly onEvent: OnEvent;
  readonly onOutcome: (requestId: RequestId, outcome: MembersOutcome) => void;
}

/**
 * A node's membership logic: tracks the members, requests changes and, as the leader, decides them.
 */
export class MembershipDuties {
  readonly reports: SelfReports;
  readonly #owner: LocalNode;
  readonly #onEvent: OnEvent;
  readonly #onOutcome: MembershipDutiesOptions['onOutcome'];
  readonly #view: MembershipView;
  readonly #pending: PendingChanges;
  readonly #leader: MembershipLeader;
  readonly #checkTicks: number;
  #ticksToCheck: number;

  constructor(owner: LocalNode, options: MembershipDutiesOptions) {
    const { seeds, priorities, incarnation, onOutcome, onEvent } = options;
    const send = (to: NodeId, message: MembersMessage): void => this.#send(to, message);
    const { membershipCheckTicks, membershipCheckMsMax } = LIMITS;
    this.#checkTicks = Math.min(
      membershipCheckTicks,
      Math.ceil(membershipCheckMsMax / options.tickMs),
    );
    this.#ticksToCheck = this.#checkTicks;
    this.#owner = owner;
    this.#onEvent = onEvent;
    this.#onOutcome = onOutcome;
    this.#view = new MembershipView(owner, seeds, priorities, send);
    this.#pending = new PendingChanges(owner.core, `${owner.id}.${incarnation}`, send, onOutcome);
    this.#leader = new MembershipLeader(owner, () => this.members, send, options);
    this.reports = new SelfReports(owner, options.settings, onEvent);
  }

  /** The members in the latest entry; undefined while no addresses are known. */
  get members(): Members | undefined {
    return this.#view.members;
  }

  get peers(): readonly PeerAddress[] {
    return this.#view.peers;
  }

  get isMember(): boolean {
    return this.#view.isMember;
  }

  /** True if a change requested by this node is unanswered. */
  get isWaiting(): boolean {
    return this.#pending.isWaiting;
  }

  /** True if a zone or a version still has to be recorded, which needs ticks. */
  get isReporting(): boolean {
    return this.reports.isDue(this.members);
  }

  get isOnlyVoter(): boolean {
    const { voters, votersOutgoing } = this.#owner.core.membership;
    return voters.length === 1 && voters[0] === this.#owner.id && votersOutgoing.length === 0;
  }

  /**
   * A node without a leader may have an outdated member list: the leader may have joined since. A
   * non-member can do no more harm than a member, because only a majority of the members decides.
   */
  mayBeMember(peer: NodeId): boolean {
    const { leaderId } = this.#owner.core;
    return leaderId === NO_NODE || leaderId === peer;
  }

  /** See `PeerStatus.addressFault`. */
  addressFaultOf(peer: NodeId): AddressFault | undefined {
    return this.#leader.addressFaultOf(peer);
  }

  /** Call this after anything that may have changed or committed the membership. */
  poll(): void {
    this.#view.poll();
    this.#leader.poll();
  }

  tick(): void {
    this.#pending.tick();
    if (--this.#ticksToCheck > 0) return;
    this.#ticksToCheck = this.#checkTicks;
    this.#view.prune();
    this.#leader.tick();
    this.reports.check(this.members);
    this.#view.correctWildcards();
  }

  /** Handles a change requested by this node's service. An invalid one is refused locally. */
  onChangeRequest(requestId: RequestId, asked: MembersChange): void {
    const { members } = this;
    const change = { ...asked, members: this.#view.withOwnAddress(asked.members) };
    const message = problemsInMembers(change.members).join('; ');
    if (message === '' || members === undefined) return this.#pending.add(requestId, change);
    this.#onOutcome(requestId, { outcome: 'refused', reason: 'badMembers', message, members });
  }

  onTakeover(): void {
    this.#leader.onTakeover();
  }

  /** The named groups that do not simply follow the members have changed. */
  onPinnedGroups(groups: readonly PlacedGroup[]): void {
    this.#leader.pinnedGroups = groups;
  }

  onMessage(from: NodeId, bytes: Uint8Array): void {
    const message = decodeMembersMessage(bytes);
    if (message === undefined) {
      const text = `node ${from} sent a message that this node does not understand`;
      return this.#onEvent(text, { event: 'peerMisunderstood', peer: from });
    }
    this.#on(from, message);
  }

  #on(from: NodeId, message: MembersMessage): void {
    switch (message.kind) {
      case 'change':
        return this.#leader.onRequest(from, message);
      case 'answer':
        return this.#pending.onAnswer(message.requestId, message.outcome);
      case 'dismissal':
        // A node that waits to be added is in its peers' settings, but was never in their logs.
        if (this.#owner.core.lastIndex === 0) return this.#view.onDismissed(message.version);
        this.#onEvent(
          `node ${from} reports that this node was removed in version ${versionText(message.version)}`,
          { event: 'membersChanged' },
        );
        return this.#view.onDismissed(message.version);
      default:
        return message satisfies never;
    }
  }

  #send(to: NodeId, message: MembersMessage): void {
    const { id: from, transport } = this.#owner;
    if (to === from) return this.#on(from, message);
    transport.send({ type: 'MembersMessage', from, to, bytes: encodeMembersMessage(message) });
  }
}
