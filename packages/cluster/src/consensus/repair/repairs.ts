import type { InstallSnapshot, Ready } from '@bellwether/raft';
import { isFileDamage, type Damage, type LogUpkeep, type StorageError } from '@bellwether/storage';
import type { DriverOptions } from '../driver/driver-options.ts';
import type { SnapshotSender } from '../driver/snapshot-transfer.ts';
import { STALL_LIMITS } from '../../shared/detection/limits.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import { participants } from '../../shared/membership/members.ts';
import type { Outage } from '../../shared/service.ts';
import type { SnapshotSink } from '../../shared/transport/transport.ts';
import type { SnapshotRequest } from '../../shared/wire/peer-message.ts';
import { Donor, REQUESTED_TERM } from './donor.ts';
import { fileRepairOf, FileWatch } from './file-watch.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import { Rebuild, type RebuildReason } from './rebuild.ts';
import { faultOf, RepairLog, type RepairCounts } from '../../shared/repair/repair-log.ts';
import { isLeftBehind } from '../../shared/repair/stuck-disks.ts';
import type { RepairedNode } from './repaired-node.ts';
import { SnapshotRoom } from './snapshot-room.ts';
import { UnreadableEntries } from './unreadable-entries.ts';
import type { ToConsensus } from '../../shared/messages.ts';

/**
 * The repairs of one running group. While the state in memory is good, a new snapshot replaces a
 * damaged file. If the state is lost or wrong, a peer's snapshot replaces it: see Rebuild.
 */
export class Repairs {
  readonly #node: RepairedNode;
  readonly #options: DriverOptions;
  readonly #record: RepairLog;
  readonly #files: FileWatch;
  readonly #room: SnapshotRoom;
  readonly #donor: Donor;
  readonly #unreadable: UnreadableEntries;
  #upkeep: LogUpkeep | undefined;
  #rebuild: Rebuild | undefined;
  /** Takes the snapshot of a diverged state, once no other is in progress. */
  #keepState: ReturnType<RepairLog['stateKeeper']>;
  #reportedOutage: Outage | undefined;
  /** Set until the hung flush ends. */
  #isLeftBehind = false;
  #hasRejoined = false;
  #snapshotDueMs = 0;
  #uncommittedSinceMs: number | undefined;

  constructor(node: RepairedNode & SnapshotSender, options: DriverOptions) {
    this.#node = node;
    this.#options = options;
    this.#record = new RepairLog(options);
    this.#files = new FileWatch(node.log, this.#record, options.group ? 'group' : 'node');
    this.#room = new SnapshotRoom(options.clock, this.#record);
    this.#donor = new Donor(node);
    this.#unreadable = new UnreadableEntries(node);
    this.#listen();
  }

  get status(): RepairStatus | undefined {
    const { upkeep } = this.#node.log;
    if (upkeep.fullDisk !== undefined) return fileRepairOf(upkeep);
    return this.#room.status ?? this.#rebuild?.status ?? fileRepairOf(upkeep);
  }

