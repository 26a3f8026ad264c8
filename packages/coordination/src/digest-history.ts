import type { DigestValue } from './digest.ts';
import { DIGEST_EVERY, DIGESTS_KEPT } from './limits.ts';

/** A digest and the log index at which the state had it. */
export interface Checkpoint extends DigestValue {
  readonly index: number;
}

/** Keeps the last DIGESTS_KEPT digests, one for each index that is a multiple of DIGEST_EVERY. */
export class DigestHistory {
  private readonly indexes = new Float64Array(DIGESTS_KEPT).fill(-1);
  private readonly a = new Int32Array(DIGESTS_KEPT);
  private readonly b = new Int32Array(DIGESTS_KEPT);

  /** Records the digest of `index`, just before the next command is applied. */
  record(index: number, digest: DigestValue): void {
    if (index % DIGEST_EVERY !== 0) return;
    const slot = slotOf(index);
    this.indexes[slot] = index;
    this.a[slot] = digest.a;
    this.b[slot] = digest.b;
  }

  /** Returns undefined if the digest was never kept or has been evicted. */
  at(index: number): DigestValue | undefined {
    const slot = slotOf(index);
    if (index % DIGEST_EVERY !== 0 || this.indexes[slot] !== index) return undefined;
    return { a: this.a[slot]!, b: this.b[slot]! };
  }

  /** Returns the newest `count` checkpoints in (index, last], oldest first. */
  between(index: number, last: number, count: number): Checkpoint[] {
    const newest = last - (last % DIGEST_EVERY);
    const oldest = Math.max(index + 1, newest - (count - 1) * DIGEST_EVERY);
    const found: Checkpoint[] = [];
    for (let at = newest; at >= oldest; at -= DIGEST_EVERY) {
      const digest = this.at(at);
      if (digest !== undefined) found.unshift({ index: at, ...digest });
    }
    return found;
  }

  /** Forgets the history when the state is replaced. */
  clear(): void {
    this.indexes.fill(-1);
  }
}

function slotOf(index: number): number {
  return Math.floor(index / DIGEST_EVERY) % DIGESTS_KEPT;
}
