import type { EntryId, Membership, NodeId, Promises } from '@bellwether/raft';
import { assumePromises, forgetPromises, hastenElection, NO_NODE } from '@bellwether/raft';
import { findingOf, type DeferredRepair } from '@bellwether/storage';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { awaitsInitialMemberText } from './bootstrap-guard.ts';
import { sendHistory, type Report } from './history-message.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import { lastResort } from './last-resort.ts';
import {
  bestOf,
  boundsOf,
  lostQuorum,
  mayHaveTakenOver,
  membersIn,
  type Round,
} from './promise-bounds.ts';

export interface RejoinOptions {
  /**
   * The condition under which empty nodes may bootstrap. 'all': no initial voter has data.
   * 'majority': a majority has none, and the others have had time to answer. That is only for a named
   * group, whose catalogue knows whether it is new.
   */
  readonly bootstrap: 'majority' | 'all' | 'never';
  /** The log is empty, but the node has taken part in a first election on this disk. */
  readonly hasTerm: boolean;
  /** The node has not been added yet, so an empty disk is expected. */
  readonly isJoining?: boolean | undefined;
  /** A single initial voter may be a member of a cluster that has grown from it. */
  readonly mayHaveGrown?: boolean | undefined;
  readonly damage?: DeferredRepair | undefined;
  /** The disk has data, but a peer has proved that it is not the node's latest. */
  readonly isOutdated: boolean;
  readonly isNamedGroup?: boolean;
  readonly incarnation: number;
  readonly wallMs: () => number;
  readonly isLegacy: (peer: NodeId) => boolean;
  /** Called before the node accepts anything from these peers. If it returns false, it must not. */
  readonly adoptFrom: (peers: readonly NodeId[]) => boolean;
  /** Called once the repair is safe, until it returns true: see `OwnDisk.supersede`. */
  readonly claimDisk: (members: Membership, answering: readonly NodeId[]) => boolean;
  /** The node's log has reached the floor, in a repair that was reported. */
  readonly onCopied: () => void;
  readonly onEvent: OnEvent;
}

const NO_PROMISES: Promises = { term: 0, floor: { index: 0, term: 0 } };

/**
 * Lets a node that has lost its data participate without losing a write or voting twice. It queries
 * its peers in rounds until one of these holds (docs/internals/identity.md has the reasons):
 *
 * - No peer has any data: the cluster is new.
 * - All members have answered twice, and those with amnesia are not a quorum.
 * - The leader has committed a new entry without this node.
 */
export class Rejoin {
  readonly #node: LocalNode;
  readonly #options: RejoinOptions;
  readonly #initialVoters: readonly NodeId[];
  readonly #connected = new Set<NodeId>();
  /**
   * While bootstrapping, the node takes part in a first election with the peers that have answered.
   */
  #phase: 'asking' | 'bootstrapping' | 'copying' | 'done' = 'asking';
  #hasSeenHistory: boolean;
  #roundNumber = 0;
  #round = new Map<NodeId, Report>();
  /** The last round in which all members answered. */
  #complete: Round | undefined;
  /** The end of a leader's log, as reported after this node started. */
  #fence: (EntryId & { readonly leaderId: NodeId }) | undefined;
  #floor: EntryId | undefined;
  #obstacle: string | undefined;
  #excludedBy: NodeId | undefined;
  #isClaimingDisk = false;
  #awaitsTakeover = false;
  #ticks = 0;
  /** Consecutive ticks in the copying phase without a leader. */
  #leaderlessTicks = 0;
  #logged = '';

  constructor(node: LocalNode, options: RejoinOptions) {
    this.#node = node;
    this.#options = options;
    this.#initialVoters = node.core.state.config.initialMembership.voters;
    this.#hasSeenHistory = this.#hasEntries || options.bootstrap === 'never';
    if (options.damage !== undefined)
      options.onEvent(damageText(options.damage), { event: 'damageFound' });
    if (options.hasTerm) this.#phase = 'bootstrapping';
    else forgetPromises(node.core);
    this.#decide();
  }

  get isDone(): boolean {
    return this.#phase === 'done';
  }

  /** True while the node accepts nothing from its peers. */
  get isAsking(): boolean {
    return this.#phase === 'asking';
  }

  get needsTicks(): boolean {
    return this.#phase === 'asking' || this.#phase === 'bootstrapping';
  }

