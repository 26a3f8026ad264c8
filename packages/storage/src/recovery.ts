import type { HardState, LogIndex, SnapshotMetadata } from '@bellwether/raft';
import { assert } from './assert.ts';
import { corruptSegmentError, missingEntriesError, missingSegmentError } from './errors.ts';
import type { FileSystem } from './file-system.ts';
import { SEGMENT_HEADER_BYTES, segmentName, sequenceOfName } from './format.ts';
import type { LogMap } from './log-map.ts';
import { Replay } from './replay.ts';
import { Segment } from './segment.ts';
import { checkSegmentHeader, type Owner } from './segment-header.ts';
import type { SegmentFiles } from './segment-files.ts';
import { type LoadedSegment, SegmentLoader } from './segment-loader.ts';
import { scanSegment, type SegmentScan } from './segment-scan.ts';

/** A torn tail that was erased. Nothing in it had been acknowledged. */
export interface RepairedTail {
  readonly file: string;
  readonly offset: number;
  /** The length from `offset` to at least the last non-zero byte. */
  readonly bytes: number;
}

export interface RecoveredLog {
  readonly map: LogMap;
  readonly hardState: HardState;
  readonly nextSequence: number;
  readonly firstSegment: number;
  /** The segment for the next batch; the newest in `map`. */
  readonly current: Segment;
  /** Prepared for when the current one is full. */
  readonly prepared: Segment | undefined;
  readonly repaired: RepairedTail | undefined;
}

const NOTHING = new Uint8Array(0);

interface Loaded extends LoadedSegment {
  readonly segment: Segment;
}

export interface RecoveryOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly owner: Owner;
  readonly files: SegmentFiles;
}

/**
 * Reads all segments in the directory, of which there must be at least one. Repairs a torn tail and
 * throws for a hole, by the rules in format.ts.
 */
export function recoverLog(options: RecoveryOptions, names: readonly string[]): RecoveredLog {
  const sequences = names.map(sequenceOfName).filter((sequence) => sequence !== undefined);
  const run = consecutiveTail(sequences);
  const walk = new RecoveryWalk(options, run);
  walk.readAll();
  const leftovers = sequences.slice(0, sequences.length - run.length);
  return walk.finish(leftovers);
}

/** Returns the final run of consecutive numbers. Earlier segments were being removed. */
function consecutiveTail(sequences: readonly number[]): readonly number[] {
  let start = sequences.length - 1;
  while (start > 0 && sequences[start - 1] === (sequences[start] as number) - 1) start -= 1;
  return sequences.slice(start);
}

class RecoveryWalk {
  readonly #options: RecoveryOptions;
  readonly #run: readonly number[];
  readonly #replay = new Replay();
  #nextSequence: number | undefined;
  /** The last written segment found so far. */
  #last: { readonly loaded: Loaded; readonly scan: SegmentScan } | undefined;
  readonly #loader = new SegmentLoader();
  readonly #unwritten: Segment[] = [];

  constructor(options: RecoveryOptions, run: readonly number[]) {
    this.#options = options;
    this.#run = run;
    this.#nextSequence = run[0] === 1 ? 1 : undefined;
  }

  readAll(): void {
    for (const sequence of this.#run) {
      const loaded = this.#load(sequence);
      if (loaded.isUnwritten) this.#unwritten.push(loaded.segment);
      else this.#readWritten(loaded);
    }
  }

  finish(leftovers: readonly number[]): RecoveredLog {
    this.#checkSuccessors();
    this.#checkNoneMissing(leftovers);
    this.#rewriteTail();
    const [current, prepared] = this.#currentAndPrepared();
    this.#removeUnneeded(leftovers);
    return {
      map: this.#replay.map,
      hardState: this.#replay.hardState,
      nextSequence: this.#nextSequence as number,
      firstSegment: this.#replay.firstSegment,
      current,
      prepared,
      repaired: this.#repaired(),
    };
  }

  #load(sequence: number): Loaded {
    const { fileSystem, directory, owner } = this.#options;
    const path = `${directory}/${segmentName(sequence)}`;
    const segment = new Segment(fileSystem, path, sequence, SEGMENT_HEADER_BYTES);
    const content = this.#loader.load(segment);
    checkSegmentHeader(content.bytes, path, owner, sequence, this.#lostFrom);
    return { segment, ...content };
  }

  #readWritten(loaded: Loaded): void {
    this.#checkSealedBefore(loaded.segment);
    const { segment, bytes } = loaded;
    const scan = scanSegment(loaded, segment.sequence, this.#nextSequence);
    this.#replay.map.addSegment(segment);
    for (const at of scan.batches) this.#replay.applyBatch(segment, bytes, at);
    if (scan.laterHeaderAt !== undefined) {
      const what = `the batch there is incomplete, but a later one was written at ${scan.laterHeaderAt}`;
      throw this.#corrupt(segment, scan.end, what);
    }
    if (scan.nextSequence === undefined) {
      throw this.#corrupt(segment, scan.end, 'the first batch of the oldest segment is incomplete');
    }
    segment.usedBytes = scan.end;
    this.#nextSequence = scan.nextSequence;
    this.#last = { loaded, scan };
  }

