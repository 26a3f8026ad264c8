import type { LogIndex, NodeId, RequestId, Term } from '@bellwether/raft';
import type { Clock } from '../clock.ts';
import { LIMITS } from '../limits.ts';
import type { OnEvent } from '../log-note.ts';
import { CatchUpWatch } from '../membership/catch-up-watch.ts';
import {
  type DeadVoterRules,
  DeadVoterWatch,
  type Remedy,
} from '../membership/dead-voter-watch.ts';
import { mistakesIn } from '../membership/members-check.ts';
import { encodeMembers } from '../membership/members-codec.ts';
import type { ChangeRequest, SendMembersMessage } from '../membership/members-message.ts';
import type { Member, Members, MembersOutcome, MembersRefusal } from '../membership/members.ts';
import { participants, versionText } from '../membership/members.ts';
import type { MembershipStep } from '../membership/next-step.ts';
import { isReached, nextStep, stepTo } from '../membership/next-step.ts';
import { withCurrentReports } from '../membership/self-report.ts';
import type { LocalNode } from './local-node.ts';

type Wish = Pick<ChangeRequest, 'changeId' | 'members'>;

interface Waiter {
  readonly to: NodeId;
  readonly requestId: RequestId;
  /** It waits for the entry of their version: in this term its leader keeps it. */
  readonly members: Members;
  readonly term: Term;
}

/**
 * The leader's part in changes of the membership: it decides on wishes, and takes the steps that lead
 * to what was decided, whoever decided it.
 */
export class MembershipLeader {
  readonly #owner: LocalNode;
  readonly #members: () => Members | undefined;
  readonly #send: SendMembersMessage;
  readonly #clock: Clock;
  readonly #commitAllowanceMs: () => number;
  readonly #logTimeMs: (newestMs: number) => number;
  readonly #onEvent: OnEvent;
  readonly #deadVoters: DeadVoterWatch;
  readonly #catchUp = new CatchUpWatch();
  #waiters: Waiter[] = [];
  /** Whether the last change that was decided here is done, and that was said. */
  #isArrived = true;

  constructor(
    owner: LocalNode,
    members: () => Members | undefined,
    send: SendMembersMessage,
    surroundings: {
      readonly clock: Clock;
      readonly logTimeMs: (newestMs: number) => number;
      readonly commitAllowanceMs: () => number;
      readonly settings: DeadVoterRules;
      readonly onEvent: OnEvent;
    },
  ) {
    this.#owner = owner;
    this.#members = members;
    this.#send = send;
    this.#clock = surroundings.clock;
    this.#logTimeMs = surroundings.logTimeMs;
    this.#commitAllowanceMs = surroundings.commitAllowanceMs;
    this.#deadVoters = new DeadVoterWatch(surroundings.settings);
    this.#onEvent = surroundings.onEvent;
  }

