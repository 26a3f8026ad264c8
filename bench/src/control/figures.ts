// Turns the records of a run into what its users saw.
import type { Entry } from './ledger.ts';

export const LATE_MS = 10_000;

export interface Visit {
  /** A write needs the cluster or Redis, and a page does not. */
  readonly kind: 'page' | 'write';
  readonly startMs: number;
  readonly endMs: number;
  readonly failure: string | undefined;
}

export interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

export interface Records extends Period {
  readonly visits: readonly Visit[];
  /** When each accepted job should have taken effect. */
  readonly dueMs: ReadonlyMap<string, number>;
  readonly entries: readonly Entry[];
  /** The times without a majority of the pods. */
  readonly outages: readonly Period[];
}

export type Figures = ReturnType<typeof figuresOf>;

export function figuresOf(records: Records) {
  const { visits, dueMs, entries, outages } = records;
  const failed = visits.filter(({ failure }) => failure !== undefined);
  const noMajority = failed.filter(
    (it) => it.kind === 'write' && outages.some((outage) => overlap(outage, it)),
  ).length;
  const pages = visits.filter(({ kind }) => kind === 'page');
  const effects = entries.filter(({ type }) => type === 'done');
  const firstMs = new Map(effects.toReversed().map(({ id, atMs }) => [id, atMs]));
  return {
    requests: visits.length,
    failed: failed.length - noMajority,
    noMajority,
    slowestPageMs: Math.max(0, ...pages.map(({ startMs, endMs }) => endMs - startMs)),
    lost: [...dueMs.keys()].filter((id) => !firstMs.has(id)).length,
    repeated: effects.length - firstMs.size,
    aborted: entries.filter(({ type }) => type === 'start').length - effects.length,
    late: [...dueMs].filter(([id, atMs]) => (firstMs.get(id) ?? 0) > atMs + LATE_MS).length,
    singletonGapMs: singletonGapMs(records),
  };
}

const overlap = (a: Period, b: Period): boolean => a.startMs <= b.endMs && b.startMs <= a.endMs;

/** Undefined if there was no singleton. */
function singletonGapMs({ entries, startMs, endMs }: Records): number | undefined {
  const beats = entries.filter(({ type }) => type === 'beat').map(({ atMs }) => atMs);
  if (beats.length === 0) return undefined;
  const times = [startMs, ...beats.filter((atMs) => atMs > startMs), endMs];
  return Math.max(...times.slice(1).map((atMs, at) => atMs - times[at]!));
}
