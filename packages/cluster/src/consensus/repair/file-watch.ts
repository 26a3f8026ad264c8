import {
  isFileLoss,
  isOutOfDescriptors,
  type LogUpkeep,
  type StorageError,
} from '@bellwether/storage';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import { faultOf, type RepairLog } from '../../shared/repair/repair-log.ts';
import { NO_DESCRIPTORS } from '../../shared/repair/texts.ts';

/** The status of a log whose files need attention. */
export function fileRepairOf({ fullDisk, damage }: LogUpkeep): RepairStatus | undefined {
  if (fullDisk !== undefined) return fullDiskStatus(fullDisk);
  if (damage === undefined) return undefined;
  const message = `${faultOf(damage.error)}; a new snapshot will replace it`;
  return { cause: 'damage', phase: 'rewriting', message };
}

export function fullDiskStatus(error: Error): RepairStatus {
  if (isFileLoss(error)) return { cause: 'filesLost', phase: 'waiting', message: faultOf(error) };
  if (isOutOfDescriptors(error)) {
    const message = `${NO_DESCRIPTORS}; the node resumes when some are closed`;
    return { cause: 'diskFull', finding: 'noDescriptors', phase: 'waiting', message };
  }
  const message = `the disk is full (${faultOf(error)}); the node resumes when there is space`;
  return { cause: 'diskFull', phase: 'waiting', message };
}

/** Monitors the files of one log: retries on a full disk, and logs faults and their repair. */
export class FileWatch {
  readonly #log: { readonly upkeep: LogUpkeep };
  readonly #record: RepairLog;
  readonly #ownsDisk: boolean;
  /** Files whose damage has been logged, and whose repair has not. */
  readonly #damagedFiles: string[] = [];
  #isFull = false;
  #retryMs = 0;

  /** @param owner 'group' for a named group, whose journal has a watch of its own */
  constructor(log: { readonly upkeep: LogUpkeep }, record: RepairLog, owner: 'node' | 'group') {
    this.#log = log;
    this.#record = record;
    this.#ownsDisk = owner === 'node';
  }

  /** True while a completed repair still has to be logged. */
  get needsTicks(): boolean {
    return this.#damagedFiles.length > 0;
  }

  /** Records the file at once: a snapshot in progress may replace it before the next tick. */
  onDamage(error: StorageError): void {
    this.#damagedFiles.push(error.file);
    this.#record.onDamage(error);
  }

  tick(nowMs: number): void {
    const { upkeep } = this.#log;
    if (this.needsTicks && upkeep.isIntact) {
      for (const file of this.#damagedFiles.splice(0)) {
        this.#record.log('fileRepaired', `the damage in ${file} is repaired`);
      }
    }
    if (this.#ownsDisk) this.#watchSpace(upkeep, nowMs);
  }

  #watchSpace(upkeep: LogUpkeep, nowMs: number): void {
    const { fullDisk } = upkeep;
    if (fullDisk === undefined) {
      if (this.#isFull) this.#record.log('diskHasSpace', 'the disk has space again');
      this.#isFull = false;
    } else if (!this.#isFull && !isFileLoss(fullDisk)) {
      this.#isFull = true;
      this.#record.counts.diskFull += 1;
      this.#record.log('diskFull', fullDiskStatus(fullDisk).message);
    } else if (nowMs >= this.#retryMs) {
      this.#retryMs = nowMs + REPAIR_LIMITS.spaceRetryMs;
      upkeep.retry();
    }
  }
}
