import type { NodeId } from '@bellwether/raft';
import type { Consensus } from '../../../shared/service.ts';
import { isOfKind, JSON_KINDS, jsonInMessage, jsonMessage } from '../../json-message.ts';
import { missingText } from '../image.ts';
import type { BackupsConfig } from '../settings.ts';
import {
  type BackupRecord,
  type BackupStatus,
  isDue,
  mergeRecords,
  statusOf,
} from './backup-record.ts';
import type { BackupSource, ScheduleLog } from './backup-source.ts';
import { BackupStore, type StoreOwner } from './backup-store.ts';
import { SCHEDULE_LIMITS } from './limits.ts';
import { PredecessorWatch } from './predecessor-watch.ts';

/** The body of a `backupRecord` message. A node without a schedule ignores it. */
interface Announcement {
  readonly record: BackupRecord;
  readonly state: 'unable' | 'able' | 'taking';
  /** Its directory has a predecessor's backup. Absent in older releases. */
  readonly hasPredecessor?: boolean;
}

interface Attempt {
  readonly beganMs: number;
  isStuck: boolean;
}

interface Peer extends Announcement {
  readonly heardMs: number;
  readonly stateSinceMs: number;
}

export interface ScheduleParts {
  readonly settings: StoreOwner;
  /** This node's id in reports. */
  readonly serverId: number;
  readonly log: ScheduleLog;
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly every: (intervalMs: number, action: () => void) => () => void;
  readonly consensus: Pick<Consensus, 'nodeId' | 'status' | 'sendToPeers'>;
  /** Adds a listener for the peers' messages. */
  readonly listen: (onMessage: (from: NodeId, message: Uint8Array) => void) => void;
  readonly source: BackupSource;
}

/**
 * Takes the cluster's backups on a schedule. The leader takes them, or else the node with the lowest
 * id that has a schedule. All nodes share the record of the last one, so a change of leader or a
 * restart causes no extra backup. The record is not in the log: at worst a backup is taken twice.
 */
export class BackupSchedule {
  readonly #config: BackupsConfig;
  readonly #parts: ScheduleParts;
  readonly #store: BackupStore;
  readonly #predecessor: PredecessorWatch;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #stopTicking: () => void;
  #record: BackupRecord;
  #announcedMs = -Infinity;
  /** When the leader was last known to take the backups. Until then, learners need not agree. */
  #ledMs = -Infinity;
  /** The start of this node's current uninterrupted period of serving. */
  #servingSinceMs: number | undefined;
  /** A stuck attempt cannot be cancelled, so this node starts no other until it ends. */
  #attempt: Attempt | undefined;
  #isStopped = false;

