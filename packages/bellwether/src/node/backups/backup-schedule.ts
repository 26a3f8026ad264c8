import type { Consensus } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { serverIdOf } from '../../common/server-id.ts';
import type { BackupStatus } from '../../remote/reports/node-view.ts';
import type { BackupsConfig } from '../node-config.ts';
import type { PeerMessages } from '../peer-messages.ts';
import { jsonInMessage, jsonMessage, MessageKind } from '../peer-messages.ts';
import type { ReplicaOptions } from '../replica.ts';
import { type BackupRecord, isDue, mergeRecords, statusOf } from './backup-record.ts';
import { BackupStore } from './backup-store.ts';
import { SCHEDULE_LIMITS } from './limits.ts';

/** The body of a `backupRecord` message. A node without a schedule ignores it. */
interface Announcement {
  readonly record: BackupRecord;
  readonly state: 'unable' | 'able' | 'taking';
}

export interface ScheduleParts extends Pick<
  ReplicaOptions,
  'settings' | 'log' | 'nowMs' | 'wallMs' | 'every'
> {
  readonly consensus: Pick<Consensus, 'nodeId' | 'status' | 'sendToPeers'>;
  readonly messages: PeerMessages;
  /** Writes and verifies a backup of all groups, and leaves nothing behind if it fails. */
  readonly save: (file: string) => Promise<{ readonly bytes: number }>;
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
  readonly #peers = new Map<NodeId, { readonly state: Announcement['state']; heardMs: number }>();
  readonly #stopTicking: () => void;
  #record: BackupRecord;
  #announcedMs = -Infinity;
  /** The start of this node's current uninterrupted period of serving. */
  #servingSinceMs: number | undefined;
  #isTaking = false;
  #isStopped = false;

  /** The consensus must have started. */
  constructor(config: BackupsConfig, parts: ScheduleParts) {
    this.#config = config;
    this.#parts = parts;
    this.#store = new BackupStore(config, parts.settings);
    this.#record = this.#store.loadRecord() ?? { sinceMs: this.#timeMs };
    this.#stopTicking = parts.every(SCHEDULE_LIMITS.tickMs, () => this.#tick());
    parts.messages.on(MessageKind.backupRecord, (from, message) => {
      this.#onAnnouncement(from, jsonInMessage(message) as Announcement);
    });
  }

  get status(): BackupStatus {
    return statusOf(this.#record, this.#config.everyMs, this.#timeMs);
  }

  /** A backup that is under way does not count as failed. Resolves when the record is saved. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopTicking();
    return this.#store.saveRecord(this.#record);
  }

  #onAnnouncement(from: NodeId, { record, state }: Announcement): void {
    this.#peers.set(from, { state, heardMs: this.#parts.nowMs() });
    this.#merge(record);
  }

  /** The cluster's time does not go back when the leader changes. */
  get #timeMs(): number {
    return this.#parts.consensus.status.timeMs ?? this.#parts.wallMs();
  }

  #tick(): void {
    const nowMs = this.#parts.nowMs();
    const { isServing } = this.#parts.consensus.status.leadership;
    this.#servingSinceMs = isServing ? (this.#servingSinceMs ?? nowMs) : undefined;
    if (nowMs - this.#announcedMs >= SCHEDULE_LIMITS.announceEveryMs) this.#announce();
    const hasListened = nowMs - (this.#servingSinceMs ?? nowMs) >= SCHEDULE_LIMITS.heardForMs;
    if (!hasListened || this.#isTaking || !this.#isInCharge(nowMs)) return;
    if (isDue(this.#record, this.#config.everyMs, this.#timeMs)) void this.#take();
  }

  #isInCharge(nowMs: number): boolean {
    const { nodeId, status } = this.#parts.consensus;
    const peers = [...this.#peers].filter(
      ([, { state, heardMs }]) =>
        state !== 'unable' && nowMs - heardMs < SCHEDULE_LIMITS.heardForMs,
    );
    if (peers.some(([, { state }]) => state === 'taking')) return false;
    const able = [nodeId, ...peers.map(([id]) => id)];
    const { leaderId } = status.leadership;
    return nodeId === (able.includes(leaderId) ? leaderId : Math.min(...able));
  }

  async #take(): Promise<void> {
    const { log, consensus, save } = this.#parts;
    const beganMs = this.#parts.nowMs();
    const [node, timeMs] = [serverIdOf(consensus.nodeId), this.#timeMs];
    const file = this.#store.pathAt(timeMs);
    this.#isTaking = true;
    this.#announce();
    try {
      const { bytes } = await save(file);
      await this.#store.removeOld().catch(({ message: reason }: Error) => {
        log.event('scheduledBackupFailed', 'old backups could not be removed', { reason });
      });
      this.#merge({ sinceMs: timeMs, last: { timeMs, node, file, bytes } });
      const ms = Math.round(this.#parts.nowMs() - beganMs);
      log.event('scheduledBackupTaken', 'scheduled backup written and verified', {
        file,
        bytes,
        ms,
      });
    } catch (error) {
      if (this.#isStopped) return;
      const reason = (error as Error).message.slice(0, SCHEDULE_LIMITS.reasonCharactersMax);
      this.#merge({ sinceMs: timeMs, failure: { timeMs: this.#timeMs, node, reason } });
      log.event('scheduledBackupFailed', 'scheduled backup failed', { file, reason });
    }
    this.#isTaking = false;
    if (!this.#isStopped) this.#announce();
  }

  #merge(record: BackupRecord): void {
    const before = this.#record;
    this.#record = mergeRecords(before, record);
    const isSame = before.last === this.#record.last && before.failure === this.#record.failure;
    if (!isSame) void this.#store.saveRecord(this.#record);
  }

  #announce(): void {
    const idle = this.#servingSinceMs === undefined ? 'unable' : 'able';
    const announcement: Announcement = {
      record: this.#record,
      state: this.#isTaking ? 'taking' : idle,
    };
    this.#parts.consensus.sendToPeers(jsonMessage(MessageKind.backupRecord, announcement));
    this.#announcedMs = this.#parts.nowMs();
  }
}
