import type { Entry, HardState, LogIndex, Term } from '@bellwether/raft';
import { assert } from './assert.ts';
import { BatchBuffer, type Checkpoint } from './batch-buffer.ts';
import { closedError, ioFailedError, isDiskFull } from './errors.ts';
import type { FileSystem, OnDone } from './file-system.ts';
import { SEGMENT_HEADER_BYTES } from './format.ts';
import type { StorageLimits } from './limits.ts';
import type { LogMap } from './log-map.ts';
import { NextSegment } from './next-segment.ts';
import type { RecoveredLog } from './recovery.ts';
import type { Segment } from './segment.ts';
import type { SegmentFiles } from './segment-files.ts';
import { TrimmedSegments } from './trimmed-segments.ts';

export interface LogWriterOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly limits: StorageLimits;
  readonly files: SegmentFiles;
  readonly unlock: () => void;
  readonly onFatal: (error: Error) => void;
  readonly whenFull: 'fail' | 'wait';
}

/**
 * The write side of the log: two alternating buffers, at most one write in progress, and segment
 * rotation. Everything buffered during a write goes out in the next one (group commit).
 */
export class LogWriter {
  /** Called after each write with the persisted index. */
  onPersisted: (index: LogIndex) => void = () => {};
  readonly #options: LogWriterOptions;
  readonly #map: LogMap;
  #hardState: HardState;
  #firstSegment: number;
  /** The segment of the batch being filled. Its file exists. */
  #segment: Segment;
  readonly #next: NextSegment;
  #filling: BatchBuffer;
  #spare: BatchBuffer;
  #isWriting = false;
  /** Callbacks that wait for the current write, and for the next one. */
  #waitingNow: OnDone[] = [];
  #waitingNext: OnDone[] = [];
  #persistedIndex: LogIndex;
  /** The value of persistedIndex once the current write completes. */
  #writtenIndex: LogIndex;
  /** The same for the hard state. */
  #persistedHardState: HardState;
  #writtenHardState: HardState;
  readonly #trimmed: TrimmedSegments;
  /**
   * True if the batch being filled holds at most a hard state whose term and vote are already
   * durable.
   */
  #isHint = true;
  /** The same for the last batch written, so that every other batch has one after it. */
  #isConfirmed = false;
  #isRollWanted = false;
  #waitsForSpace: boolean;
  /** No write begins until `retry` has succeeded. */
  #fullDisk: Error | undefined;
  /** The last batch submitted to the disk, until it is durable. */
  #unwritten: { segment: Segment; bytes: Uint8Array; position: number } | undefined;
  #failure: Error | undefined;
  #isClosed = false;
  #onClosed: () => void = () => {};

