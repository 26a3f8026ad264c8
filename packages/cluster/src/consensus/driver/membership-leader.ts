import type { LogIndex, NodeId, RequestId, Term } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { CatchUpWatch, type PromotionRule } from '../../shared/membership/catch-up-watch.ts';
import {
  type DeadVoterRules,
  DeadVoterWatch,
  type Remedy,
} from '../../shared/membership/dead-voter-watch.ts';
import { type PlacedGroup, refusalOfMembers } from '../../shared/membership/group-quorums.ts';
import { problemsInMembers } from '../../shared/membership/members-check.ts';
import { encodeMembers } from '../../shared/membership/members-codec.ts';
import type { ChangeRequest, SendMembersMessage } from '../../shared/membership/members-message.ts';
import type {
  Member,
  Members,
  MembersOutcome,
  MembersRefusal,
} from '../../shared/membership/members.ts';
import { participants, versionText } from '../../shared/membership/members.ts';
import type { MembershipStep } from '../../shared/membership/next-step.ts';
import { isReached, nextStep, stepTo } from '../../shared/membership/next-step.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { withCurrentReports } from '../../shared/membership/self-report.ts';
import type { AddressCheck, AddressFault } from '../../shared/transport/transport.ts';
import type { LocalNode } from './local-node.ts';

type Change = Pick<ChangeRequest, 'changeId' | 'members'>;

interface Waiter {
  readonly to: NodeId;
  readonly requestId: RequestId;
  /** Waits for the entry with this version, which the leader keeps as long as `term` lasts. */
  readonly members: Members;
  readonly term: Term;
}

/**
 * The leader's side of membership changes: decides requests, and takes the steps towards the target
 * membership, even if an earlier leader decided it.
 */
export class MembershipLeader {
  /** For automatic changes. A requested one is judged by the requester's current catalogue. */
  pinnedGroups: readonly PlacedGroup[] = [];
  readonly #owner: LocalNode;
  readonly #members: () => Members | undefined;
  readonly #send: SendMembersMessage;
  readonly #addresses: OwnAddresses;
  readonly #clock: Clock;
  readonly #commitAllowanceMs: () => number;
  readonly #logTimeMs: (newestMs: number) => number;
  readonly #onEvent: OnEvent;
  readonly #deadVoters: DeadVoterWatch;
  readonly #catchUp: CatchUpWatch;
  /** Of the connected members, at the last tick. */
  readonly #addressChecks = new Map<NodeId, AddressCheck>();
  #waiters: Waiter[] = [];
  /** True once the last change decided here is complete and has been logged. */
  #isComplete = true;
  /** The last logged reason for keeping a dead voter. */
  #keptBecause: string | undefined;

  constructor(
    owner: LocalNode,
    members: () => Members | undefined,
    send: SendMembersMessage,
    options: {
      readonly addresses: OwnAddresses;
      readonly clock: Clock;
      readonly logTimeMs: (newestMs: number) => number;
      readonly commitAllowanceMs: () => number;
      readonly settings: DeadVoterRules & PromotionRule;
      readonly onEvent: OnEvent;
    },
  ) {
    this.#owner = owner;
    this.#members = members;
    this.#send = send;
    this.#addresses = options.addresses;
    this.#clock = options.clock;
    this.#logTimeMs = options.logTimeMs;
    this.#commitAllowanceMs = options.commitAllowanceMs;
    this.#deadVoters = new DeadVoterWatch(options.settings);
    this.#catchUp = new CatchUpWatch(options.settings);
    this.#onEvent = options.onEvent;
  }

