import type { Membership, NodeId } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../../shared/limits.ts';
import { allVoters, shareOf } from '../../shared/membership/members.ts';
import type { DiskFiles } from '../../shared/history/disk-files.ts';
import {
  outdatedBy,
  progressOf,
  type DiskMark,
  type DiskRecord,
  type KnownDisk,
  type Outdated,
} from '../../shared/history/disk-marks.ts';
import { sendHistory } from './history-message.ts';
import type { DiskRepair, DiskStatus } from '../../shared/history/history-status.ts';

export interface OwnDiskOptions {
  readonly files: DiskFiles;
  /** The default group's log. */
  readonly log: Log;
  readonly incarnation: number;
  readonly address: string | undefined;
  /** A damaged directory is not written before its repair. */
  readonly isDamaged: boolean;
  readonly newId: () => string;
  readonly wallMs: () => number;
  /** Returns the id of the node's history, once it has one. */
  readonly history: () => string | undefined;
  /** The default group must forget its promises. */
  readonly onOutdated: (how: Outdated, keeper: NodeId) => void;
}

/** A connected peer that keeps the marks of disks. */
interface Keeper {
  sent?: { readonly mark: DiskMark; readonly atMs: number };
  /** The id of this disk that it has on its own. */
  storedId?: string;
}

/**
 * The identity of this node's disk, which all its groups share. A disk that a peer proves to be
 * outdated counts as lost. A repair gives it a new identity, which supersedes all others.
 */
export class OwnDisk {
  /** Makes the named groups forget their promises, and calls back once that is durable. */
  forgetGroups: (how: Outdated, onDone: () => void) => void = (_how, onDone) => onDone();
  readonly #node: LocalNode;
  readonly #options: OwnDiskOptions;
  readonly #keepers = new Map<NodeId, Keeper>();
  #record: DiskRecord;
  /** Peers are told only what is durable. */
  #isStored = false;
  /** 'unproven': the node has amnesia. 'renewed': peers are storing the new identity. */
  #phase: 'unproven' | 'renewed' | 'settled' = 'settled';
  #groups: { isForgotten: boolean } | undefined;
  /** The highest generation that a peer has named. */
  #knownGeneration: number | undefined;
  #journal: { readonly records: number } | undefined;
  #nowMs = 0;

  constructor(node: LocalNode, options: OwnDiskOptions) {
    const { files, incarnation, newId } = options;
    const stored = files.readOwn() ?? { id: newId(), generation: 0, starts: 0, runs: [] };
    this.#node = node;
    this.#options = options;
    this.#record = withRun(stored, incarnation);
    if (!options.isDamaged) this.store();
  }

  get outdated(): Outdated | undefined {
    return this.#record.outdated;
  }

  /** Until then, no group may end its amnesia. */
  get isSettled(): boolean {
    return this.#phase === 'settled';
  }

  get status(): DiskStatus {
    const { id, generation, repair } = this.#record;
    return { id, generation, repair };
  }

  store(): void {
    this.#options.files.preparePeers();
    this.#isStored = this.#options.files.writeOwn(this.#record);
  }

