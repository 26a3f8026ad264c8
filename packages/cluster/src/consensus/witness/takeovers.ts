import {
  campaign,
  canTakeOver,
  type LogIndex,
  type Membership,
  NO_NODE,
  type NodeId,
  partnersOf,
  setBarred,
  takeOver,
} from '@bellwether/raft';
import { commitAllowanceMs, stallOf } from '../../shared/detection/stall.ts';
import type { Vitals } from '../../shared/detection/vitals.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { withFields } from '../../shared/membership/members-codec.ts';
import { claimOf, type Claims, covers, type Stamp, stampOf } from '../../shared/witness/claims.ts';
import { WITNESS_LIMITS } from '../../shared/witness/limits.ts';
import type { WitnessStatus } from '../../shared/witness/witness.ts';
import type { LocalNode } from '../driver/local-node.ts';
import type { NodeWitness } from './node-witness.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';

interface Owner extends LocalNode {
  readonly witness: NodeWitness;
  readonly isDeparting: boolean;
  readonly health: { readonly nowMs: number; readonly vitals: Vitals };
  readonly history: { readonly repair: RepairStatus | undefined };
  readonly repairs: { readonly outage: string | undefined };
  readonly membership: {
    readonly peers: readonly PeerAddress[];
    readonly isOnlyVoter: boolean;
    onTakeover(): void;
  };
}

const LATER_WRITES =
  'the witness knows of later writes than this node has: its disk may be an older copy, or not mounted';
const continuedText = (node: NodeId): string =>
  `node ${node} has continued alone, and may have later writes`;

/**
 * Lets one of a group's two voters continue without the other, and keeps the stamp of the group's
 * membership current. docs/internals/witness.md has the rules.
 */
export class Takeovers {
  readonly #owner: Owner;
  readonly #kind: 'default' | 'named';
  readonly #onEvent: OnEvent | undefined;
  #membership: Membership | undefined;
  #pairedWith: readonly NodeId[] = [];
  /** Since when this node has had no leader or, as the leader, no commit after `index`. */
  #stuck: { readonly index: LogIndex; readonly sinceMs: number } | undefined;
  /** The witness's answers up to the time when the partner was lost. */
  #answersAtLoss = 0;
  #isCheckDue = false;
  #refusal: string | undefined;
  #usedEpoch = 0;
  #count = 0;

  constructor(owner: Owner, kind: 'default' | 'named', onEvent: OnEvent | undefined) {
    this.#owner = owner;
    this.#kind = kind;
    this.#onEvent = onEvent;
  }

  get status(): WitnessStatus | undefined {
    const { id, core, witness } = this.#owner;
    if (!witness.isConfigured) return undefined;
    const { description = '', problem, requests = 0, failedRequests = 0 } = witness.view ?? {};
    const { voters } = core.membership;
    const stamp = stampOf(core.membership);
    const isReady = (voter: NodeId): boolean =>
      (voter === id ? witness : witness.peers.get(voter))?.isReady === true;
    const mayTakeOver = this.#partners.length > 0 && witness.isReady && !this.#objection;
    const isAllowed = voters.includes(id) ? mayTakeOver : stamp !== undefined;
    return {
      description,
      problem,
      requests,
      failedRequests,
      isArmed: voters.length === 2 && isAllowed && voters.every(isReady),
      mayTakeOver,
      refusal: this.#refusal,
      isVerified: witness.isVerified,
      takeovers: this.#count,
      stamp,
    };
  }

  /** True if the record shows that the partner may have continued this group alone. */
  get isOvertaken(): boolean {
    return this.#partners.length > 0 && this.#objection !== undefined;
  }

