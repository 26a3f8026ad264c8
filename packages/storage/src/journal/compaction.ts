import { isFileDamage } from '../errors.ts';
import {
  COPIED_RUNS_MAX,
  GROUP_RECORD_BYTES,
  SEGMENT_BYTES_PER_RUN,
  SHORT_RECORD_BYTES,
} from '../limits.ts';
import { NO_MEMBERS } from '../snapshot-format.ts';
import { checkpointOf } from './checkpoint.ts';
import type { GroupMap, Run } from './group-map.ts';
import { type Journal, JOURNAL_VERSION } from './journal.ts';

/**
 * Keeps a journal at about twice the size that its groups need. An idle group would pin the oldest
 * segment forever, so the live records of the oldest third are copied to the end, a few with each
 * flush. Then a checkpoint points to the copies, and the segments before the oldest live record are
 * removed.
 *
 * A copy merges many records. Each record costs memory, so they are also copied if there are too
 * many.
 *
 * A damaged segment or checkpoint is replaced in the same way. A record that cannot be copied is
 * marked in its group, which drops those entries after its next snapshot.
 */
export class Compaction {
  readonly #journal: Journal;
  readonly #segmentBytes: number;
  readonly #onFailed: (error: unknown) => void;
  /**
   * The last compaction copied the records up to here, which may not have freed a whole segment.
   */
  #cut = 0;
  /** The lowest number of runs since records were last merged. */
  #fewestRuns = 0;
  #isRunning = false;
  #isStopped = false;

  /** @param onFailed called if an attempt fails; nothing is lost, and the next one may succeed */
  constructor(journal: Journal, segmentBytes: number, onFailed: (error: unknown) => void) {
    this.#journal = journal;
    this.#segmentBytes = segmentBytes;
    this.#onFailed = onFailed;
  }

  /** Starts a compaction if it is worthwhile. */
  poll(): void {
    if (this.#isRunning || this.#isStopped) return;
    const { store, maps } = this.#journal;
    if (store.upkeep.fullDisk !== undefined) return;
    const span = store.upkeep.damage === undefined ? this.#spanToCopy() : this.#spanToRepair();
    if (span === undefined) return;
    this.#isRunning = true;
    this.#afterFlush(() => this.#copy([...maps.values()], span));
  }

  stop(): void {
    this.#isStopped = true;
  }

  #spanToRepair(): Span | undefined {
    const { store } = this.#journal;
    // Ends a damaged segment that is being written, and drops one that is older than any record.
    store.upkeep.dropDamaged(store.firstIndex() - 1);
    const upTo = store.upkeep.damage?.index ?? Infinity;
    return upTo === Infinity || this.#hasUnreadable ? undefined : { upTo, bytesMax: Infinity };
  }

  get #hasUnreadable(): boolean {
    return [...this.#journal.maps.values()].some((map) => map.unreadable !== undefined);
  }

  #spanToCopy(): Span | undefined {
    const { store, maps } = this.#journal;
    if (store.lastIndex() === store.snapshot().index) return undefined;
    let neededBytes = 0;
    let runs = 0;
    for (const map of maps.values()) {
      neededBytes += map.bytes;
      runs += map.runs.length;
    }
    if (store.logBytes > 2 * (neededBytes + this.#segmentBytes)) {
      const oldest = Math.max(store.firstIndex(), this.#cut);
      this.#cut = oldest + (store.lastIndex() - oldest) / 3;
      return { upTo: this.#cut, bytesMax: Infinity };
    }
    this.#fewestRuns = Math.min(this.#fewestRuns, runs);
    if (runs - this.#fewestRuns < this.#segmentBytes / SEGMENT_BYTES_PER_RUN) return undefined;
    this.#fewestRuns = runs;
    return { upTo: store.lastIndex(), bytesMax: SHORT_RECORD_BYTES };
  }

  #copy(left: GroupMap[], span: Span): void {
    let runs = 0;
    let bytes = 0;
    for (let map = left.at(-1); map !== undefined; map = left.at(-1)) {
      if (runs >= COPIED_RUNS_MAX || bytes >= GROUP_RECORD_BYTES) {
        return this.#afterFlush(() => this.#copy(left, span));
      }
      const old = this.#journal.maps.has(map.group) ? oldRuns(map, span) : undefined;
      if (old === undefined || !this.#copyStretch(map, old, span)) left.pop();
      runs += old?.count ?? 0;
      bytes += old?.bytes ?? 0;
    }
    this.#checkpoint();
  }

  /** @returns false if a record is damaged */
  #copyStretch(map: GroupMap, { from, count }: Stretch, { upTo }: Span): boolean {
    try {
      this.#journal.copy(map, from, count);
      return true;
    } catch (error) {
      if (!isFileDamage(error)) throw error;
      this.#journal.store.upkeep.report(error);
      const last = map.runs.findLastIndex(({ position }) => position <= upTo);
      map.markUnreadable({ error, index: map.endOf(last) });
      return false;
    }
  }

  #checkpoint(): void {
    const { store, maps } = this.#journal;
    const index = store.lastIndex();
    const chunks = [...maps.values()].flatMap(checkpointOf);
    let unneeded = index;
    for (const { runs } of maps.values()) {
      for (const { position } of runs) unneeded = Math.min(unneeded, position - 1);
    }
    // A checkpoint must not be durable before the records that it points to.
    this.#afterFlush(() => {
      const writer = store.beginSnapshot({ index, term: JOURNAL_VERSION, membership: NO_MEMBERS });
      try {
        for (const chunk of chunks) writer.write(chunk);
      } catch (error) {
        writer.abort();
        throw error;
      }
      writer.commit((error) => this.#proceed(error, () => this.#end(unneeded)));
    });
  }

  #end(unneeded: number): void {
    this.#isRunning = false;
    this.#journal.store.truncatePrefix(unneeded);
  }

  #afterFlush(step: () => void): void {
    this.#journal.store.flush((error) => this.#proceed(error, step));
  }

  #proceed(failure: Error | undefined, step: () => void): void {
    if (this.#isStopped) return;
    try {
      if (failure !== undefined) throw failure;
      step();
    } catch (error) {
      this.#isRunning = false;
      this.#onFailed(error);
    }
  }
}

/** The records up to a position that are shorter than `bytesMax`. */
interface Span {
  readonly upTo: number;
  readonly bytesMax: number;
}

interface Stretch {
  readonly from: number;
  readonly count: number;
  readonly bytes: number;
}

/** The first runs within `span` that fit into one record, if any. */
function oldRuns({ runs }: GroupMap, span: Span): Stretch | undefined {
  const isWithin = ({ position, bytes }: Run): boolean =>
    position <= span.upTo && bytes < span.bytesMax;
  const from = runs.findIndex(isWithin);
  if (from < 0) return undefined;
  const { term } = runs[from] as Run;
  let count = 0;
  let bytes = 0;
  for (let run = runs[from]; run?.term === term && isWithin(run); run = runs[from + count]) {
    count += 1;
    bytes += run.bytes;
    if (count >= COPIED_RUNS_MAX || bytes >= GROUP_RECORD_BYTES) break;
  }
  return { from, count, bytes };
}
