import type { LogIndex } from '@bellwether/raft';
import type { SnapshotTaker } from '../driver/snapshot-taker.ts';
import { LIMITS } from '../limits.ts';

type Taker = Pick<SnapshotTaker, 'bytesBehind' | 'isUnderWay' | 'begin'>;

interface Snapshots {
  snapshot(): { readonly index: LogIndex };
  openSnapshot(): { readonly bytes: number; close(): void } | undefined;
}

/**
 * Takes a snapshot early while hardly anybody writes. An entry of the log costs a restart several
 * times as much as the same bytes of a snapshot.
 */
export class QuietSnapshots {
  readonly #taker: Taker;
  readonly #log: Snapshots;
  #bytesAtLook = 0;
  /** Until peers that were away have had their time. */
  #waitMs = 0;
  #newest = { index: 0, bytes: 0 };

  constructor(taker: Taker, log: Snapshots) {
    this.#taker = taker;
    this.#log = log;
  }

  /**
   * To be called every `quietMs`. A peer that is away, or just back, may need the log that a
   * snapshot lets go of, and this node's time.
   */
  look(peersAway: number): void {
    this.#waitMs = peersAway > 0 ? LIMITS.quietAfterReturnMs : this.#waitMs - LIMITS.quietMs;
    const { bytesBehind: bytes, isUnderWay } = this.#taker;
    const grownBytes = bytes - this.#bytesAtLook;
    this.#bytesAtLook = bytes;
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
      // One that can't be opened is best replaced.
      return 0;
    }
  }
}
