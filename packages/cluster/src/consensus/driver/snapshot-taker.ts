import type { LogIndex, RaftNode, SnapshotMetadata } from '@bellwether/raft';
import type { Log, SnapshotWriter } from '@bellwether/storage';
import { assert } from '../../shared/assert.ts';
import { withLineage } from '../../shared/history/lineage.ts';
import { LIMITS } from '../../shared/limits.ts';
import { isError } from '../../shared/traits.ts';
import { Checkpoints, lastUnneeded, surplusOver } from './checkpoints.ts';
import type { LocalNode } from './local-node.ts';
import { encodePreamble } from '../../shared/snapshot-preamble.ts';
import type { ServicePort } from './service-port.ts';
import type { WorkCounts } from '../../shared/work/work-counts.ts';
import type { LogRetention } from '../../shared/retention.ts';

/** A retention, and where it applies. */
export interface Retention extends LogRetention {
  /**
   * The log is bounded by bytes: few entries are kept from before the snapshot. To bound the cost
   * too, the distance between snapshots grows with their size.
   */
  readonly isInMemory?: boolean;
  /** The service's state is on disk: see Checkpoints. */
  readonly isDurable?: boolean | undefined;
  /** The free space on the log's disk. */
  readonly freeBytes?: () => number;
}

type MakeWriter = (metadata: SnapshotMetadata) => SnapshotWriter;

interface Owner extends Pick<LocalNode, 'core' | 'transport'> {
  readonly log: Log;
  readonly restorer: { readonly isRestoring: boolean };
  readonly work: Pick<WorkCounts, 'onSnapshotBegin' | 'onSnapshotEnd'>;
}

/**
 * Takes a snapshot when the log has grown enough since the last one. Requests the chunks from the
 * service one at a time, so only one is in memory, and makes them durable. Then releases the log
 * that the snapshot covers, except for `entriesKept`.
 */
export class SnapshotTaker {
  /** Set if the service's state is on disk. */
  readonly checkpoints: Checkpoints | undefined;
  readonly #owner: Owner;
  readonly #core: RaftNode;
  readonly #log: Log;
  readonly #retention: Retention;
  readonly #service: ServicePort;
  readonly #onFailed: (error: Error) => void;
  #isAsked = false;
  /** Counts the requests. */
  #id = 0;
  /** True while the snapshot in progress is a checkpoint. */
  #isCheckpoint = false;
  #writer: SnapshotWriter | undefined;
  /** Set while the snapshot in progress is not for the log. */
  #elsewhere: MakeWriter | undefined;
  /** Continues a snapshot whose last entries were applied before their flush. */
  #afterFlush: (() => void) | undefined;
  #bytes = 0;
  /** The size of the snapshot in progress, or of the last one. */
  #snapshotBytes = 0;
  #previousIndex: LogIndex = 0;

  constructor(
    owner: Owner,
    retention: Retention,
    service: ServicePort,
    onFailed: (error: Error) => void,
  ) {
    this.#owner = owner;
    this.#core = owner.core;
    this.#log = owner.log;
    this.#retention = retention;
    this.#service = service;
    this.#onFailed = onFailed;
    this.checkpoints =
      retention.isDurable === true
        ? new Checkpoints(owner, retention.snapshotAfterBytes)
        : undefined;
  }

  get isUnderWay(): boolean {
    return this.#isAsked;
  }

  /** Bytes of entries delivered since the last snapshot began. */
  get bytesSinceSnapshot(): number {
    return this.#bytes;
  }