  /** Called before the named groups write to their journal. */
  onJournalOpened(journal: { readonly records: number }): void {
    this.#journal = journal;
    if (journal.records > 0 && this.#record.journalSince !== undefined) return;
    this.#record = { ...this.#record, journalSince: this.#record.starts };
    if (this.#mayWrite) this.store();
  }

  /** Counts as a start, because the old files may still exist: renamed, or under a mount. */
  onWrittenBack(): void {
    this.#record = withRun(this.#record, (this.#record.runs[0] ?? 0) + 1);
    if (this.#mayWrite) this.store();
    this.#notify();
  }

  /** A log that is being repaired is expected to be short. */
  judge(known: KnownDisk | undefined): Outdated | undefined {
    const lastIndex = this.isSettled ? this.#node.core.lastIndex : Infinity;
    return known && outdatedBy(known, this.#record, lastIndex, this.#journal?.records);
  }

  /** @param known what the peer remembers of this node's disk */
  onKeeper(peer: NodeId, known: KnownDisk | undefined): void {
    this.#keepers.set(peer, {});
    if (known) this.#knownGeneration = Math.max(this.#knownGeneration ?? 0, known.generation);
    const how = this.judge(known);
    if (how !== undefined) this.onOutdated(how, peer);
    this.#notify();
  }

  onStored(peer: NodeId, id: string): void {
    const keeper = this.#keepers.get(peer);
    if (keeper !== undefined) keeper.storedId = id;
  }

  onDisconnected(peer: NodeId): void {
    this.#keepers.delete(peer);
  }

  /** The default group has begun to ask what it may have promised. */
  onAmnesia(): void {
    this.#phase = 'unproven';
  }

  onOutdated(how: Outdated, keeper: NodeId): void {
    if (this.outdated !== undefined) return;
    this.#phase = 'unproven';
    this.#record = { ...this.#record, outdated: how };
    if (this.#mayWrite) this.store();
    this.#options.onOutdated(how, keeper);
    this.#hasForgotten(how);
  }

  /**
   * Supersedes the node's other disks. Call it until it returns true: every quorum then has a node
   * that would recognize them.
   *
   * @param members the current members
   * @param answering the peers that have answered. Those of older releases store nothing.
   */
  supersede(members: Membership, answering: readonly NodeId[]): boolean {
    const voters = allVoters(members);
    const isVoter = voters.includes(this.#node.id);
    if (this.#phase === 'unproven' && !this.#renew(isVoter)) return false;
    if (!this.#isStored) this.store();
    this.#notify();
    const isAware = (peer: NodeId): boolean => {
      const keeper = this.#keepers.get(peer);
      return keeper ? keeper.storedId === this.#record.id : answering.includes(peer);
    };
    const unaware = new Set(voters.filter((peer) => !isAware(peer)));
    const mustWait = isVoter && this.#options.history() !== undefined;
    if (!this.#isStored || (mustWait && shareOf(unaware, members) > 0.5)) return false;
    this.#phase = 'settled';
    return true;
  }

  /** The default group participates without a repair: its cluster is new, or has an older release. */
  onParticipating(): void {
    if (this.#phase === 'unproven' && !this.#renew(false)) return;
    this.#phase = 'settled';
  }

  /** Called every `LIMITS.membershipCheckTicks`. */
  check(nowMs: number): void {
    this.#nowMs = nowMs;
    if (!this.#isStored && this.isSettled) this.store();
    this.#notify();
  }

  get #mayWrite(): boolean {
    return !this.#options.isDamaged || this.#isStored;
  }

  /** @returns false while a restart could still trust the outdated votes */
  #renew(isVoter: boolean): boolean {
    const { log, isDamaged, newId, wallMs } = this.#options;
    const { outdated, generation } = this.#record;
    const { lastIndex, state } = this.#node.core;
    const hasOldVote = state.amnesia !== undefined && log.persistedHardState.term > 0;
    if (outdated !== undefined && (!this.#hasForgotten(outdated) || hasOldVote)) return false;
    this.#phase = 'renewed';
    this.#groups = undefined;
    const hadDisk = (this.#knownGeneration ?? outdated) !== undefined;
    if (!hadDisk && !isVoter) return true;
    // Entries without such a finding are those of an interrupted repair.
    const ofEntries = outdated && 'outdated';
    const found = lastIndex > state.bootstrapIndex ? ofEntries : isDamaged ? 'damaged' : 'empty';
    const repair: DiskRepair | undefined =
      hadDisk && found ? { found, atMs: Math.floor(wallMs()) } : this.#record.repair;
    const next = Math.max(generation, this.#knownGeneration ?? 0) + 1;
    this.#record = { ...this.#record, id: newId(), generation: next, outdated: undefined, repair };
    this.#isStored = false;
    return true;
  }

  #hasForgotten(how: Outdated): boolean {
    if (this.#groups !== undefined) return this.#groups.isForgotten;
    const groups = { isForgotten: false };
    this.#groups = groups;
    this.forgetGroups(how, () => (groups.isForgotten = true));
    return groups.isForgotten;
  }

  #notify(): void {
    const history = this.#options.history();
    if (this.#phase === 'unproven' || !this.#isStored || history === undefined) return;
    const { address } = this.#options;
    const { id, generation, starts, runs, repair } = this.#record;
    const [run = 0] = runs;
    const { state, membership } = this.#node.core;
    const index = state.log.durableCommitIndex;
    const mark = { id, generation, starts, run, index, records: this.#journal?.records, address };
    const reportsProgress = this.isSettled && membership.voters.includes(this.#node.id);
    for (const [peer, keeper] of this.#keepers) {
      const { sent } = keeper;
      const isProgress = sent?.mark.id === id && sent.mark.run === run;
      if (isProgress) {
        const isDue = this.#nowMs - sent.atMs >= LIMITS.diskProgressMs;
        if (!reportsProgress || !isDue || progressOf(sent.mark) >= progressOf(mark)) continue;
      }
      keeper.sent = { mark, atMs: this.#nowMs };
      const isReplacement = repair !== undefined;
      sendHistory(this.#node, peer, { kind: 'disk', history, mark, isReplacement, isProgress });
    }
  }
}

const withRun = (record: DiskRecord, run: number): DiskRecord => ({
  ...record,
  starts: record.starts + 1,
  runs: [run, ...record.runs].slice(0, LIMITS.diskRunsKept),
});
