import type { LogIndex } from '@bellwether/raft';
import type { SnapshotTaker } from '../driver/snapshot-taker.ts';
import { LIMITS } from '../../shared/limits.ts';

type Taker = Pick<SnapshotTaker, 'bytesSinceSnapshot' | 'isUnderWay' | 'begin'>;

interface Snapshots {
  snapshot(): { readonly index: LogIndex };
  openSnapshot(): { readonly bytes: number; close(): void } | undefined;
}

/**
 * Takes a snapshot early while there are few writes. Replaying log entries at a restart costs
 * several times as much as restoring the same bytes from a snapshot.
 */
export class QuietSnapshots {
  readonly #taker: Taker;
  readonly #log: Snapshots;
  #bytesAtPoll = 0;
  /** Remaining time for returning peers to catch up. */
  #waitMs = 0;
  #newest = { index: 0, bytes: 0 };

  constructor(taker: Taker, log: Snapshots) {
    this.#taker = taker;
    this.#log = log;
  }

  /**
   * Call this every `quietMs`. A peer that is down or has just returned may need this node's CPU
   * time, and the log entries that a snapshot would release.
   */
  poll(peersAway: number): void {
    this.#waitMs = peersAway > 0 ? LIMITS.quietAfterReturnMs : this.#waitMs - LIMITS.quietMs;
    const { bytesSinceSnapshot: bytes, isUnderWay } = this.#taker;
    const grownBytes = bytes - this.#bytesAtPoll;
    this.#bytesAtPoll = bytes;
    const isQuiet = grownBytes >= 0 && grownBytes < LIMITS.quietBytesMax && this.#waitMs <= 0;
    if (!isQuiet || isUnderWay || bytes < LIMITS.quietSnapshotBytesMin) return;
    if (bytes >= this.#newestBytes() * LIMITS.quietSnapshotShareMin) this.#taker.begin();
  }

  #newestBytes(): number {
    const { index } = this.#log.snapshot();
    if (index !== this.#newest.index) this.#newest = { index, bytes: this.#readBytes() };
    return this.#newest.bytes;
  }

  #readBytes(): number {
    try {
      const reader = this.#log.openSnapshot();
      reader?.close();
      return reader?.bytes ?? 0;
    } catch {
      // A snapshot that cannot be opened should be replaced.
      return 0;
    }
  }
}
