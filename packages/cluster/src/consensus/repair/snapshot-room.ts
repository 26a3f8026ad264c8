import { isDiskFull, isFileLoss } from '@bellwether/storage';
import type { Clock } from '../../shared/clock.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import type { SnapshotSink } from '../../shared/transport/transport.ts';
import { fullDiskStatus } from './file-watch.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import type { RepairLog } from '../../shared/repair/repair-log.ts';

/** Reports a disk that has no room for a peer's snapshot, although the log may still have some. */
export class SnapshotRoom {
  readonly #clock: Clock;
  readonly #record: RepairLog;
  #failure: { readonly error: Error; readonly atMs: number } | undefined;

  constructor(clock: Clock, record: RepairLog) {
    this.#clock = clock;
    this.#record = record;
  }

  /** Cleared when a snapshot is stored, or none has been offered for a while. */
  get status(): RepairStatus | undefined {
    if (this.#failure === undefined) return undefined;
    const isRecent = this.#clock.nowMs() - this.#failure.atMs < REPAIR_LIMITS.blockedMs;
    return isRecent ? fullDiskStatus(this.#failure.error) : undefined;
  }

  /** Refuses offers briefly after a failure, because each attempt fills the disk again. */
  admit(accept: () => SnapshotSink | undefined): SnapshotSink | undefined {
    const sinceMs = this.#clock.nowMs() - (this.#failure?.atMs ?? -Infinity);
    if (sinceMs < REPAIR_LIMITS.snapshotRetryMs) return undefined;
    const sink = this.#watch(accept);
    if (sink === undefined) return undefined;
    return {
      write: (chunk) => this.#watch(() => sink.write(chunk)),
      abort: () => sink.abort(),
      commit: (onDone) =>
        sink.commit((error) => {
          if (error === undefined) this.#failure = undefined;
          else this.#note(error);
          onDone(error);
        }),
    };
  }

  #watch<Result>(write: () => Result): Result {
    try {
      return write();
    } catch (error) {
      this.#note(error);
      throw error;
    }
  }

  #note(error: unknown): void {
    if (!isDiskFull(error) || isFileLoss(error)) return;
    if (this.status === undefined) {
      this.#record.counts.diskFull += 1;
      this.#record.log('diskFull', fullDiskStatus(error).message);
    }
    this.#failure = { error, atMs: this.#clock.nowMs() };
  }
}
