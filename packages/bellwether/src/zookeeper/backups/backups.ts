import {
  abandonReplacement,
  type Coordinator,
  freeze,
  isComplete,
  replacementOf,
  type StepResult,
} from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { zxidText } from '@bellwether/zookeeper-files';
import { Refusal } from '../../common/refusal.ts';
import { FeatureCheck } from '../../node/feature-check.ts';
import type { Replica } from '../../node/replica.ts';
import { type BackupContent, backupOf } from '../backup-format/backup-content.ts';
import { BACKUP_LIMITS } from '../backup-format/limits.ts';
import { tagOfReplica } from '../backup-format/tree-tag.ts';
import {
  checkRestoreSupport,
  RESTORE_FEATURE,
  type Restored,
  type RestoreOptions,
  RunningRestore,
} from './running-restore.ts';
import { checkMayDestroyAll, checkMayReadAll } from './tree-rights.ts';

const ID_BYTES = 6;

/** Users cannot know when a scheduled backup runs, so it does not take their turn. */
export type Requester = 'user' | 'schedule';

/** Runs the backups and restores of one tree on this node, one at a time for each requester. */
export class Backups {
  readonly #replica: Replica;
  readonly #coordinator: Coordinator;
  readonly #support: FeatureCheck;
  readonly #active = new Set<Requester>();
  #defersDiskRecords = false;
  /** The last time that any node asked whether a restore may begin. */
  #askedMs = -Infinity;
  #restore: RunningRestore | undefined;
  /**
   * The time since which this node has been the leader without seeing a step of the current
   * restore.
   */
  #quietSinceMs: number | undefined;

  constructor(replica: Replica, coordinator: Coordinator) {
    this.#replica = replica;
    this.#coordinator = coordinator;
    this.#support = new FeatureCheck(replica, {
      ...RESTORE_FEATURE,
      onAsked: () => {
        this.#askedMs = replica.options.nowMs();
        this.#updateDeferral();
      },
    });
    replacementOf(coordinator).onStep = (id, result) => this.#onStep(id, result);
  }

  /**
   * Calls `use` with a backup that has every write acknowledged by any node before this call.
   *
   * @throws Refusal, or the error of `use`
   */
  backUp<T>(
    caller: readonly Identity[],
    use: (content: BackupContent) => Promise<T>,
    requester: Requester = 'user',
  ): Promise<T> {
    return this.#alone(requester, async () => {
      checkMayReadAll(this.#coordinator, caller);
      const state = freeze(this.#coordinator);
      try {
        return await use(await backupOf(state, tagOfReplica(this.#replica)));
      } finally {
        state.release();
      }
    });
  }

  /** Runs `work` on an up-to-date state, if the caller may read all of it. @throws Refusal */
  read<T>(caller: readonly Identity[], work: () => Promise<T>): Promise<T> {
    return this.#alone('user', () => {
      checkMayReadAll(this.#coordinator, caller);
      return work();
    });
  }

  /** Waits until the state has every write acknowledged before this call. @throws Refusal */
  async catchUp(): Promise<void> {
    const { waits } = this.#replica;
    const hasApplied = this.#replica.readBarrier();
    const isCurrent = (): boolean => isComplete(this.#coordinator) && hasApplied();
    await waits.until(isCurrent, BACKUP_LIMITS.leaderMsMax);
    if (isCurrent()) return;
    if (waits.isClosed) throw new Refusal(503, 'the group has been closed on this node');
    throw new Refusal(503, 'no leader confirms that this node is up to date');
  }

  /** Checks that a restore could begin. @throws Refusal */
  async checkRestore(wishes: RestoreOptions): Promise<void> {
    await this.#alone('user', () => this.#prepareRestore(wishes));
  }

  /** Checks that the current ACLs allow a caller to read the whole tree. @throws Refusal */
  async checkMayRead(caller: readonly Identity[]): Promise<void> {
    await this.catchUp();
    checkMayReadAll(this.#coordinator, caller);
  }

  /** Checks that the current ACLs allow a caller to destroy the whole tree. @throws Refusal */
  async checkMayDestroy(caller: readonly Identity[]): Promise<void> {
    await this.catchUp();
    checkMayDestroyAll(this.#coordinator, caller);
  }

  /** Replaces the tree of the whole cluster. @throws as `RunningRestore.run` */
  restore(backup: AsyncIterable<Uint8Array>, wishes: RestoreOptions): Promise<Restored> {
    return this.#alone('user', async () => {
      this.#restore = new RunningRestore(await this.#prepareRestore(wishes), {
        replica: this.#replica,
        coordinator: this.#coordinator,
        support: this.#support,
      });
      return await this.#restore.run(backup, wishes).finally(() => (this.#restore = undefined));
    });
  }

  /** The leader frees the memory of a restore whose node has died. */
  tick(isLeading: boolean): void {
    const { id } = replacementOf(this.#coordinator);
    this.#updateDeferral();
    if (id !== undefined && isLeading) {
      const nowMs = this.#replica.options.nowMs();
      this.#quietSinceMs ??= nowMs;
      if (nowMs - this.#quietSinceMs < BACKUP_LIMITS.abandonedAfterMs) return;
      this.#replica.options.consensus.propose(abandonReplacement(id));
    }
    this.#quietSinceMs = undefined;
  }

  /** True while a restore is expected or in progress. */
  get needsTicks(): boolean {
    return this.#defersDiskRecords;
  }

  /**
   * In every release, a membership entry aborts a restore. The deferral begins with the question,
   * because the first step is in the log before the leader applies it.
   */
  #updateDeferral(): void {
    const { consensus, nowMs } = this.#replica.options;
    const isExpected = nowMs() - this.#askedMs < BACKUP_LIMITS.idleMsMax;
    const isDeferred = isExpected || replacementOf(this.#coordinator).id !== undefined;
    if (isDeferred !== this.#defersDiskRecords) consensus.deferDiskRecords?.(isDeferred);
    this.#defersDiskRecords = isDeferred;
  }

  /** Runs `work` as the requester's only task, once the state is up to date. */
  async #alone<T>(requester: Requester, work: () => Promise<T>): Promise<T> {
    if (this.#active.has(requester)) {
      throw new Refusal(429, 'this node is busy with another backup or restore');
    }
    this.#active.add(requester);
    try {
      await this.catchUp();
      return await work();
    } finally {
      this.#active.delete(requester);
    }
  }

  /** @returns the restore's id, once all members have confirmed their support */
  async #prepareRestore({ caller, absent }: RestoreOptions): Promise<number> {
    checkMayDestroyAll(this.#coordinator, caller);
    const id = Buffer.from(this.#replica.options.randomBytes(ID_BYTES)).readUIntBE(0, ID_BYTES);
    this.#support.begin(id);
    await checkRestoreSupport(this.#support, absent);
    return id;
  }

  #onStep(id: number, result: StepResult): void {
    this.#quietSinceMs = undefined;
    if (this.#restore?.id === id) this.#restore.onStep(result);
    this.#replica.waits.check();
    if (result.kind !== 'replaced') return;
    const { zxid, sessionsEnded } = result;
    const fields = { zxid: zxidText(zxid), znodes: this.#coordinator.znodeCount, sessionsEnded };
    this.#replica.options.log.event('backupRestored', 'a backup has replaced the tree', fields);
  }
}
