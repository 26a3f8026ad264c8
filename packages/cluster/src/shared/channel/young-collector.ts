import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { HeapSpaceInfo } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { LIMITS } from '../limits.ts';

type Collect = (options?: { readonly type: 'minor' }) => void;

/**
 * Collects the young generation after heavy socket input. Network chunks are garbage as soon as
 * they are read, but V8 would wait for twice as much, and memory that is reused soon is still in
 * the CPU caches. A collection takes less than a millisecond.
 */
export class YoungCollector {
  readonly #collect = collector() ?? fillYoungGeneration;
  #bytesAfterLast = 0;

  /** Call this periodically. */
  poll(): void {
    const bytes = getHeapStatistics().external_memory;
    if (bytes - this.#bytesAfterLast < LIMITS.youngBytesMax) {
      this.#bytesAfterLast = Math.min(this.#bytesAfterLast, bytes);
      return;
    }
    this.collect();
  }

  /** For a caller that counts the input itself. */
  collect(): void {
    this.#collect({ type: 'minor' });
    this.#bytesAfterLast = getHeapStatistics().external_memory;
  }
}

/** Runs a full collection, which takes a few ms. Call it only while no peer is waiting. */
export function collectAll(): void {
  collector()?.();
}

/**
 * V8 shrinks a young generation that grew under load (up to 32 MiB) only when it collects it, and
 * an idle process takes minutes to fill it. Only for our own processes.
 *
 * @returns a function that stops it
 */
export function shrinkWhenIdle(): () => void {
  const shrink = (): void => {
    if ((youngSpace()?.space_size ?? 0) > LIMITS.idleYoungBytesMax)
      collector()?.({ type: 'minor' });
  };
  const timer = setInterval(shrink, LIMITS.shrinkIntervalMs).unref();
  return () => clearInterval(timer);
}

/**
 * V8 runs a full collection of a small heap whenever off-heap memory grows by a few MiB, which
 * finds nothing during a restore. Sets a process-wide flag, so it is only for our own processes.
 */
export function expectGrowth(growth: 'steep' | 'usual'): void {
  // Opening a port needs these modules, and V8 rejects their precompiled code once a flag is set.
  for (const name of ['cluster', 'dns']) process.getBuiltinModule(name);
  setFlagsFromString(`--heap-growing-percent=${growth === 'steep' ? 1000 : 0}`);
}

/**
 * Gives the threads that start later a small young generation, which `YoungCollector` fills sooner.
 * Under bulk input that saves both memory and time. Only for our own processes.
 */
export function keepThreadsSmall(): void {
  expectGrowth('usual');
  setFlagsFromString('--max-semi-space-size=2');
}

/** Stops the growth of this thread's young generation, until the next thread starts. */
export function keepYoungSize(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}

/** Only keeps the compiler from removing the allocations. */
const garbage: unknown[] = [];
const GARBAGE_SLOTS = 8_192;

/** Triggers a young collection without `gc`, at the cost of writing up to 16 MiB. */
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
 * V8 exposes `gc` to contexts created while the flag is set. Flags apply to the whole process, and
 * a consensus in a worker thread runs in its user's process, so it does without.
 */
function exposeCollect(): Collect | undefined {
  if (!isMainThread) return undefined;
  setFlagsFromString('--expose-gc');
  const collect: unknown = runInNewContext("typeof gc === 'function' ? gc : undefined");
  setFlagsFromString('--no-expose-gc');
  return collect as Collect | undefined;
}
