import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { HeapSpaceInfo } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { LIMITS } from '../limits.ts';

type Collect = (options?: { readonly type: 'minor' }) => void;

/**
 * Has the young generation collected when much has come over sockets: chunks of the network are
 * dead as soon as they are read, but V8 looks for them only after twice as much, and memory that is
 * used again soon is still in the processor's caches. It takes less than a millisecond.
 */
export class YoungCollector {
  readonly #collect = collector() ?? fillYoungGeneration;
  #bytesAfterLast = 0;

  /** To be called now and then, when there is a moment. */
  look(): void {
    const bytes = getHeapStatistics().external_memory;
    if (bytes - this.#bytesAfterLast < LIMITS.youngBytesMax) {
      this.#bytesAfterLast = Math.min(this.#bytesAfterLast, bytes);
      return;
    }
    this.collect();
  }

  /** For a caller that counts by itself what has come. */
  collect(): void {
    this.#collect({ type: 'minor' });
    this.#bytesAfterLast = getHeapStatistics().external_memory;
  }
}

/** Collects the whole heap, which takes some milliseconds: for a moment in which no peer waits. */
export function collectAll(): void {
  collector()?.();
}

/**
 * V8 shrinks a young generation that a load has grown, up to 32 MiB, only when it collects it, and
 * an idle process takes minutes to fill it. For a process of our own; returns what stops it.
 */
export function shrinkWhenIdle(): () => void {
  const look = (): void => {
    if ((youngSpace()?.space_size ?? 0) > LIMITS.idleYoungBytesMax)
      collector()?.({ type: 'minor' });
  };
  const timer = setInterval(look, LIMITS.shrinkIntervalMs).unref();
  return () => clearInterval(timer);
}

/**
 * V8 collects a small heap whole each time that the memory outside it has grown by some MiB. While a state is
 * restored there, that finds nothing.
 */
export function expectGrowth(growth: 'steep' | 'usual'): void {
  // A port that is opened meanwhile needs these, and V8 would refuse their precompiled code.
  for (const name of ['cluster', 'dns']) process.getBuiltinModule(name);
  setFlagsFromString(`--heap-growing-percent=${growth === 'steep' ? 1000 : 0}`);
}

/** Only keeps the compiler from removing the allocations. */
const garbage: unknown[] = [];
const GARBAGE_SLOTS = 8_192;

/** Has the same effect without `gc`, at the cost of writing up to 16 MiB. */
function fillYoungGeneration(): void {
  const arrays = (youngSpace()?.space_available_size ?? 0) / (8 * GARBAGE_SLOTS);
  for (let made = 0; made < arrays + 1; made += 1) garbage[0] = new Array(GARBAGE_SLOTS);
}

function youngSpace(): HeapSpaceInfo | undefined {
  return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
}

let exposed: Collect | undefined;
const collector = (): Collect | undefined => (exposed ??= exposeCollect());

/**
 * V8 exposes it to contexts that are created while the flag is set. Flags apply to the whole
 * process, and a consensus in a worker thread runs in its user's process, so it does without.
 */
function exposeCollect(): Collect | undefined {
  if (!isMainThread) return undefined;
  setFlagsFromString('--expose-gc');
  const collect: unknown = runInNewContext("typeof gc === 'function' ? gc : undefined");
  setFlagsFromString('--no-expose-gc');
  return collect as Collect | undefined;
}