  get mayBootstrap(): boolean {
    return this.needsTicks && !this.#hasSeenHistory;
  }

  /** A peer whose cluster has yet to add this node. */
  get excludedBy(): NodeId | undefined {
    return this.#hasEntries ? undefined : this.#excludedBy;
  }

  get status(): RepairStatus | undefined {
    if (this.excludedBy !== undefined) return undefined;
    const status = this.#progress;
    return status && this.#options.isOutdated ? { ...status, finding: 'outdatedDisk' } : status;
  }

  get #progress(): RepairStatus | undefined {
    const { damage, isJoining } = this.#options;
    const cause = damage === undefined ? 'emptyDisk' : 'damage';
    if (!this.#hasSeenHistory || this.isDone || (isJoining === true && !damage)) return undefined;
    if (this.#leaderlessTicks >= LIMITS.repairLeaderlessTicks) {
      return { cause, phase: 'blocked', message: noLeaderText(this.#options) };
    }
    if (this.#floor !== undefined) {
      const message = `copying from the leader, up to entry ${this.#floor.index}`;
      return { cause, phase: 'copying', message, targetIndex: this.#floor.index };
    }
    if (this.#obstacle !== undefined) return { cause, phase: 'blocked', message: this.#obstacle };
    if (this.#isClaimingDisk) return { cause, phase: 'waiting', message: UNRECORDED_DISK };
    if (this.#awaitsTakeover) return { cause, phase: 'waiting', message: AWAITED_TAKEOVER };
    const missing = this.#missing.join(', ');
    const members = missing === '' ? 'the other members' : `node ${missing}`;
    const message = `waiting for a leader with a quorum of other nodes, or for an answer from ${members}`;
    return { cause, phase: 'waiting', message };
  }

  /** A peer that has not answered may have data, so it is excluded from a bootstrap. */
  admits(peer: NodeId): boolean {
    return (
      this.#phase !== 'bootstrapping' || this.#round.has(peer) || this.#complete?.has(peer) === true
    );
  }

  onConnected(peer: NodeId): void {
    this.#connected.add(peer);
    if (peer === this.#excludedBy) this.#excludedBy = undefined;
    if (!this.needsTicks) return;
    // An older release does not answer. A node without damage then starts as that release does.
    if (!this.#options.isLegacy(peer)) this.#ask(peer);
    else if (this.#options.damage === undefined) this.#assume(NO_PROMISES, 'done');
  }

  onDisconnected(peer: NodeId): void {
    this.#connected.delete(peer);
    this.#round.delete(peer);
    this.#obstacle = undefined;
    this.#isClaimingDisk = false;
  }

  /** The peer's cluster does not know this node. It counts even if that peer then goes down. */
  onExcluded(peer: NodeId): void {
    const { isJoining, damage, onEvent } = this.#options;
    if (this.#hasEntries || this.isDone || isJoining === true || damage !== undefined) return;
    this.#onHistorySeen();
    if (this.#excludedBy !== undefined) return;
    this.#excludedBy = peer;
    onEvent(excludedText(peer), { event: 'notAdded', peer });
  }

  /** The peer's answer is outdated: it may have dropped its log and found that it lost its disk. */
  onClaimChanged(peer: NodeId): void {
    if (this.isAsking) this.#round.delete(peer);
  }

  onReport(peer: NodeId, report: Report): void {
    this.poll();
    if (!this.needsTicks || report.round !== this.#roundName) return;
    this.#round.set(peer, report);
    // A first entry that is not committed may be the result of this node's own vote.
    if (this.#hasVoted ? report.isEstablished : report.hasHistory) this.#onHistorySeen();
    if (report.isLeader && this.#passesFence(peer, report)) return;
    // While the repair is held up, new rounds start only on ticks.
    if (this.#obstacle !== undefined || this.#isClaimingDisk || this.#awaitsTakeover) return;
    const round = this.#roundNumber;
    this.#decide();
    if (this.#roundNumber !== round) this.#askAll();
  }

  tick(): void {
    this.#ticks += 1;
    this.poll();
    const isLeaderless = this.#phase === 'copying' && this.#node.core.leaderId === NO_NODE;
    this.#leaderlessTicks = isLeaderless ? this.#leaderlessTicks + 1 : 0;
    if (this.#leaderlessTicks === LIMITS.repairLeaderlessTicks) this.#log();
    if (this.#ticks % LIMITS.inquiryTicks !== 0 || !this.needsTicks) return;
    this.#decide();
    if (this.needsTicks) this.#askAll();
    if (this.#ticks >= this.#node.core.state.config.electionTicksMin) this.#log();
  }

  /** Called after the core has worked. */
  poll(): void {
    const { core } = this.#node;
    if (this.#phase === 'bootstrapping') {
      if (this.#hasEntries) this.#phase = 'done';
    } else if (this.#phase === 'copying' && core.state.amnesia === undefined) {
      const isReported = this.status !== undefined;
      this.#phase = 'done';
      if (isReported) this.#options.onCopied();
    }
  }

  #onHistorySeen(): void {
    this.#hasSeenHistory = true;
    if (this.#phase !== 'bootstrapping') return;
    forgetPromises(this.#node.core);
    this.#phase = 'asking';
  }

  get #hasEntries(): boolean {
    const { lastIndex, state } = this.#node.core;
    return lastIndex > state.bootstrapIndex;
  }

  get #hasVoted(): boolean {
    const { core } = this.#node;
    if (this.#phase !== 'bootstrapping') return false;
    return this.#options.hasTerm || core.vote !== NO_NODE || core.term > core.state.log.lastTerm;
  }

  get #roundName(): string {
    return `${this.#options.incarnation}.${this.#roundNumber}`;
  }

  get #missing(): NodeId[] {
    const members = membersIn(this.#round, this.#initialVoters);
    return members.filter((id) => id !== this.#node.id && !this.#round.has(id));
  }

  #askAll(): void {
    for (const peer of this.#connected) this.#ask(peer);
  }

  #ask(to: NodeId): void {
    const { core } = this.#node;
    // Request an entry only after the members have had time to answer.
    const isDue = 2 * this.#ticks >= core.state.config.electionTicksMin;
    const fence = isDue && this.#fence?.leaderId === to ? this.#fence : undefined;
    sendHistory(this.#node, to, { kind: 'inquiry', round: this.#roundName, fence });
  }

  #passesFence(leaderId: NodeId, { term, last, commit }: Report): boolean {
    const fence = this.#fence;
    if (fence?.leaderId !== leaderId || fence.term !== term) {
      this.#fence = { leaderId, term, index: last.index };
      return false;
    }
    return commit > fence.index && this.#copy({ term, floor: { term, index: commit } }, [leaderId]);
  }

  #decide(): void {
    if (this.#hasVoted) {
      if (this.#missing.length === 0) this.#phase = 'done';
      return;
    }
    const isAlone = this.#initialVoters.every((id) => id === this.#node.id);
    if (isAlone && !this.#hasSeenHistory) return this.#bootstrapAlone();
    const members = membersIn(this.#round, this.#initialVoters);
    if (members.length === 0 || this.#missing.length > 0) {
      if (this.#mayBootstrapWithoutAll()) this.#assume(boundsOf([this.#round]), 'bootstrapping');
      return;
    }
    if (this.#complete !== undefined && this.#conclude([this.#complete, this.#round])) return;
    this.#complete = this.#round;
    this.#round = new Map();
    this.#roundNumber += 1;
  }

  /** The members that were added later dial this node, which does not know them. */
  #bootstrapAlone(): void {
    const listens = this.#options.mayHaveGrown === true && this.#node.core.lastIndex === 0;
    if (listens && !this.#haveAllConnected) return;
    this.#assume(NO_PROMISES, 'done');
    if (listens) hastenElection(this.#node.core, 1);
  }

  /** Just before the first election timeout. Every running node has connected by then. */
  get #haveAllConnected(): boolean {
    return this.#ticks + LIMITS.inquiryTicks >= this.#node.core.state.config.electionTicksMin;
  }

  #mayBootstrapWithoutAll(): boolean {
    const { core } = this.#node;
    if (this.#hasSeenHistory) return false;
    const hasImport =
      core.lastIndex > 0 || [...this.#round.values()].some((it) => it.last.index > 0);
    if (this.#options.bootstrap === 'all' && !hasImport) return false;
    return this.#haveAllConnected;
  }

  #conclude(rounds: readonly [Round, Round]): boolean {
    this.#obstacle = undefined;
    if (!this.#hasSeenHistory) {
      this.#assume(boundsOf(rounds), 'done');
      // By then the others have their answers too.
      hastenElection(this.#node.core, 2 * LIMITS.inquiryTicks);
      return true;
    }
    const lostIn = (...some: Round[]): NodeId[] =>
      lostQuorum(some, this.#node.id, this.#initialVoters);
    const lost = lostIn(...rounds);
    // The other voter takes over if the witness lets it, and this node then copies from a leader.
    this.#awaitsTakeover =
      lost.length === 0 && rounds.some((it) => mayHaveTakenOver(it, this.#node.id));
    if (this.#awaitsTakeover) return false;
    if (lost.length === 0) return this.#copy(boundsOf(rounds), [...rounds[1].keys()]);
    // A single round may have caught the end of a bootstrap, or of another node's repair.
    if (rounds.some((round) => lostIn(round).length === 0)) return false;
    const options = this.#options;
    const mayBeDialled = options.mayHaveGrown === true && rounds[1].size === 0;
    return this.#block(mayBeDialled ? undialledText(options) : lostQuorumText(lost, options));
  }

  #block(obstacle: string): false {
    this.#obstacle = obstacle;
    return false;
  }

  #copy(promises: Promises, sources: readonly NodeId[]): boolean {
    const { damage, adoptFrom, claimDisk, isLegacy, onEvent } = this.#options;
    if (!adoptFrom(sources)) return this.#block(TWO_HISTORIES);
    const members = bestOf(sources.flatMap((peer) => this.#round.get(peer) ?? []));
    const answering = [...this.#round.keys(), ...[...this.#connected].filter(isLegacy)];
    this.#isClaimingDisk = members !== undefined && !claimDisk(members, answering);
    if (this.#isClaimingDisk) return false;
    try {
      const aside = damage?.repair(this.#options.wallMs());
      if (aside) onEvent(`the damaged files are kept in ${aside}`, { event: 'repairProgress' });
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error;
      return this.#block(`the damaged files cannot be moved aside: ${error.message}`);
    }
    this.#obstacle = undefined;
    this.#floor = promises.floor;
    this.#assume(promises, 'copying');
    this.#log();
    return true;
  }

  #assume(promises: Promises, phase: 'bootstrapping' | 'copying' | 'done'): void {
    assumePromises(this.#node.core, promises);
    this.#phase = phase;
  }

  #log(): void {
    const { status } = this;
    const [peer] = this.#missing;
    const awaitsInitialMember = !this.#hasSeenHistory && this.isAsking && peer !== undefined;
    const { damage, isOutdated } = this.#options;
    const ofDirectory = `data directory is ${isOutdated ? 'outdated' : 'empty'}`;
    const fault = damage ? 'data is damaged' : ofDirectory;
    const text = awaitsInitialMember
      ? awaitsInitialMemberText(peer)
      : status && `this node's ${fault}: ${status.message}`;
    if (text === undefined || text === this.#logged) return;
    this.#logged = text;
    const { onEvent } = this.#options;
    if (awaitsInitialMember) onEvent(text, { event: 'founderAwaited', peer });
    else onEvent(text, { event: status?.phase === 'blocked' ? 'repairBlocked' : 'repairProgress' });
  }
}

const excludedText = (peer: NodeId): string =>
  `node ${peer} already has a cluster, of which this node is not a member, so this node waits to be added`;

const noLeaderText = (options: RejoinOptions): string =>
  'no leader was elected that has every write which this node may have acknowledged. Start the other ' +
  `members. If all are running, ${lastResort(options)}`;

const UNRECORDED_DISK =
  "waiting until this node and its peers have stored its disk's new identity. If this lasts, " +
  'one of their disks is full or cannot be written';

const AWAITED_TAKEOVER =
  'waiting until the witness lets the other voter continue alone. If this lasts, see ' +
  'docs/operating/witness.md#when-a-replica-waits';
const TWO_HISTORIES =
  'the other nodes hold different histories. `bellwether health` explains how to keep one of them';

const undialledText = (options: RejoinOptions): string =>
  'it lists no other node, and none has dialled it. If its cluster has other members, start them. ' +
  `Otherwise bring back its disk, or ${lastResort(options)}`;

const lostQuorumText = (lost: readonly NodeId[], options: RejoinOptions): string =>
  `a majority of the voters (${lost.join(', ')}) has no intact data, so acknowledged writes may be lost. ` +
  `Bring back their disks, or ${lastResort(options)}`;

const damageText = ({ error }: DeferredRepair): string =>
  `${findingOf(error)} The files stay as they are until the node can safely copy from its peers`;
