import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';

const { NODE_PERFORMANCE_GC_MINOR: MINOR, NODE_PERFORMANCE_GC_MAJOR: MAJOR } = constants;
const KINDS: ReadonlyMap<number, 'minor' | 'major'> = new Map([
  [MINOR, 'minor'],
  [MAJOR, 'major'],
]);

/** What Node.js gives of a collection; its types don't say so. */
interface Collection extends PerformanceEntry {
  readonly detail: { readonly kind: number };
}

export interface CollectionCounts {
  count: number;
  ms: number;
}

/** Counts the garbage collections of this process, while somebody wants to know: each costs an object. */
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
