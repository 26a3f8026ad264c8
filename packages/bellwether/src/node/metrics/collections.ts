import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';

const { NODE_PERFORMANCE_GC_MINOR: MINOR, NODE_PERFORMANCE_GC_MAJOR: MAJOR } = constants;
const KINDS: ReadonlyMap<number, 'minor' | 'major'> = new Map([
  [MINOR, 'minor'],
  [MAJOR, 'major'],
]);

/** Node.js provides `detail`, which its type declarations omit. */
interface Collection extends PerformanceEntry {
  readonly detail: { readonly kind: number };
}

export interface CollectionCounts {
  count: number;
  ms: number;
}

/**
 * Counts this process's garbage collections. It runs only on demand, because each observation
 * allocates.
 */
export class Collections {
  readonly counts: Readonly<Record<'minor' | 'major' | 'other', CollectionCounts>> = {
    minor: { count: 0, ms: 0 },
    major: { count: 0, ms: 0 },
    other: { count: 0, ms: 0 },
  };
  readonly #observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) this.#add(entry as Collection);
  });

  watch(): void {
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  stop(): void {
    this.#observer.disconnect();
  }

  #add({ duration, detail: { kind } }: Collection): void {
    const counts = this.counts[KINDS.get(kind) ?? 'other'];
    counts.count += 1;
    counts.ms += duration;
  }
}