  /** Somebody's wish. Without an answer it is said again. */
  onRequest(from: NodeId, request: ChangeRequest): void {
    const members = this.#members();
    if (this.#owner.core.role !== 'leader' || members === undefined) return;
    if (this.#waiters.some((it) => it.to === from && it.requestId === request.requestId)) return;
    const { requestId, changeId } = request;
    if (changeId === members.changeId) {
      this.#await(from, requestId, members);
      return this.look();
    }
    const refusal = this.#refusalOf(request, members) ?? this.#begin(from, request, members);
    if (refusal !== undefined) this.#answer(from, requestId, refusal);
  }

  /** Answers those whose wish is committed; one whose entry may be gone will be said again. */
  look(): void {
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

  /** Takes the next step, if its time has come. Called every `LIMITS.membershipCheckTicks`. */
  tick(): void {
    const { core } = this.#owner;
    const members = this.#members();
    if (core.role !== 'leader' || members === undefined) return this.#reset();
    const hasKeptUp = (id: NodeId): boolean => this.#catchUp.hasKeptUp(id);
    const lagMs = LIMITS.roundTripMsMax + this.#commitAllowanceMs();
    this.#catchUp.check(core.status().progress, core.commitIndex, this.#clock.nowMs(), lagMs);
    this.#deadVoters.check(core.membership.voters, this.#livenessOfVoters(), this.#clock.nowMs());
    const step = nextStep(core.membership, members.members, hasKeptUp);
    if (step === undefined) {
      this.#reportArrival(members);
      return this.#remedyDead(members);
    }
    if (!this.#hasCurrentQuorum(step)) return;
    const { outcome } = core.changeMembership(step);
    const who = `voters ${step.voters.join(', ')}, learners ${step.learners.join(', ') || 'none'}`;
    if (outcome === 'accepted') this.#tell(`the membership goes on to ${who}`);
  }

  #reset(): void {
    this.#catchUp.reset();
    this.#deadVoters.reset();
  }

  /** Where the configuration says so: as if somebody had asked for it. */
  #remedyDead(current: Members): void {
    const { membership } = this.#owner.core;
    if (!isReached(membership, current.members)) return;
    const isAlive = this.#livenessOfVoters();
    const isReady = (id: NodeId): boolean => isAlive(id) && this.#catchUp.hasKeptUp(id);
    const remedy = this.#deadVoters.remedy(current.members, isReady, this.#clock.nowMs());
    if (remedy === undefined || mistakesIn(remedy.members).length > 0) return;
    const { dead, members } = remedy;
    // In one step: a standby that failed between two would be waited for, and no other one taken.
    const step = stepTo(membership, members, isReady);
    if (!this.#hasCurrentQuorum(step)) return;
    const wish = { changeId: `dead.${dead}.${current.version}`, members };
    if (this.#decide(wish, step, current) !== undefined) this.#reportRemedy(remedy);
  }

  #reportRemedy({ dead, standby }: Remedy): void {
    const what = standby === undefined ? 'removed' : `replaced by its standby, node ${standby}`;
    const event = standby === undefined ? 'deadNodeRemoved' : 'deadNodeReplaced';
    this.#onEvent(`node ${dead} is ${what}: it has been dead for too long`, { event });
  }

  #reportArrival({ version, members }: Members): void {
    const { core } = this.#owner;
    if (this.#isArrived || core.membershipIndex > core.commitIndex) return;
    if (!isReached(core.membership, members)) return;
    this.#isArrived = true;
    this.#tell(`the members are as decided in version ${versionText(version)}`);
  }

  #refusalOf(request: ChangeRequest, current: Members): MembersOutcome | undefined {
    if (request.ifVersion !== current.version) {
      const [newest, asked] = [current.version, request.ifVersion].map(versionText);
      const text = `the members are those of version ${newest}, not ${asked}`;
      return refused('versionMismatch', text, current);
    }
    const mistakes = mistakesIn(request.members);
    return mistakes.length > 0 ? refused('badMembers', mistakes.join('; '), current) : undefined;
  }

  #begin(from: NodeId, request: ChangeRequest, current: Members): MembersOutcome | undefined {
    const { core } = this.#owner;
    // One change at a time: without an answer the wish is said again.
    if (core.membership.votersOutgoing.length > 0) return undefined;
    const step = stepTo(core.membership, request.members, () => false);
    if (!this.#hasQuorum(step)) {
      const text = `of the voters ${step.voters.join(', ')} no majority is alive`;
      return refused('noQuorum', text, current);
    }
    if (!this.#hasCurrentQuorum(step)) return undefined;
    const next = this.#decide(request, step, current);
    if (next !== undefined) this.#await(from, request.requestId, next);
    return undefined;
  }

  /** @returns the members that are in the log with it; undefined when the core can't take it now */
  #decide(wish: Wish, step: MembershipStep, current: Members): Members | undefined {
    const { core } = this.#owner;
    const next = this.#nextMembers(wish, current, core.lastIndex + 1);
    const context = encodeMembers(next, core.membership.context);
    const result = core.changeMembership({ ...step, context });
    if (result.outcome !== 'accepted') return undefined;
    this.#isArrived = false;
    this.#tell(`members as of version ${versionText(next.version)}: ${listed(next.members)}`);
    return next;
  }

  #await(to: NodeId, requestId: RequestId, members: Members): void {
    this.#waiters.push({ to, requestId, members, term: this.#owner.core.term });
  }

  #nextMembers(request: Wish, current: Members, version: LogIndex): Members {
    const ids = new Set(request.members.map(({ id }) => id));
    const taking = participants(this.#owner.core.membership);
    const former = [...current.members, ...current.leaving];
    return {
      version,
      timeMs: this.#logTimeMs(current.timeMs),
      changeId: request.changeId,
      members: withCurrentReports(request.members, current.members).sort((a, b) => a.id - b.id),
      leaving: former.filter(({ id }) => taking.has(id) && !ids.has(id)),
    };
  }

  /** Whether a majority of those who would vote is alive: without it, nothing would be decided again. */
  #hasQuorum({ voters }: MembershipStep): boolean {
    return voters.filter(this.#livenessOfVoters()).length * 2 > voters.length;
  }

  /**
   * Whether that majority also has an entry of this term. A voter with an empty log is alive, but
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

  #tell(text: string): void {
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