  /** Handles a change request. The sender repeats it until it is answered. */
  onRequest(from: NodeId, request: ChangeRequest): void {
    const members = this.#members();
    if (this.#owner.core.role !== 'leader' || members === undefined) return;
    if (this.#waiters.some((it) => it.to === from && it.requestId === request.requestId)) return;
    const { requestId, changeId } = request;
    if (changeId === members.changeId) {
      this.#await(from, requestId, members);
      return this.poll();
    }
    const refusal = this.#refusalOf(request, members) ?? this.#begin(from, request, members);
    if (refusal !== undefined) this.#answer(from, requestId, refusal);
  }

  /**
   * Answers committed requests. Requests whose entry may be lost are dropped, and will be resent.
   */
  poll(): void {
    if (this.#waiters.length === 0) return;
    const { core } = this.#owner;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      const { to, requestId, members, term } = waiter;
      if (core.role !== 'leader' || core.term !== term) continue;
      if (members.version > core.commitIndex) this.#waiters.push(waiter);
      else this.#answer(to, requestId, { outcome: 'changed', members });
    }
  }

  /** Takes the next step, if it is due. Called every `LIMITS.membershipCheckTicks`. */
  tick(): void {
    const { core } = this.#owner;
    const members = this.#members();
    if (core.role !== 'leader' || members === undefined) return this.#reset();
    const lagMs = LIMITS.roundTripMsMax + this.#commitAllowanceMs();
    this.#catchUp.check(core.status().progress, core.commitIndex, this.#clock.nowMs(), lagMs);
    this.#deadVoters.check(core.membership.voters, this.#livenessOfVoters(), this.#clock.nowMs());
    this.#checkAddresses(members);
    const step = nextStep(core.membership, members.members, (id) => this.#isReady(id));
    if (step === undefined) {
      this.#reportCompletion(members);
      return this.#remedyDead(members);
    }
    if (!this.#hasCurrentQuorum(step)) return;
    const { outcome } = core.changeMembership(step);
    const who = `voters ${step.voters.join(', ')}, learners ${step.learners.join(', ') || 'none'}`;
    if (outcome === 'accepted') this.#log(`the membership advances to ${who}`);
  }

  /** The voter that was dropped has kept up until a moment ago, which must not count. */
  onTakeover(): void {
    this.#catchUp.reset(this.#owner.core.lastIndex);
  }

  addressFaultOf(id: NodeId): AddressFault | undefined {
    const check = this.#addressChecks.get(id);
    return typeof check === 'object' ? check : undefined;
  }

  /** A member that is down answers nowhere, which says nothing about its address. */
  #checkAddresses({ members }: Members): void {
    const { id: ownId, transport } = this.#owner;
    this.#addressChecks.clear();
    for (const { id } of members) {
      if (id === ownId || !transport.isConnected(id)) continue;
      this.#addressChecks.set(id, transport.checkAddress?.(id) ?? 'reached');
    }
  }

  /**
   * Keeping up is not enough for a vote. A member that has just crashed is still within the allowed
   * lag, and one with a wrong address keeps up only for as long as it is the one that dials.
   */
  #isReady(id: NodeId): boolean {
    return this.#catchUp.hasKeptUp(id) && this.#addressChecks.get(id) === 'reached';
  }

  #reset(): void {
    this.#addressChecks.clear();
    this.#catchUp.reset();
    this.#deadVoters.reset();
  }

  /** Removes or replaces a dead voter if so configured, like a requested change. */
  #remedyDead(current: Members): void {
    const { membership } = this.#owner.core;
    if (!isReached(membership, current.members)) return;
    const isReady = (id: NodeId): boolean => this.#isReady(id);
    const remedy = this.#deadVoters.remedy(current.members, isReady, this.#clock.nowMs());
    if (remedy === undefined || problemsInMembers(remedy.members).length > 0) return;
    if (this.#harmsGroup(remedy, current.members)) return;
    const { dead, members } = remedy;
    // Swap in one step: a standby that failed between two steps would block the choice of another.
    const step = stepTo(membership, members, isReady);
    if (!this.#hasCurrentQuorum(step)) return;
    const change = { changeId: `dead.${dead}.${current.version}`, members };
    if (this.#decide(change, step, current) !== undefined) this.#reportRemedy(remedy);
  }

  #harmsGroup({ dead, members }: Remedy, current: readonly Member[]): boolean {
    const up = current.map(({ id }) => id).filter(this.#livenessOfVoters());
    const groups = this.pinnedGroups.map((group) => ({ ...group, up }));
    const reason = refusalOfMembers(groups, current, members)?.message;
    if (reason !== undefined && reason !== this.#keptBecause) {
      this.#log(`node ${dead} is down, but stays a voter: ${reason}`);
    }
    this.#keptBecause = reason;
    return reason !== undefined;
  }

  #reportRemedy({ dead, standby }: Remedy): void {
    const what = standby === undefined ? 'removed' : `replaced by its standby, node ${standby}`;
    const event = standby === undefined ? 'deadNodeRemoved' : 'deadNodeReplaced';
    this.#onEvent(`node ${dead} is ${what}: it has been down for too long`, { event });
  }

  #reportCompletion({ version, members }: Members): void {
    const { core } = this.#owner;
    if (this.#isComplete || core.membershipIndex > core.commitIndex) return;
    if (!isReached(core.membership, members)) return;
    this.#isComplete = true;
    this.#log(`the membership has reached version ${versionText(version)}`);
  }

  #refusalOf(request: ChangeRequest, current: Members): MembersOutcome | undefined {
    if (request.ifVersion !== current.version) {
      const [newest, asked] = [current.version, request.ifVersion].map(versionText);
      const text = `the membership version is ${newest}, not ${asked}`;
      return refused('versionMismatch', text, current);
    }
    const problems = problemsInMembers(request.members);
    return problems.length > 0 ? refused('badMembers', problems.join('; '), current) : undefined;
  }

  #begin(from: NodeId, request: ChangeRequest, current: Members): MembersOutcome | undefined {
    const { core } = this.#owner;
    // One change at a time. The unanswered request will be resent.
    if (core.membership.votersOutgoing.length > 0) return undefined;
    const step = stepTo(core.membership, request.members, () => false);
    if (!this.#hasQuorum(step)) {
      const text = `no majority of the voters ${step.voters.join(', ')} is alive`;
      return refused('noQuorum', text, current);
    }
    if (!this.#hasCurrentQuorum(step)) return undefined;
    const next = this.#decide(request, step, current);
    if (next !== undefined) this.#await(from, request.requestId, next);
    return undefined;
  }

  /** @returns the members as logged; undefined if the core cannot accept the change now */
  #decide(change: Change, step: MembershipStep, current: Members): Members | undefined {
    const { core } = this.#owner;
    const next = this.#nextMembers(change, current, core.lastIndex + 1);
    const encoded = encodeMembers(next, core.membership.context);
    const context = this.#addresses.withAbandoned(encoded, next.members);
    const result = core.changeMembership({ ...step, context });
    if (result.outcome !== 'accepted') return undefined;
    this.#isComplete = false;
    this.#log(`members as of version ${versionText(next.version)}: ${listed(next.members)}`);
    return next;
  }

