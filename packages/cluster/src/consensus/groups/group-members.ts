import { type Membership, NO_NODE } from '@bellwether/raft';
import type { ConsensusDriver } from '../driver/driver.ts';
import { participants, type Member, type Members } from '../../shared/membership/members.ts';
import { isReached, nextStep } from '../../shared/membership/next-step.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { retryTicks, type TickTiming } from '../../shared/ticks.ts';
import type { Place } from '../../shared/groups/control-messages.ts';
import { awaitsSuccessor, type GroupView, openedMembers } from './opened-members.ts';

/** A service numbers its requests from 1, and ignores the answers to ids in this range. */
const FIRST_REQUEST = 2 ** 52;

const textOf = (members: readonly Member[]): string =>
  JSON.stringify(members.map((it) => [it.id, it.host, it.port, it.role, it.priority, it.note]));

/** Reconciles a group's members with its target placement. */
export class GroupMembers {
  readonly #driver: ConsensusDriver;
  readonly #retryTicks: number;
  readonly #onPlaced: (version: number) => void;
  readonly #stateOf: GroupView['stateOf'];
  #place: Place | undefined;
  /** The membership that needed no work at the last check. */
  #settled: Membership | undefined;
  /** If true, `#settled` stays valid across changes of leader and connectivity. */
  #isInPlace = false;
  #reportedVersion = 0;
  #ticksToAsk = 0;
  /** Only a request that was refused has to wait before the next one. */
  #askedVersion: number | undefined;
  #requestId = FIRST_REQUEST;

  /** @param onPlaced called when this node leads and the members have reached that version */
  constructor(
    driver: ConsensusDriver,
    timing: TickTiming,
    stateOf: GroupView['stateOf'],
    onPlaced: (version: number) => void,
  ) {
    this.#driver = driver;
    this.#retryTicks = retryTicks(GROUP_LIMITS.placeRetryTicks, timing);
    this.#stateOf = stateOf;
    this.#onPlaced = onPlaced;
  }

  get isSettled(): boolean {
    return this.#settled === this.#driver.core.membership;
  }

  /** The version of the cluster's members, once this group's votes have moved accordingly. */
  get followedVersion(): number | undefined {
    const { membership, membershipIndex, commitIndex } = this.#driver.core;
    const [place, view] = [this.#place, this.#view()];
    if (place === undefined || membershipIndex > commitIndex) return undefined;
    if (view !== undefined && awaitsSuccessor(place.members, view)) return undefined;
    const voters = this.#target()?.flatMap(({ id, role }) => (role === 'voter' ? id : []));
    const haveMoved = (voters ?? membership.voters).join() === membership.voters.join();
    return haveMoved && membership.votersOutgoing.length === 0 ? place.membersVersion : undefined;
  }

  moveTo(place: Place): void {
    this.#place = place;
    this.#settled = undefined;
  }

  /** The leader or the connectivity has changed. */
  onChange(): void {
    if (!this.#isInPlace || this.#place?.votersKept !== undefined) this.#settled = undefined;
  }

  /** Called once per tick. Returns true if there is work that needs ticks. */
  poll(): boolean {
    const { core, membership } = this.#driver;
    const { members } = membership;
    if (this.isSettled) return false;
    if (members === undefined || core.leaderId === NO_NODE) return false;
    if (this.#ask(members) || this.#isChanging(members)) return true;
    this.#settled = core.membership;
    this.#ticksToAsk = 0;
    const version = this.#place?.version ?? 0;
    const hasArrived =
      this.#wanted(members) === undefined && isReached(core.membership, members.members);
    if (hasArrived && core.role === 'leader' && version > this.#reportedVersion) {
      this.#onPlaced((this.#reportedVersion = version));
    }
    this.#isInPlace = hasArrived && version === this.#reportedVersion;
    return false;
  }

  #target(): readonly Member[] | undefined {
    const [members, view] = [this.#place?.members, this.#view()];
    return members && view ? openedMembers(members, view) : members;
  }

  /** Undefined for a group that is on its nodes whether they open it or not. */
  #view(): GroupView | undefined {
    const votersKept = this.#place?.votersKept;
    if (votersKept === undefined) return undefined;
    const { membership } = this.#driver.core;
    const members = [...participants(membership)];
    return { stateOf: this.#stateOf, voters: membership.voters, members, votersKept };
  }

  /** Returns undefined if the current members already match. */
  #wanted(current: Members): readonly Member[] | undefined {
    const members = this.#target();
    return members && textOf(members) !== textOf(current.members) ? members : undefined;
  }

  /** The leader requests the change, so that nodes with different views do not conflict. */
  #ask(current: Members): boolean {
    const { core } = this.#driver;
    const members = this.#wanted(current);
    if (members === undefined) return false;
    // A leader that was removed from the cluster may never learn of it.
    const isLeaderListed = this.#place?.members.some(({ id }) => id === core.leaderId) === true;
    if (core.role !== 'leader' && isLeaderListed) return false;
    if (this.#driver.membership.isWaiting) return true;
    if (--this.#ticksToAsk > 0 && current.version === this.#askedVersion) return true;
    this.#askedVersion = current.version;
    this.#ticksToAsk = this.#retryTicks;
    const change = { ifVersion: current.version, members };
    const requestId = this.#requestId++;
    this.#driver.onRequest({ type: 'changeMembers', requestId, change });
    return true;
  }

  #isChanging({ members }: Members): boolean {
    const { core, membership, transport } = this.#driver;
    if (core.membershipIndex > core.commitIndex) return true;
    const taking = participants(core.membership);
    if (membership.peers.some(({ id }) => !taking.has(id))) return true;
    if (core.role !== 'leader') return false;
    // A new member that is disconnected needs no monitoring.
    return nextStep(core.membership, members, (id) => transport.isConnected(id)) !== undefined;
  }
}