  constructor(options: LogWriterOptions, recovered: RecoveredLog) {
    const { writeBufferBytes, batchBytesMax } = options.limits;
    this.#options = options;
    this.#waitsForSpace = options.whenFull === 'wait';
    this.#map = recovered.map;
    this.#hardState = recovered.hardState;
    this.#firstSegment = recovered.firstSegment;
    this.#segment = recovered.current;
    this.#next = new NextSegment(options.files, recovered.prepared, this.#onPrepared);
    this.#trimmed = new TrimmedSegments(options.fileSystem);
    this.#persistedIndex = this.#map.lastIndex;
    this.#writtenIndex = this.#map.lastIndex;
    this.#persistedHardState = recovered.hardState;
    this.#writtenHardState = recovered.hardState;
    this.#filling = new BatchBuffer(writeBufferBytes, batchBytesMax);
    this.#spare = new BatchBuffer(writeBufferBytes, batchBytesMax);
    this.#begin(recovered.nextSequence, this.#segment.usedBytes);
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** The last hard state that is durable. */
  get persistedHardState(): HardState {
    return this.#persistedHardState;
  }

  get persistedIndex(): LogIndex {
    return this.#persistedIndex;
  }

  /** True if the next flush starts a write of its own. */
  get hasUnwritten(): boolean {
    return !this.#filling.isEmpty;
  }

  get fullDisk(): Error | undefined {
    return this.#fullDisk;
  }

  get prepared(): Segment | undefined {
    return this.#next.ready;
  }

  /** True while a damaged segment has been trimmed, but is still on the disk. */
  get isRemovingDamaged(): boolean {
    return this.#trimmed.hasDamaged;
  }

  /** The offset at which a segment's durable batches end. */
  durableEnd(segment: Segment): number {
    return this.#unwritten?.segment === segment ? this.#unwritten.position : segment.usedBytes;
  }

  /** Clamps the hard state's commit between the snapshot's index and the log's last index. */
  clampCommit(snapshotIndex: LogIndex): void {
    const { term, vote, commit } = this.#hardState;
    const clamped = Math.min(Math.max(commit, snapshotIndex), this.#map.lastIndex);
    this.#hardState = { term, vote, commit: clamped };
  }

  append(entries: readonly Entry[]): void {
    const first = (entries[0] as Entry).index;
    this.#isHint = false;
    if (first <= this.#map.lastIndex) this.#unpersist(first - 1);
    for (const entry of entries) {
      assert(entry.index <= this.#map.lastIndex + 1, 'append(): entries are consecutive');
      const offset = this.#filling.putEntry(entry);
      this.#map.add(entry.index, entry.term, this.#segment, offset);
      if (entry.kind === 'membership') this.#map.membershipIndexMax = entry.index;
    }
  }

  setHardState(hardState: HardState): void {
    const { term, vote } = this.#hardState;
    if (hardState.term !== term || hardState.vote !== vote) this.#isHint = false;
    this.#hardState = hardState;
    this.#filling.putHardState(hardState);
  }

  /** Drops all entries. Those up to `index` are durable in a snapshot. */
  restart(index: LogIndex, term: Term): void {
    this.#isHint = false;
    this.#filling.putRestart(index, term);
    this.#map.restart(index, term);
    this.#persistedIndex = index;
    this.#writtenIndex = index;
  }

  /** Removes the segments before `firstSegment` after the next flush. */
  trim(firstSegment: number): void {
    assert(firstSegment <= this.#segment.sequence, 'the segment being written stays');
    if (firstSegment <= this.#firstSegment) return;
    this.#firstSegment = firstSegment;
    this.#isHint = false;
    this.#filling.putTrim(firstSegment);
    this.#trimmed.add(this.#map.takeSegmentsBefore(firstSegment), this.#filling.sequence);
  }

  flush(onDone: OnDone): void {
    if (this.#isClosed) return onDone(closedError(this.#options.directory));
    if (this.#failure !== undefined) return onDone(this.#failure);
    const isBusy = this.#isWriting || this.#fullDisk !== undefined;
    if (this.#filling.isEmpty)
      return isBusy ? void this.#waitingNow.push(onDone) : onDone(undefined);
    this.#waitingNext.push(onDone);
    if (!isBusy) this.#write();
  }

  /**
   * Writes the hard state again if no batch follows the last real one. Damage to that one can then
   * be distinguished from a torn write.
   */
  confirm(): void {
    if (this.#isConfirmed || !this.#isHint || this.#isWriting) return;
    this.#writeHardState();
  }

  /** Ends the current segment with the next write for which its successor is ready. */
  roll(): void {
    this.#isRollWanted = true;
    if (!this.#isWriting && !this.#next.isPreparing) this.#writeHardState();
  }

  /** Replaces a damaged prepared segment with a new file. */
  prepareAgain(): void {
    this.#next.drop();
    this.#next.prepare(this.#segment.sequence + 1);
  }

  /** Retries after a full disk. A failed write is never repeated in place: see format.ts. */
  retry(): void {
    if (!this.#fullDisk || this.#failure || this.#isWriting || this.#next.isPreparing) return;
    if (this.#unwritten === undefined) {
      if (this.#next.ready === undefined) return this.#next.prepare(this.#segment.sequence + 1);
      this.#fullDisk = undefined;
      return this.#onWritten(this.#segment, undefined);
    }
    const { segment, bytes, position } = this.#unwritten;
    const onRenewed: OnDone = (error) => {
      if (this.#isClosed) segment.closeFile();
      if (error === undefined) this.#fullDisk = undefined;
      this.#onWritten(segment, error);
    };
    this.#isWriting = true;
    try {
      this.#options.files.renewLater(segment, bytes, position, onRenewed);
    } catch (error) {
      onRenewed(error as Error);
    }
  }

  stopWaiting(): void {
    this.#waitsForSpace = false;
    if (this.#fullDisk !== undefined) this.#failure ??= this.#fullDisk;
    if (this.#failure !== undefined) this.#rejectAll(this.#failure);
  }

  close(onClosed: () => void): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#fullDisk = undefined;
    this.#onClosed = onClosed;
    for (const segment of this.#map.segments) segment.closeFile();
    this.#trimmed.close();
    this.#next.drop();
    this.#unlockWhenIdle();
    this.#rejectAll(closedError(this.#options.directory));
  }

  #writeHardState(): void {
    if (this.#fullDisk !== undefined) return;
    this.#filling.putHardState(this.#hardState);
    this.flush(() => {});
  }

  /** Entries up to `index` stay durable; later ones are being replaced. */
  #unpersist(index: LogIndex): void {
    this.#persistedIndex = Math.min(this.#persistedIndex, index);
    this.#writtenIndex = Math.min(this.#writtenIndex, index);
  }

  #begin(sequence: number, position: number): void {
    const isFirst = position === SEGMENT_HEADER_BYTES;
    const checkpoint = isFirst ? this.#checkpoint() : undefined;
    this.#filling.begin(sequence, this.#segment.sequence, position, checkpoint);
  }

  #checkpoint(): Checkpoint {
    const lastIndex = this.#map.lastIndex;
    return {
      hardState: this.#hardState,
      firstSegment: this.#firstSegment,
      lastIndex,
      lastTerm: this.#map.term(lastIndex),
    };
  }

  #write(): void {
    const batch = this.#filling;
    const segment = this.#segment;
    const isLast = batch.end >= this.#options.limits.segmentBytes || this.#isRollWanted;
    const next = isLast ? this.#next.ready : undefined;
    const bytes = batch.seal(next === undefined ? 'open' : 'sealed');
    segment.usedBytes = batch.end;
    this.#unwritten = { segment, bytes, position: batch.position };
    this.#isWriting = true;
    this.#isConfirmed = this.#isHint;
    this.#isHint = true;
    this.#writtenIndex = this.#map.lastIndex;
    this.#writtenHardState = this.#hardState;
    this.#waitingNow = this.#waitingNext;
    this.#waitingNext = [];
    this.#filling = this.#spare;
    this.#spare = batch;
    if (next !== undefined) this.#changeTo(next);
    this.#begin(batch.sequence + 1, next === undefined ? batch.end : SEGMENT_HEADER_BYTES);
    try {
      segment.file.writeThrough(bytes, batch.position, (error) => this.#onWritten(segment, error));
    } catch (error) {
      this.#onWritten(segment, error as Error);
    }
  }

  #changeTo(next: Segment): void {
    this.#map.addSegment(next);
    this.#segment = next;
    this.#isRollWanted = false;
    this.#next.ready = undefined;
  }

  #onWritten(segment: Segment, error: Error | undefined): void {
    this.#isWriting = false;
    if (this.#isClosed) return this.#unlockWhenIdle();
    if (error !== undefined) return this.#fail(ioFailedError(segment.path, 'writing', error));
    this.#unwritten = undefined;
    this.#persistedIndex = this.#writtenIndex;
    this.#persistedHardState = this.#writtenHardState;
    const done = this.#waitingNow;
    this.#waitingNow = [];
    const written = this.#spare.sequence;
    if (this.#waitingNext.length > 0 && this.#fullDisk === undefined) this.#write();
    this.onPersisted(this.#persistedIndex);
    for (const onDone of done) onDone(undefined);
    if (this.#isClosed) return;
    const failure = this.#trimmed.onDurable(written);
    if (failure !== undefined) this.#fail(failure);
    // Not before the first batch of the newest segment is durable: recovery relies on it.
    if (segment === this.#segment) this.#next.prepare(this.#segment.sequence + 1);
  }

  readonly #onPrepared: OnDone = (error) => {
    const { directory } = this.#options;
    if (this.#isClosed) {
      this.#next.drop();
      this.#unlockWhenIdle();
    } else if (error) this.#fail(ioFailedError(directory, 'preparing a segment in', error));
  };

  /** I/O in progress must end before another process can own the directory. */
  #unlockWhenIdle(): void {
    if (this.#isWriting || this.#next.isPreparing) return;
    this.#options.unlock();
    this.#onClosed();
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#fullDisk = this.#waitsForSpace && isDiskFull(error) ? error : undefined;
    if (this.#fullDisk !== undefined) return;
    this.#failure = error;
    this.#rejectAll(error);
    this.#options.onFatal(error);
  }

  #rejectAll(error: Error): void {
    const waiting = [...this.#waitingNow, ...this.#waitingNext];
    this.#waitingNow = [];
    this.#waitingNext = [];
    for (const onDone of waiting) onDone(error);
  }
}