  /** `later` has been written to, so its predecessor must have been sealed durably. */
  #checkSealedBefore(later: Segment): void {
    const unwritten = this.#unwritten[0];
    if (unwritten !== undefined) {
      const what = `it is empty, but ${later.path} after it is not`;
      throw this.#corrupt(unwritten, SEGMENT_HEADER_BYTES, what);
    }
    if (this.#last === undefined || this.#last.scan.isSealed) return;
    const what = `its end is incomplete, but ${later.path} after it was written to`;
    throw this.#corrupt(this.#last.loaded.segment, this.#last.scan.end, what);
  }

  #checkSuccessors(): void {
    const { directory } = this.#options;
    const first = this.#run[0] as number;
    if (this.#last === undefined) {
      if (first !== 1) throw this.#missing(`${directory}/${segmentName(first - 1)}`);
    } else if (this.#last.scan.isSealed && this.#unwritten.length === 0) {
      const next = this.#last.loaded.segment.sequence + 1;
      throw this.#missing(`${directory}/${segmentName(next)}`);
    }
    const extra = this.#unwritten[1];
    if (extra === undefined) return;
    const what = `it is empty, but ${extra.path} was prepared after it`;
    throw this.#corrupt(this.#unwritten[0] as Segment, SEGMENT_HEADER_BYTES, what);
  }

  /** Segments may be missing only below the last trim. */
  #checkNoneMissing(leftovers: readonly number[]): void {
    const first = this.#run[0] as number;
    const needed = this.#replay.firstSegment;
    const newestLeftover = leftovers.at(-1) ?? 0;
    if (first <= needed || first === 1) return;
    const missing = Math.max(needed, newestLeftover + 1);
    // The remaining segments start after the gap, so the first lost entry is unknown.
    throw missingSegmentError(`${this.#options.directory}/${segmentName(missing)}`, undefined);
  }

  /** The first unreadable entry, as far as is known yet. */
  get #lostFrom(): LogIndex | undefined {
    return this.#replay.lostFrom ?? (this.#run[0] === 1 ? 1 : undefined);
  }

  #corrupt(segment: Segment, offset: number, what: string): Error {
    return corruptSegmentError(segment.path, offset, what, this.#lostFrom);
  }

  #missing(path: string): Error {
    return missingSegmentError(path, this.#lostFrom);
  }

  /**
   * The last write may exist only in the page cache, and no flush can be trusted to change that:
   * see the end of format.ts. A torn tail is omitted.
   */
  #rewriteTail(): void {
    const { files } = this.#options;
    const last = this.#last;
    if (last !== undefined) {
      const { segment, bytes } = last.loaded;
      files.renew(segment, bytes.subarray(SEGMENT_HEADER_BYTES, last.scan.end));
    }
    for (const segment of this.#unwritten) files.renew(segment, NOTHING);
  }

  #repaired(): RepairedTail | undefined {
    const last = this.#last;
    if (last === undefined || last.scan.isSealed || !last.scan.garbageAt) return undefined;
    const { segment, written } = last.loaded;
    const garbageEnd = written.findLastIndex((byte) => byte !== 0) + 1;
    return { file: segment.path, offset: last.scan.end, bytes: garbageEnd - last.scan.end };
  }

  #currentAndPrepared(): [Segment, Segment | undefined] {
    const written = this.#last;
    const unwritten = this.#unwritten[0];
    if (written !== undefined && !written.scan.isSealed) return [written.loaded.segment, unwritten];
    assert(unwritten !== undefined, 'a sealed segment has a successor');
    this.#replay.map.addSegment(unwritten);
    return [unwritten, undefined];
  }

  #removeUnneeded(leftovers: readonly number[]): void {
    const { fileSystem, directory } = this.#options;
    for (const sequence of leftovers) fileSystem.remove(`${directory}/${segmentName(sequence)}`);
    const { map, firstSegment } = this.#replay;
    const newest = map.segments.at(-1) as Segment;
    if (firstSegment > newest.sequence) {
      throw this.#corrupt(newest, 0, `segment ${firstSegment} is recorded as the first`);
    }
    if (!map.isBaseTermKnown) return;
    for (const segment of map.takeSegmentsBefore(firstSegment)) {
      segment.closeFile();
      fileSystem.remove(segment.path);
    }
  }
}

/**
 * Reconciles the log with the newest snapshot, and decides whether the log must restart after it.
 */
export function reconcile(
  map: LogMap,
  snapshot: SnapshotMetadata,
  directory: string,
): 'restart' | 'keep' {
  const { index, term } = snapshot;
  if (index > map.lastIndex) return 'restart';
  if (index < map.firstIndex - 1) {
    throw missingEntriesError(directory, index + 1, map.firstIndex - 1);
  }
  const isKnown = index >= map.firstIndex || map.isBaseTermKnown;
  if (isKnown && map.term(index) !== term) return 'restart';
  if (!map.isBaseTermKnown) map.raiseBase(index, term);
  return 'keep';
}