  /** The consensus must have started. */
  constructor(config: BackupsConfig, parts: ScheduleParts) {
    this.#config = config;
    this.#parts = parts;
    this.#store = new BackupStore(config, parts.settings);
    this.#predecessor = new PredecessorWatch(this.#store, parts.source, parts.log);
    this.#record = this.#store.loadRecord() ?? { sinceMs: this.#timeMs };
    this.#stopTicking = parts.every(SCHEDULE_LIMITS.tickMs, () => this.#tick());
    parts.listen((from, message) => {
      if (this.#isStopped || !isOfKind(JSON_KINDS.backupRecord, message)) return;
      this.#onAnnouncement(from, jsonInMessage(message) as Announcement);
    });
  }

  get status(): BackupStatus {
    const { found } = this.#predecessor;
    const node = this.#parts.serverId;
    const status = statusOf(this.#record, this.#config.everyMs, this.#timeMs);
    return { ...status, ...(found && { predecessor: { ...found, node } }) };
  }

  /** A backup that is under way does not count as failed. Resolves when the record is saved. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopTicking();
    this.#store.onStopping();
    return this.#store.saveRecord(this.#record);
  }

  #onAnnouncement(from: NodeId, announcement: Announcement): void {
    const heardMs = this.#parts.nowMs();
    const before = this.#peers.get(from);
    if (before === undefined) this.#forgetSilentPeers(heardMs);
    const stateSinceMs = before?.state === announcement.state ? before.stateSinceMs : heardMs;
    this.#peers.set(from, { ...announcement, heardMs, stateSinceMs });
    this.#merge(announcement.record);
  }

  #forgetSilentPeers(nowMs: number): void {
    for (const [id, { heardMs }] of this.#peers) {
      if (nowMs - heardMs >= SCHEDULE_LIMITS.heardForMs) this.#peers.delete(id);
    }
  }

  /** The cluster's time does not go back when the leader changes. */
  get #timeMs(): number {
    return this.#parts.consensus.status.timeMs ?? this.#parts.wallMs();
  }

  #tick(): void {
    const nowMs = this.#parts.nowMs();
    const { isServing, leaderId } = this.#parts.consensus.status.leadership;
    if (this.#ablePeers(nowMs).some(([id]) => id === leaderId)) this.#ledMs = nowMs;
    this.#servingSinceMs = isServing ? (this.#servingSinceMs ?? nowMs) : undefined;
    if (nowMs - this.#announcedMs >= SCHEDULE_LIMITS.announceEveryMs) {
      const isLed = nowMs - this.#ledMs < SCHEDULE_LIMITS.announceEveryMs;
      this.#announce(isLed ? 'routine' : 'news');
    }
    const hasListened = nowMs - (this.#servingSinceMs ?? nowMs) >= SCHEDULE_LIMITS.heardForMs;
    if (isServing) this.#predecessor.tick(this.#record.sinceMs, this.#timeMs);
    if (this.#attempt !== undefined) return this.#checkDeadline(this.#attempt, nowMs);
    if (!hasListened || !this.#isInCharge(nowMs)) return;
    const isOutdated = this.#parts.source.isOutdated?.() === true;
    if (!isOutdated && !isDue(this.#record, this.#config.everyMs, this.#timeMs)) return;
    if (this.#parts.source.isPremature?.() === true) return;
    if (!this.#wouldHidePredecessor(nowMs)) void this.#take();
  }

  #checkDeadline(attempt: Attempt, nowMs: number): void {
    const { attemptMsMax } = SCHEDULE_LIMITS;
    if (attempt.isStuck || nowMs - attempt.beganMs < attemptMsMax) return;
    attempt.isStuck = true;
    this.#onFailure(
      `it has not finished in ${attemptMsMax / 60_000} minutes: check that ${this.#config.directory} responds`,
    );
  }

  /** The newest file is the one that an operator restores, so it must not be an empty one. */
  #wouldHidePredecessor(nowMs: number): boolean {
    const { found, isSearching } = this.#predecessor;
    const isOnPeer = this.#ablePeers(nowMs).some(([, peer]) => peer.hasPredecessor);
    return (
      (found !== undefined || isSearching || isOnPeer) && this.#parts.source.contents === 'empty'
    );
  }

  /** A peer of an older release does not give up a stuck attempt by itself. */
  #ablePeers(nowMs: number): readonly (readonly [NodeId, Peer])[] {
    const { heardForMs, attemptMsMax } = SCHEDULE_LIMITS;
    return [...this.#peers].filter(([, { state, heardMs, stateSinceMs }]) => {
      const isAble = state === 'taking' ? nowMs - stateSinceMs < attemptMsMax : state === 'able';
      return isAble && nowMs - heardMs < heardForMs;
    });
  }

  #isInCharge(nowMs: number): boolean {
    const { nodeId, status } = this.#parts.consensus;
    const peers = this.#ablePeers(nowMs);
    if (peers.some(([, { state }]) => state === 'taking')) return false;
    const isLearner = status.raft.membership.learners.includes(nodeId);
    if (isLearner && nowMs - this.#ledMs < SCHEDULE_LIMITS.heardForMs) return false;
    const able = [nodeId, ...peers.map(([id]) => id)];
    const { leaderId } = status.leadership;
    return nodeId === (able.includes(leaderId) ? leaderId : Math.min(...able));
  }

  async #take(): Promise<void> {
    const { log, serverId, source } = this.#parts;
    const beganMs = this.#parts.nowMs();
    const [node, timeMs] = [serverId, this.#timeMs];
    const path = this.#store.pathAt(timeMs);
    // Retries are frequent, and save a partial backup only once in each interval.
    const partialMs = this.#record.failure?.partial?.timeMs ?? -Infinity;
    const downGroups = timeMs - partialMs < this.#config.everyMs ? 'fail' : 'omit';
    this.#attempt = { beganMs, isStuck: false };
    this.#announce();
    try {
      const { file, bytes, missing } = await source.save(async (backup) => {
        const lacking = 'parts' in backup ? backup.manifest.missing : undefined;
        if (lacking && downGroups === 'fail') throw new Error(missingText(lacking));
        const target = lacking ? `${path}.partial` : path;
        return { file: target, bytes: await this.#store.write(target, backup), missing: lacking };
      });
      await this.#store.removeOld().catch(({ message: reason }: Error) => {
        log.event('scheduledBackupFailed', 'old backups could not be removed', { reason });
      });
      const saved = { timeMs, node, file, bytes };
      if (missing !== undefined) return this.#onFailure(missingText(missing), file, saved);
      this.#merge({ sinceMs: timeMs, last: saved });
      const fields = { file, bytes, ms: Math.round(this.#parts.nowMs() - beganMs) };
      log.event('scheduledBackupTaken', 'scheduled backup written and verified', fields);
    } catch (error) {
      this.#onFailure((error as Error).message, path);
    } finally {
      this.#attempt = undefined;
      if (!this.#isStopped) this.#announce();
    }
  }

  #onFailure(message: string, file?: string, partial = this.#record.failure?.partial): void {
    if (this.#isStopped) return;
    const { log, serverId } = this.#parts;
    const reason = message.slice(0, SCHEDULE_LIMITS.reasonCharactersMax);
    const [node, timeMs] = [serverId, this.#timeMs];
    this.#merge({
      sinceMs: timeMs,
      failure: { timeMs, node, reason, ...(partial && { partial }) },
    });
    log.event('scheduledBackupFailed', 'scheduled backup failed', { file, reason });
  }

  #merge(record: BackupRecord): void {
    const before = this.#record;
    this.#record = mergeRecords(before, record);
    const isSame = before.last === this.#record.last && before.failure === this.#record.failure;
    if (!isSame) void this.#store.saveRecord(this.#record);
  }

  #announce(kind?: 'news' | 'routine'): void {
    const idle = this.#servingSinceMs === undefined ? 'unable' : 'able';
    const busy = this.#attempt?.isStuck === true ? 'unable' : 'taking';
    const announcement: Announcement = {
      record: this.#record,
      state: this.#attempt === undefined ? idle : busy,
      hasPredecessor: this.#predecessor.found !== undefined,
    };
    this.#parts.consensus.sendToPeers(jsonMessage(JSON_KINDS.backupRecord, announcement), kind);
    this.#announcedMs = this.#parts.nowMs();
  }
}