  #await(to: NodeId, requestId: RequestId, members: Members): void {
    this.#waiters.push({ to, requestId, members, term: this.#owner.core.term });
  }

  #nextMembers(request: Change, current: Members, version: LogIndex): Members {
    const ids = new Set(request.members.map(({ id }) => id));
    const taking = participants(this.#owner.core.membership);
    const former = [...current.members, ...current.leaving];
    // A member whose removal is cancelled may be down, and unable to report again.
    const returning = current.leaving.filter(({ id }) => taking.has(id) && ids.has(id));
    const reported = [...current.members, ...returning];
    return {
      version,
      timeMs: this.#logTimeMs(current.timeMs),
      changeId: request.changeId,
      members: withCurrentReports(request.members, reported).sort((a, b) => a.id - b.id),
      leaving: former.filter(({ id }) => taking.has(id) && !ids.has(id)),
    };
  }

  /** True if a majority of the new voters is alive. Otherwise nothing could ever commit again. */
  #hasQuorum({ voters }: MembershipStep): boolean {
    return voters.filter(this.#livenessOfVoters()).length * 2 > voters.length;
  }

  /**
   * True if that majority also has an entry of this term. A voter with an empty log is alive but
   * does not vote, and a quorum that needs it could never elect the leader to copy from.
   */
  #hasCurrentQuorum({ voters }: MembershipStep): boolean {
    const { core, id } = this.#owner;
    const isAlive = this.#livenessOfVoters();
    const current = core.status().progress.filter(({ match }) => match >= core.termStartIndex);
    const isCurrent = (voter: NodeId): boolean =>
      voter === id || current.some(({ nodeId }) => nodeId === voter);
    return voters.filter((voter) => isAlive(voter) && isCurrent(voter)).length * 2 > voters.length;
  }

  #livenessOfVoters(): (voter: NodeId) => boolean {
    const { core, id, transport } = this.#owner;
    const active = core.status().progress.filter((peer) => peer.recentlyActive);
    return (voter) =>
      voter === id ||
      (transport.isConnected(voter) && active.some(({ nodeId }) => nodeId === voter));
  }

  #log(text: string): void {
    this.#onEvent(text, { event: 'membersChanged' });
  }

  #answer(to: NodeId, requestId: RequestId, outcome: MembersOutcome): void {
    this.#send(to, { kind: 'answer', requestId, outcome });
  }
}

function refused(reason: MembersRefusal, message: string, members: Members): MembersOutcome {
  return { outcome: 'refused', reason, message, members };
}

function listed(members: readonly Member[]): string {
  return members.map(({ id, role, host, port }) => `${id} (${role}, ${host}:${port})`).join(', ');
}