  get counts(): RepairCounts {
    return { ...this.#record.counts };
  }

  get isRebuilding(): boolean {
    return this.#rebuild !== undefined;
  }

  /** The reason why the node cannot serve, if any. */
  get outage(): Outage | undefined {
    if (this.#rebuild !== undefined) return 'rebuild';
    const isStuck = this.#isLeftBehind || this.#node.log.upkeep.fullDisk !== undefined;
    return isStuck ? 'diskFull' : undefined;
  }

  get needsTicks(): boolean {
    const isOut = (this.outage ?? this.#reportedOutage) !== undefined;
    if (isOut || this.#files.needsTicks || this.#unreadable.hasPausedFollowers) return true;
    return (this.#node.log.upkeep.damage ?? this.#room.status) !== undefined;
  }

  tick(): void {
    const { log, snapshots } = this.#node;
    const nowMs = this.#options.clock.nowMs();
    this.#listen();
    this.#countRejoin();
    this.#files.tick(nowMs);
    this.#watchFlush();
    this.#reportOutage();
    if (this.#keepState !== undefined && !snapshots.isUnderWay) {
      snapshots.beginElsewhere(this.#keepState);
      this.#keepState = undefined;
    }
    this.#rebuild?.tick(nowMs);
    const { damage, fullDisk } = log.upkeep;
    if (damage === undefined) this.#unreadable.resumeFollowers();
    else if (fullDisk === undefined) this.#replaceFile(damage, nowMs);
    this.#watchCommit(damage, nowMs);
  }

  /**
   * Handles every Ready of the core, despite damage in the log. @returns false if the node stopped
   */
  forEachReady(handle: (ready: Ready) => void): boolean {
    const node = this.#node;
    while (!node.isStopped && node.core.hasReady()) {
      const ready = this.#takeReady();
      if (ready !== undefined) handle(ready);
    }
    return !node.isStopped;
  }

  /** A file is damaged, and the state does not depend on it. */
  onDamage(error: StorageError): void {
    if (this.#options.selfRepair !== false) this.#node.log.upkeep.report(error);
  }

  /** The snapshot or an entry that the state needs is damaged. */
  onStateLost(error: StorageError): void {
    if (!this.#canRebuild) return this.#node.fail(error);
    this.#node.log.upkeep.report(error);
    this.#begin({ cause: 'damage', reason: faultOf(error) });
  }

  /** The files of a durable state are damaged or missing, and no local snapshot holds the state. */
  onStateMissing(reason: string): void {
    if (!this.#canRebuild) return this.#node.fail(new Error(reason));
    this.#record.counts.damage += 1;
    this.#begin({ cause: 'damage', reason });
  }

  /** The service has found that its state differs from that of `donors`, or is damaged. */
  onRebuildRequest({
    reason,
    donors,
    isKept,
  }: Omit<Extract<ToConsensus, { type: 'rebuild' }>, 'type'>): void {
    if (this.#node.restorer.isRestoring) return;
    if (donors === undefined) return this.onStateMissing(reason);
    this.#record.counts.diverged += 1;
    this.#keepState = isKept === true ? undefined : this.#record.stateKeeper(reason);
    this.#begin({ cause: 'diverged', reason, donors });
  }

  onSnapshotRequest(request: SnapshotRequest): void {
    if (this.#rebuild === undefined) this.#donor.onRequest(request);
  }

  /** @param receive accepts a snapshot that this node has not requested */
  onOffer(
    offer: InstallSnapshot,
    receive: () => SnapshotSink | undefined,
  ): SnapshotSink | undefined {
    const isRequested = offer.term === REQUESTED_TERM;
    return this.#room.admit(isRequested ? () => this.#rebuild?.onOffer(offer) : receive);
  }

  /** The service has a state again, from the rebuild or from a snapshot that the leader sent. */
  onRestored(index: number): void {
    if (this.#rebuild === undefined) return;
    this.#rebuild = undefined;
    this.#keepState = undefined;
    this.#record.log('rebuilt', `the state is rebuilt from a peer's snapshot at index ${index}`);
    this.#reportOutage();
  }

  /** A log that was damaged at startup gets a new maintenance object when it is repaired. */
  #listen(): void {
    const node = this.#node;
    if (this.#upkeep === node.log.upkeep) return;
    this.#upkeep = node.log.upkeep;
    this.#upkeep.onSharedDamage = () => node.onPersisted();
    this.#upkeep.onDamage = (error) => {
      this.#files.onDamage(error);
      node.onPersisted();
    };
  }

  /** `History` repairs a disk that was empty or damaged at startup; it is only counted here. */
  #countRejoin(): void {
    const cause = this.#hasRejoined ? undefined : this.#node.history.repair?.cause;
    if (cause === undefined) return;
    this.#hasRejoined = true;
    this.#record.counts[cause] += 1;
  }

  get #canRebuild(): boolean {
    const { id, core } = this.#node;
    const hasPeer = [...participants(core.membership)].some((peer) => peer !== id);
    return hasPeer && this.#options.selfRepair !== false;
  }

  #begin(why: RebuildReason): void {
    const node = this.#node;
    node.delivery.pause();
    node.restorer.suspend();
    const reason = { ...why, isNamedGroup: this.#options.group !== undefined };
    const rebuild: Rebuild = new Rebuild(node, reason, this.#options.clock.nowMs(), () => {
      if (this.#rebuild !== rebuild || node.isStopped) return;
      node.core.onApplied(node.log.snapshot().index);
      node.replaceState();
      node.onPersisted();
    });
    this.#rebuild = rebuild;
    this.#record.log('rebuilding', `rebuilding the state from a peer's snapshot: ${why.reason}`);
    this.#reportOutage();
    node.onPersisted();
  }

  /** Its clients would wait without end, and keep their sessions and locks by reconnecting. */
  #watchFlush(): void {
    const { health, core } = this.#node;
    const own = { flushPendingMs: health.disk.pendingMs };
    this.#isLeftBehind = this.#isLeftBehind
      ? health.disk.pendingMs >= STALL_LIMITS.diskStallMs
      : isLeftBehind(own, core.membership.voters, (peer) => health.vitalsOf(peer));
  }

  #reportOutage(): void {
    const { outage } = this;
    if (outage === this.#reportedOutage) return;
    this.#reportedOutage = outage;
    this.#options.service.post({ type: 'outage', outage });
  }

  #takeReady(): Ready | undefined {
    try {
      return this.#node.core.ready();
    } catch (error) {
      if (!isFileDamage(error)) throw error;
      if (!this.#avoid(error)) this.#node.fail(error);
      return undefined;
    }
  }

  /** @returns false if the core would hit the same damage again */
  #avoid(error: StorageError): boolean {
    if (!this.#canRebuild) return false;
    const hasPaused = this.#unreadable.pauseFollowers();
    if (!this.#unreadable.skipCommitted()) return hasPaused;
    if (this.#rebuild === undefined) this.onStateLost(error);
    return true;
  }

  #replaceFile(damage: Damage, nowMs: number): void {
    const { log, delivery, snapshots } = this.#node;
    log.upkeep.dropDamaged(delivery.deliveredIndex);
    const needsSnapshot = damage.isOfSnapshot || log.snapshot().index < damage.index;
    if (!needsSnapshot || delivery.deliveredIndex < damage.index) return;
    if (snapshots.isUnderWay || nowMs < this.#snapshotDueMs) return;
    this.#snapshotDueMs = nowMs + REPAIR_LIMITS.snapshotRetryMs;
    snapshots.begin();
  }

  /** No snapshot can cover an uncommitted entry, and a damaged one cannot be sent to followers. */
  #watchCommit(damage: Damage | undefined, nowMs: number): void {
    const { role, commitIndex } = this.#node.core;
    const isWaiting = role === 'leader' && this.#unreadable.hasPausedFollowers;
    if (damage === undefined || !isWaiting || damage.index <= commitIndex) {
      this.#uncommittedSinceMs = undefined;
      return;
    }
    const isOverdue = nowMs - (this.#uncommittedSinceMs ??= nowMs) > REPAIR_LIMITS.uncommittedMsMax;
    const isBlocked = damage.index < Infinity && this.#unreadable.blocksCommitOf(damage.index);
    if (isOverdue || isBlocked) this.#node.fail(damage.error);
  }
}