  onDelivered(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Called as entries are applied. */
  onProgress(): void {
    const { snapshotAfterBytes, isInMemory } = this.#retention;
    if (this.checkpoints !== undefined) {
      if (this.checkpoints.isDue(this.#bytes)) this.begin();
      return;
    }
    if (this.#isAsked || this.#bytes < snapshotAfterBytes) return;
    const gapBytes = isInMemory === true ? this.#snapshotBytes * LIMITS.memorySnapshotGapShare : 0;
    if (this.#bytes >= gapBytes) this.begin();
  }

  /**
   * Requests a snapshot now, unless one is in progress or the service is being restored. During a
   * restore, late progress reports may still describe the old state.
   */
  begin(): void {
    if (this.#isAsked || this.#owner.restorer.isRestoring) return;
    this.#isAsked = true;
    this.#bytes = 0;
    this.#owner.work.onSnapshotBegin();
    this.#isCheckpoint = this.checkpoints?.isStateWanted === false;
    const type = this.#isCheckpoint ? 'beginCheckpoint' : 'beginSnapshot';
    this.#service.post({ type, id: (this.#id += 1) });
  }

  /**
   * Calls back when the newest snapshot holds the state, so that it can be sent to a peer, or with
   * false if none could be taken.
   */
  whenSendable(onDone: (isSendable: boolean) => void): void {
    if (this.checkpoints?.isNewest !== true) return onDone(true);
    if (this.#owner.restorer.isRestoring) return onDone(false);
    this.checkpoints.awaitState(onDone);
    this.begin();
  }

  /** Takes a snapshot that the log never sees. No other may be in progress. */
  beginElsewhere(makeWriter: MakeWriter): void {
    this.#isAsked = true;
    this.#elsewhere = makeWriter;
    this.#service.post({ type: 'beginSnapshot', id: (this.#id += 1) });
  }

  /** The service has captured its state at `index`. No command in it is later than `timeMs`. */
  onBegan(id: number, index: LogIndex, timeMs: number): void {
    if (id !== this.#id) return;
    const indexMin = Math.max(1, this.#log.snapshot().index + (this.#mayRepeatIndex ? 0 : 1));
    if (!this.#isAsked || index < indexMin) return this.abandon();
    if (this.#elsewhere === undefined && index > this.#log.persistedIndex) {
      this.#afterFlush = () => this.onBegan(id, index, timeMs);
      return;
    }
    this.#previousIndex = this.#log.snapshot().index;
    this.#snapshotBytes = 0;
    const position = {
      index,
      term: this.#log.term(index),
      membership: this.#core.membershipAt(index),
    };
    const metadata = withLineage(position, this.#log);
    this.#attempt(() => {
      this.#writer = this.#elsewhere?.(metadata) ?? this.#log.beginSnapshot(metadata);
      this.#writer.write(encodePreamble({ timeMs, isCheckpoint: this.#isCheckpoint }));
    });
    if (this.checkpoints === undefined || this.#writer === undefined) return;
    for (let ahead = 1; ahead < LIMITS.durableChunksInFlightMax; ahead += 1) {
      this.#service.post({ type: 'nextSnapshotChunk' });
    }
  }

  onPersisted(): void {
    const proceed = this.#afterFlush;
    this.#afterFlush = undefined;
    proceed?.();
  }

  get #mayRepeatIndex(): boolean {
    if (this.#elsewhere !== undefined || this.#log.upkeep.damage?.isOfSnapshot === true)
      return true;
    return !this.#isCheckpoint && this.checkpoints?.isNewest === true;
  }

  onChunk(chunk: Uint8Array | undefined): void {
    const writer = this.#writer;
    if (writer === undefined) return;
    this.#snapshotBytes += chunk?.length ?? 0;
    if (chunk !== undefined) return this.#attempt(() => writer.write(chunk));
    writer.commit((error) => {
      if (this.#writer !== writer) return;
      if (error === undefined) return this.#onDurable(writer.metadata.index);
      this.#fail(error);
    });
  }

  /** A failed write, for example on a full disk, is not fatal: the next snapshot may succeed. */
  #attempt(write: () => void): void {
    try {
      write();
      const askForMore = (): void => this.#service.post({ type: 'nextSnapshotChunk' });
      // A durable state is read faster than a disk writes, so each flush would outgrow the last.
      if (this.checkpoints === undefined) askForMore();
      else this.#writer?.whenRoom(askForMore);
    } catch (error) {
      this.#fail(isError(error) ? error : new Error(String(error)));
    }
  }

  onServiceFailed(id: number, reason: string): void {
    if (id === this.#id) this.#fail(new Error(reason));
  }

  /** The log is kept, and the next attempt follows after another `snapshotAfterBytes`. */
  #fail(error: Error): void {
    this.abandon();
    this.checkpoints?.onFailed();
    this.#onFailed(error);
  }

  /** Abandons the snapshot in progress, for example because the service is being restored. */
  abandon(): void {
    this.#writer?.abort();
    this.#end();
    if (this.checkpoints === undefined) return;
    this.#service.post({ type: 'abandonSnapshot' });
    this.checkpoints.onAbandoned();
  }

  #end(): void {
    this.#afterFlush = undefined;
    this.#isCheckpoint = false;
    this.#writer = undefined;
    this.#elsewhere = undefined;
    this.#isAsked = false;
  }

  /** A newer snapshot may have arrived from a peer meanwhile, but is not installed yet. */
  #onDurable(snapshotIndex: LogIndex): void {
    const isForLog = this.#elsewhere === undefined;
    const isCheckpoint = this.#isCheckpoint;
    this.#end();
    if (!isForLog) return;
    this.#owner.work.onSnapshotEnd();
    assert(snapshotIndex <= this.#log.lastIndex(), 'a snapshot lies within the log');
    const { checkpoints } = this;
    if (checkpoints === undefined) {
      if (this.#retention.isInMemory === true) this.#releaseMemory(snapshotIndex);
      else this.#release(snapshotIndex, surplusOver(this.#log, this.#keptBytesMax), Infinity);
    } else if (isCheckpoint) {
      checkpoints.onCheckpoint(snapshotIndex);
      this.#release(snapshotIndex, checkpoints.surplusIndex, checkpoints.releasableIndex);
      if (checkpoints.isStateWanted) this.begin();
    } else checkpoints.onStateCopied(this.#snapshotBytes);
  }

  #releaseMemory(snapshotIndex: LogIndex): void {
    const oldest = Math.max(this.#previousIndex, surplusOver(this.#log, LIMITS.memoryKeptBytesMax));
    const heldBytesMax = this.#snapshotBytes * LIMITS.memoryHeldShare;
    this.#release(snapshotIndex, oldest, lastUnneeded(this.#owner, heldBytesMax));
  }

  /** Large entries must not fill the disk. A peer that receives the snapshot needs those after it. */
  get #keptBytesMax(): number {
    const { entriesKept, snapshotAfterBytes } = this.#retention;
    const scale = Math.max(1, entriesKept / LIMITS.entriesKeptBeforeSnapshot);
    const wanted = Math.max(
      scale * LIMITS.keptLogBytesMax,
      snapshotAfterBytes,
      this.#snapshotBytes,
    );
    const room = (this.#retention.freeBytes?.() ?? Infinity) + this.#log.logBytes;
    return Math.min(wanted, room * LIMITS.keptLogDiskShare);
  }

  /** Keeps `entriesKept` entries, but none up to `oldest`, and all after `indexMax`. */
  #release(snapshotIndex: LogIndex, oldest: LogIndex, indexMax: LogIndex): void {
    const unneeded = Math.max(snapshotIndex - this.#retention.entriesKept, oldest);
    const index = Math.min(unneeded, snapshotIndex, indexMax);
    if (index >= this.#log.firstIndex()) this.#log.truncatePrefix(index);
  }
}
