import type { SnapshotMetadata } from '@bellwether/raft';
import type { DamagedFiles, GroupId, SnapshotWriter, StorageError } from '@bellwether/storage';
import type { RepairStatus } from '../history/history-status.ts';
import type { LogNoteEvent, OnEvent } from '../log-note.ts';

/** Repairs that a node has begun since it started, by cause. */
export type RepairCounts = Readonly<Record<RepairStatus['cause'], number>>;

export interface RepairLogOptions {
  readonly onEvent?: OnEvent | undefined;
  /** If absent, no evidence is kept. */
  readonly damagedFiles?: DamagedFiles | undefined;
  /** Absent for the default group, and for the groups' journal. */
  readonly group?: GroupId | undefined;
}

/** The error's first sentence. The rest is advice for a node that stops. */
export const faultOf = (error: Error): string => error.message.split(/\.(?: |$)/, 1)[0] ?? '';

/**
 * Records repairs: log messages, counts and evidence. A repair continues if evidence cannot be
 * kept.
 */
export class RepairLog {
  readonly counts = { emptyDisk: 0, damage: 0, diverged: 0, diskFull: 0, filesLost: 0 };
  readonly #options: RepairLogOptions;

  constructor(options: RepairLogOptions) {
    this.#options = options;
  }

  log(event: LogNoteEvent, text: string): void {
    this.#options.onEvent?.(text, { event });
  }

  onDamage(error: StorageError): void {
    this.counts.damage += 1;
    const fault = faultOf(error);
    let kept = '';
    try {
      const folder = this.#options.damagedFiles?.keepFile(error.file, fault);
      if (folder !== undefined) kept = `; the file is kept in ${folder}`;
    } catch (failure) {
      kept = `; the file could not be kept: ${(failure as Error).message}`;
    }
    this.log('fileDamaged', `${fault}${kept}`);
  }

  /**
   * Returns a writer factory for a snapshot of the diverged state; undefined if no evidence is
   * kept.
   */
  stateKeeper(note: string): ((metadata: SnapshotMetadata) => SnapshotWriter) | undefined {
    const { damagedFiles, group } = this.#options;
    if (damagedFiles === undefined) return undefined;
    return (metadata) => {
      const { folder, writer } = damagedFiles.keepState(metadata, group, note);
      this.log('rebuilding', `keeping the differing state in ${folder}`);
      return writer;
    };
  }
}
