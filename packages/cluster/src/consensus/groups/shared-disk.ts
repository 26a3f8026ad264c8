import type { SharedLog } from '@bellwether/storage';
import { AnswerTimer } from '../../shared/detection/answer-timer.ts';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import { LIMITS } from '../../shared/limits.ts';
import { fileRepairOf, FileWatch } from '../repair/file-watch.ts';
import type { RepairCounts, RepairLog } from '../../shared/repair/repair-log.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { NodeHealth } from './shared-parts.ts';

/** Flushes the shared log, one flush at a time, for all groups that asked since the last one. */
export class SharedDisk {
  readonly log: SharedLog;
  readonly timer: AnswerTimer;
  readonly counts: RepairCounts;
  readonly #files: FileWatch;
  readonly #nowMs: () => number;
  readonly #onFlushed: (error: Error | undefined, hasWritten: boolean) => void;
  #ticks = 0;
  #idleTicks = 0;

  /** @param onFlushed called when the next flush may begin */
  constructor(log: SharedLog, health: NodeHealth, onFlushed: () => void, record: RepairLog) {
    this.log = log;
    this.counts = record.counts;
    this.#files = new FileWatch(log, record, 'node');
    log.upkeep.onDamage = (error) => this.#files.onDamage(error);
    this.#nowMs = () => health.nowMs;
    this.timer = new AnswerTimer(this.#nowMs, health.standings.flushes);
    this.#onFlushed = (_error, hasWritten) => {
      // An empty flush would make this disk look fast, and equally slow peers look stalled.
      this.timer.onAnswered(hasWritten);
      onFlushed();
    };
  }

  get repair(): RepairStatus | undefined {
    return fileRepairOf(this.log.upkeep);
  }

  /** On a full disk a flush stays pending, which marks the node as stalled and wakes its groups. */
  flush(): void {
    if (this.timer.isPending || !(this.log.isFlushWanted || this.log.upkeep.fullDisk)) return;
    this.#idleTicks = 0;
    this.timer.onAsked();
    this.log.flush(this.#onFlushed);
  }

  tick(): void {
    this.#files.tick(this.#nowMs());
    this.#idleTicks = this.timer.isPending ? 0 : this.#idleTicks + 1;
    if (this.#idleTicks === LIMITS.confirmTicks) this.log.confirm();
    if ((this.#ticks += 1) % GROUP_LIMITS.compactionTicks === 0) this.log.compact();
  }
}
