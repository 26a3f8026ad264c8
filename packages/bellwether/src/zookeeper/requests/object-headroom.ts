import { type Coordinator, subtreeSize } from '@bellwether/coordination';
import { SERVER_LIMITS } from '../limits.ts';

/** A larger object's size is extrapolated from this many znodes. */
const VISITS_MAX = 20_000;
/** A size stays valid for about a hundred times as long as its measurement takes. */
const VALID_MS_PER_VISIT = 0.02;
const OBJECTS_MAX = 1_000;

/**
 * Keeps one map or queue that has filled the quota from stopping the others. The smaller an object
 * is, the further above the quota it may write, so each one that is stopped leaves room for smaller
 * ones. A wrong size only changes which object gets the headroom.
 */
export class ObjectHeadroom {
  readonly #coordinator: Coordinator;
  readonly #nowMs: () => number;
  readonly #sizes = new Map<string, { readonly bytes: number; readonly untilMs: number }>();

  constructor(coordinator: Coordinator, nowMs: () => number) {
    this.#coordinator = coordinator;
    this.#nowMs = nowMs;
  }

  /** How far the data may exceed the quota after a write that adds `bytes` to the object. */
  of(path: string, bytes: number, quotaBytes: number): number {
    return quotaBytes * SERVER_LIMITS.headroomShare - (this.#sizeOf(path) + bytes) / 2;
  }

  #sizeOf(path: string): number {
    const nowMs = this.#nowMs();
    const known = this.#sizes.get(path);
    if (known !== undefined && nowMs < known.untilMs) return known.bytes;
    const { bytes, visits } = subtreeSize(this.#coordinator, path, VISITS_MAX);
    if (this.#sizes.size >= OBJECTS_MAX) this.#sizes.clear();
    this.#sizes.set(path, { bytes, untilMs: nowMs + visits * VALID_MS_PER_VISIT });
    return bytes;
  }
}
