import type { BackupStatus } from './backup-record.ts';
import type { BackupSource, ScheduleLog } from './backup-source.ts';
import type { BackupStore, Predecessor } from './backup-store.ts';
import { SCHEDULE_LIMITS } from './limits.ts';

type Found = Omit<NonNullable<BackupStatus['predecessor']>, 'node'>;

/** Notices that a cluster has started empty where an earlier one left backups: its disks were lost. */
export class PredecessorWatch {
  readonly #store: BackupStore;
  readonly #source: BackupSource;
  readonly #log: ScheduleLog;
  #found: Found | undefined;
  #searchedMs = -Infinity;
  #isSearching = false;

  constructor(store: BackupStore, source: BackupSource, log: ScheduleLog) {
    this.#store = store;
    this.#source = source;
    this.#log = log;
  }

  get found(): Found | undefined {
    return this.#found && this.#source.contents !== 'restored' ? this.#found : undefined;
  }

  get isSearching(): boolean {
    return this.#isSearching;
  }

  /** Starts a search if one is due. @param sinceMs when the cluster's schedule first ran */
  tick(sinceMs: number, timeMs: number): void {
    if (this.#isSearching || timeMs - this.#searchedMs < SCHEDULE_LIMITS.searchEveryMs) return;
    this.#searchedMs = timeMs;
    this.#isSearching = true;
    void this.#find(sinceMs, timeMs).finally(() => (this.#isSearching = false));
  }

  /** Clients may write to the empty cluster at once, so data alone does not end the report. */
  async #find(sinceMs: number, timeMs: number): Promise<void> {
    const { contents } = this.#source;
    const isRecent = timeMs - sinceMs < SCHEDULE_LIMITS.predecessorMsMax;
    const matters = contents === 'empty' || (contents === 'written' && isRecent);
    const found = matters ? await this.#store.findPredecessor(sinceMs, this.#source) : undefined;
    const remedy = found && this.#remedyFor(found);
    if (found !== undefined && this.#found === undefined) {
      const text = 'this cluster started empty, but an earlier one has left a backup';
      const advice = remedy && { advice: `if its data was lost, ${remedy}` };
      this.#log.event('predecessorFound', text, { file: found.file, ...advice });
    }
    this.#found = found && { file: found.file, timeMs: found.timeMs, ...(remedy && { remedy }) };
  }

  #remedyFor(found: Predecessor): string | undefined {
    if (!('isUnreadable' in found)) return this.#source.remedyFor?.(found);
    return `check the owner and the checksums of ${found.file}, which cannot be read there, and restore it`;
  }
}
