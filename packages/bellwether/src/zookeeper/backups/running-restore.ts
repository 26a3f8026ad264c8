import { realTime } from '@bellwether/basics';
import {
  abandonReplacement,
  type Coordinator,
  lastZxid,
  ReplacementSteps,
  stagedHeapBytes,
  type StepResult,
  type StoredZnode,
  treeHeapBytes,
} from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { zxidText } from '@bellwether/zookeeper-files';
import { memoryLimits } from '../../common/memory-limits.ts';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { FeatureCheck } from '../../node/feature-check.ts';
import { type Feature } from '../../node/feature-check.ts';
import { MessageKind } from '../../node/peer-messages.ts';
import type { Replica } from '../../node/replica.ts';
import { BackupReader, zxidAfterRestore } from '../backup-format/backup-reader.ts';
import { BACKUP_LIMITS } from '../backup-format/limits.ts';
import { missingMemory } from './room.ts';
import { checkMayDestroyAll } from './tree-rights.ts';

export interface RestoreOptions {
  readonly caller: readonly Identity[];
  /** Zxids after the restore also exceed this one. */
  readonly aboveZxid: number;
  /** Chooses the first zxid above both arguments. Default: one of a much later epoch. */
  readonly zxidAfter?: (backupZxid: number, currentZxid: number) => number;
  /** Returns the znode to restore in place of the backup's. Default: that one. */
  readonly adapt?: (znode: StoredZnode) => StoredZnode;
  /** Members that are down, and that the operator confirms to support restores. */
  readonly absent: readonly NodeId[];
}

/** The result of a completed restore. */
export interface Restored {
  readonly backupZxid: number;
  /** The zxid of the entry that committed it. */
  readonly zxid: number;
  readonly sessionsEnded: number;
}

interface Parts {
  readonly replica: Replica;
  readonly coordinator: Coordinator;
  readonly support: FeatureCheck;
}

/** The tag is the restore's id. An answer adds the node's heap limit and memory limit. */
export const RESTORE_FEATURE: Feature = {
  question: MessageKind.restoreQuestion,
  answer: MessageKind.restoreAnswer,
  details: () => {
    const { heapBytes, memoryBytes } = memoryLimits();
    return [heapBytes, memoryBytes];
  },
};

/**
 * A member that skipped the entries of a restore would keep the old tree.
 *
 * @throws Refusal that names the members that have not confirmed
 */
export async function checkRestoreSupport(
  support: FeatureCheck,
  absent: readonly NodeId[],
): Promise<void> {
  const unconfirmed = await support.ask(BACKUP_LIMITS.featureCheckMsMax, absent);
  const reasons = unconfirmed.map(({ nodeId, isConnected }) => {
    const node = serverIdOf(nodeId);
    return isConnected
      ? `node ${node} is too old to understand a restore, or hangs: upgrade it first`
      : `node ${node} is down, and may be too old to understand a restore: start it, remove it, ` +
          `or confirm with --absent ${node} (over HTTP: absent=${node}) that it has this release`;
  });
  if (reasons.length > 0) throw new Refusal(409, reasons.join('; '));
}

/** The status of the only refusal after which the restore may or may not have happened. */
export const INDETERMINATE = 504;

/**
 * Streams a backup into the log, and commits it once its checksums are verified. Its entries are
 * proposed like any write, so they survive a leader change.
 */
export class RunningRestore {
  readonly id: number;
  readonly #parts: Parts;
  readonly #steps: ReplacementSteps;
  readonly #size = { znodes: 0, bytes: 0 };
  #hasBegun = false;
  #inFlight = 0;
  /** The first result that ends it. */
  #end: Exclude<StepResult, { readonly kind: 'taken' }> | undefined;

  constructor(id: number, parts: Parts) {
    this.id = id;
    this.#parts = parts;
    this.#steps = new ReplacementSteps(id);
  }