  get needsTicks(): boolean {
    const { core, witness } = this.#owner;
    if (core.state.isBarred !== witness.isBarred || this.#dueStamp !== 'none') return true;
    if (this.#partners.length === 0) return false;
    if (core.leaderId !== NO_NODE) return this.#stuck !== undefined || this.#hasLostPartner;
    return this.#refusal === undefined || this.#refusal !== this.#objection;
  }

  /** Time has passed, a peer is gone, or the witness has answered. */
  onChange(): void {
    this.#isCheckDue = true;
  }

  /** Called after all pending input has been read, and before the core's work is done. */
  poll(): void {
    const { core, witness } = this.#owner;
    this.#updateBar();
    if (!this.#isCheckDue && core.leaderId !== NO_NODE) return;
    this.#isCheckDue = false;
    if (this.#kind === 'default') witness.check();
    this.#watchProgress();
    if (!this.#hasLostPartner) this.#answersAtLoss = witness.view?.answers ?? 0;
    if (this.#isWanted) return this.#tryTakeover();
    const doubt = this.#doubt;
    if (doubt !== undefined)
      return this.#refuse(doubt, core.lastIndex > 0 ? core.membership.learners : []);
    const survivor = this.#lostSurvivor;
    if (survivor !== undefined) return this.#refuse(continuedText(survivor), [survivor]);
    this.#refusal = undefined;
    const stamp = this.#dueStamp;
    if (stamp === 'none') return;
    const { voters, learners } = core.membership;
    core.changeMembership({ voters, learners, context: this.#contextWith(stamp) });
  }

  #updateBar(): void {
    const { core, witness, membership } = this.#owner;
    const wasBarred = core.state.isBarred;
    setBarred(core, witness.isBarred);
    if (wasBarred && !core.state.isBarred && membership.isOnlyVoter) campaign(core);
  }

  /** Empty unless both this node and the membership have a witness. */
  get #partners(): readonly NodeId[] {
    const { id, core, witness } = this.#owner;
    const { membership } = core;
    if (witness.isConfigured && membership !== this.#membership) {
      this.#membership = membership;
      this.#pairedWith = stampOf(membership) === undefined ? [] : partnersOf(membership, id);
    }
    return this.#pairedWith;
  }

  get #hasLostPartner(): boolean {
    return this.#partners.some((peer) => this.#owner.witness.isLost(peer));
  }

  /** Why this voter may not lead with the disk on which it has started. */
  get #doubt(): string | undefined {
    const { id, core, witness } = this.#owner;
    if (this.#kind === 'named' || core.leaderId !== NO_NODE) return undefined;
    if (!core.membership.voters.includes(id)) return undefined;
    if (witness.isOutdated) return LATER_WRITES;
    return witness.isUnchecked ? witness.view?.problem : undefined;
  }

  /** The only voter, if this node knows that it has continued alone, and has lost it since. */
  get #lostSurvivor(): NodeId | undefined {
    const { id, core, witness } = this.#owner;
    const claims = witness.view?.claims;
    if (claims === undefined || core.leaderId !== NO_NODE || this.#kind === 'named')
      return undefined;
    const { voters, votersOutgoing } = core.membership;
    const only = [voters, votersOutgoing].find((half) => half.length === 1)?.[0] ?? id;
    return only !== id && claimOf(claims, only) !== undefined ? only : undefined;
  }

  #watchProgress(): void {
    const { core, health } = this.#owner;
    const { commitIndex: index, persistedIndex } = core.state.log;
    const isWaiting = core.role === 'leader' ? persistedIndex > index : core.leaderId === NO_NODE;
    const isConcerned =
      this.#partners.length > 0 || this.#lostSurvivor !== undefined || this.#doubt !== undefined;
    if (!isWaiting || !isConcerned) this.#stuck = undefined;
    else if (this.#stuck?.index !== index) this.#stuck = { index, sinceMs: health.nowMs };
  }

  get #isOverdue(): boolean {
    const { health } = this.#owner;
    const overMs = health.nowMs - (this.#stuck?.sinceMs ?? Infinity) - WITNESS_LIMITS.patienceMs;
    return overMs >= 0 && overMs >= commitAllowanceMs(health.vitals);
  }

  get #isWanted(): boolean {
    return this.#partners.length > 0 && (this.#hasLostPartner || this.#isOverdue);
  }

  #tryTakeover(): void {
    const { id, core, witness } = this.#owner;
    const objection = this.#objection;
    if (objection !== undefined) return this.#refuse(objection);
    this.#refusal = undefined;
    const claims = witness.view?.claims;
    if (claims === undefined || !canTakeOver(core) || !this.#isFit) return;
    const epoch = claimOf(claims, id) ?? 0;
    if (epoch > stampOf(core.membership)!.epoch) this.#takeOver({ id: claims.id, epoch });
    else if (this.#mayClaim) witness.requestClaim(claims);
  }

  /** A claim that is not used would keep the partner from continuing. */
  get #isFit(): boolean {
    const { isDeparting, health, history, repairs } = this.#owner;
    const isIntact = history.repair === undefined && repairs.outage === undefined;
    return isIntact && !isDeparting && stallOf(health.vitals) !== 'disk';
  }

  /** The partner's head start counts answers too, because it is of no use while the witness fails. */
  get #mayClaim(): boolean {
    const { witness } = this.#owner;
    if (this.#kind === 'named') return witness.mayGroupsClaim;
    if (!witness.isPartnerFirst) return true;
    const answers = witness.view!.answers - this.#answersAtLoss;
    return this.#isOverdue && (!this.#hasLostPartner || answers >= WITNESS_LIMITS.headStartAnswers);
  }

  /** Why the partner may have continued without this node. */
  get #objection(): string | undefined {
    const { witness } = this.#owner;
    const { claims, problem, allowsOneCopy } = witness.view ?? {};
    if (allowsOneCopy === false) return '`minCopies` does not allow one copy';
    if (claims === undefined) return problem;
    const epoch = this.#committedEpoch(claims);
    if (epoch === undefined) return "the witness's record is newer than this node's membership";
    const rival = this.#partners.find((peer) => (claimOf(claims, peer) ?? claims.floor) > epoch);
    if (rival !== undefined) return continuedText(rival);
    return witness.isBehind ? LATER_WRITES : undefined;
  }

  /** A pair that is not joint follows a committed entry with the same stamp. */
  #committedEpoch({ id }: Claims): number | undefined {
    const { core } = this.#owner;
    const { membership } = core;
    const isJoint = membership.votersOutgoing.length > 0;
    const committed = stampOf(isJoint ? core.membershipAt(core.commitIndex) : membership);
    return committed?.id === id && stampOf(membership)?.id === id ? committed.epoch : undefined;
  }

  /** A partner that was only slow is back before this node is overdue. */
  #refuse(objection: string, awaited = this.#partners): void {
    if (!this.#isOverdue || objection === this.#refusal) return;
    this.#refusal = objection;
    const text = `this node waits for ${this.#explain(objection, awaited)} docs/operating/witness.md#when-a-replica-waits`;
    this.#onEvent?.(text, { event: 'witnessRefused' });
  }

  #explain(objection: string, awaited: readonly NodeId[]): string {
    const nodes = this.#describe(awaited);
    if (objection === LATER_WRITES)
      return `a node with the latest data: ${objection}. If none has it, see`;
    if (this.#owner.witness.isUnchecked)
      return `${nodes && `${nodes} or `}its witness: ${objection}. See`;
    return `${nodes}: ${objection}. If that node is lost for good, see`;
  }

  #takeOver(stamp: Stamp): void {
    const { core, membership } = this.#owner;
    const text = `the witness lets this node continue without ${this.#describe(this.#partners)}`;
    takeOver(core, this.#contextWith(stamp));
    membership.onTakeover();
    if (stamp.epoch === this.#usedEpoch && core.role !== 'leader') return;
    this.#usedEpoch = stamp.epoch;
    this.#count += 1;
    this.#onEvent?.(text, { event: 'continuedAlone' });
  }

  /** The stamp that this node, as the leader, should record. Undefined removes it. */
  get #dueStamp(): Stamp | undefined | 'none' {
    const { core, witness } = this.#owner;
    if (core.role !== 'leader' || core.membership.context === undefined) return 'none';
    const stamp = stampOf(core.membership);
    if (stamp === undefined && !witness.isConfigured) return 'none';
    const wanted = this.#kind === 'default' ? witness.clusterStamp : witness.groupStamp;
    return wanted === 'unknown' || covers(stamp, wanted) ? 'none' : wanted;
  }

  #describe(nodes: readonly NodeId[]): string {
    const describe = (node: NodeId): string => {
      const peer = this.#owner.membership.peers.find(({ id }) => id === node);
      return peer ? `node ${node} at ${peer.host}:${peer.port}` : `node ${node}`;
    };
    return nodes.map(describe).join(', ');
  }

  #contextWith(stamp: Stamp | undefined): Uint8Array {
    const witness = stamp && { id: stamp.id, epoch: stamp.epoch };
    return withFields(this.#owner.core.membership.context!, { witness });
  }
}