  /** @throws Refusal; ZookeeperFileError; DataError; what `backup` throws */
  async run(
    backup: AsyncIterable<Uint8Array>,
    { caller, aboveZxid, absent, adapt, zxidAfter = zxidAfterRestore }: RestoreOptions,
  ): Promise<Restored> {
    const { replica, coordinator, support } = this.#parts;
    try {
      const backupZxid = await this.#stage(backup, adapt);
      // A node may have joined between the first check and the first entry. Later changes abort the
      // restore.
      await checkRestoreSupport(support, absent);
      // Clients may have protected znodes while the file arrived.
      checkMayDestroyAll(coordinator, caller);
      const zxidMin = zxidAfter(backupZxid, Math.max(lastZxid(coordinator), aboveZxid));
      return { backupZxid, ...(await this.#commit(zxidMin)) };
    } catch (error) {
      if (this.#hasBegun) replica.options.consensus.propose(abandonReplacement(this.id));
      throw error;
    }
  }

  /** One of its entries was applied here. */
  onStep(result: StepResult): void {
    this.#inFlight--;
    if (result.kind !== 'taken') this.#end ??= result;
  }

  /** @returns the backup's zxid */
  async #stage(backup: AsyncIterable<Uint8Array>, adapt: RestoreOptions['adapt']): Promise<number> {
    const { sliceBytes, piecesInFlightMax } = BACKUP_LIMITS;
    const reader = new BackupReader('the backup', (znode) => {
      this.#size.znodes++;
      this.#size.bytes += znode.path.length + (znode.data?.length ?? 0);
      this.#steps.add(adapt?.(znode) ?? znode);
    });
    for await (const chunk of backup) {
      for (let at = 0; at < chunk.length; at += sliceBytes) {
        reader.feed(chunk.subarray(at, at + sliceBytes));
        await this.#proposePieces(piecesInFlightMax - 1);
        await new Promise<void>((resolve) => void realTime.setImmediate(resolve));
      }
    }
    const { zxid } = reader.end();
    this.#steps.end();
    await this.#proposePieces(0);
    return zxid;
  }

  async #proposePieces(inFlightMax: number): Promise<void> {
    for (const piece of this.#steps.pieces()) {
      this.#checkRoom();
      if (!this.#hasBegun) this.#propose(this.#steps.begin());
      this.#propose(piece);
      if (await this.#isDownTo(inFlightMax)) continue;
      throw new Refusal(503, 'this node cannot reach a majority: see "bellwether health"');
    }
  }

  async #commit(zxidMin: number): Promise<Omit<Restored, 'backupZxid'>> {
    this.#propose(this.#steps.commit(zxidMin));
    await this.#isDownTo(0);
    const end = this.#end;
    if (end?.kind === 'replaced') return { zxid: end.zxid, sessionsEnded: end.sessionsEnded };
    throw new Refusal(
      INDETERMINATE,
      'no majority has confirmed the last step. It may still happen: ' +
        `the zxid of the cluster is then ${zxidText(zxidMin)} or higher`,
    );
  }

  #propose(step: Uint8Array): void {
    this.#hasBegun = true;
    this.#inFlight++;
    this.#parts.replica.options.consensus.propose(step);
  }

  /** Waits until at most `count` entries are in flight. Returns false on timeout. */
  async #isDownTo(count: number): Promise<boolean> {
    const isOver = (): boolean => this.#inFlight <= count || this.#end !== undefined;
    const isInTime = await this.#parts.replica.waits.until(isOver, BACKUP_LIMITS.leaderMsMax);
    const end = this.#end;
    if (end?.kind === 'malformed')
      throw new Refusal(400, `the backup is not a valid tree: ${end.why}`);
    if (end?.kind !== 'void') return isInTime;
    throw new Refusal(
      409,
      'another restore began, the members changed, or the restore stalled for too long',
    );
  }

  #checkRoom(): void {
    const { coordinator, support, replica } = this.#parts;
    const measured = treeHeapBytes(coordinator) + stagedHeapBytes(coordinator);
    const present = { znodes: coordinator.znodeCount, bytes: coordinator.approximateDataSize };
    for (const [id, [heapBytes = 0, memoryBytes = 0]] of support.answers) {
      // A release that reports its quota stores znodes as this one does.
      const isAlike = id === replica.settings.nodeId || replica.resources.peers.has(id);
      const room = { heapBytes, memoryBytes };
      const lack = missingMemory(room, present, this.#size, isAlike ? measured : undefined);
      if (lack === undefined) continue;
      throw new Refusal(
        507,
        `node ${serverIdOf(id)} has ${lack}, too little to hold the backup beside its tree: ` +
          'give it more, or restore into new nodes with --to',
      );
    }
  }
}
