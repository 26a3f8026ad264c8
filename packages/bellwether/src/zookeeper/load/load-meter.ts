import { quantileIn, type Summary } from '@bellwether/basics';
import type { Inspection } from '../reports/inspection.ts';

/**
 * The fields of one load sample, in the order in which the pages receive them. Times are in ms, and
 * 0 without requests.
 */
export const LOAD_FIELDS = [
  'readsPerSecond',
  'writesPerSecond',
  'readMsMean',
  'readMsP99',
  'writeMsMean',
  'writeMsP99',
  'bytesInPerSecond',
  'bytesOutPerSecond',
  'flushesPerSecond',
  'flushMsMean',
  'connections',
  'sessions',
  'watches',
  'outstanding',
] as const;

/** Computes the load between two calls from the node's existing counters. */
export class LoadMeter {
  readonly #inspection: Inspection;
  readonly #nowMs: () => number;
  readonly #reads: IntervalOf;
  readonly #writes: IntervalOf;
  #measuredMs: number;
  #bytesIn: number;
  #bytesOut: number;
  #flushes = 0;
  #flushMs = 0;

  constructor(inspection: Inspection, nowMs: () => number) {
    const { stats } = inspection;
    this.#inspection = inspection;
    this.#nowMs = nowMs;
    this.#reads = new IntervalOf(stats.readLatencyMs);
    this.#writes = new IntervalOf(stats.updateLatencyMs);
    this.#measuredMs = nowMs();
    this.#bytesIn = stats.bytesReceived;
    this.#bytesOut = stats.bytesSent;
    this.#flushTimes();
  }

  /** One value for each of LOAD_FIELDS. */
  measure(): readonly number[] {
    const { stats, coordinator, replica } = this.#inspection;
    const { connections, outstandingRequests } = replica.service.load();
    const seconds = Math.max(1, this.#nowMs() - this.#measuredMs) / 1_000;
    this.#measuredMs = this.#nowMs();
    const reads = this.#reads.next();
    const writes = this.#writes.next();
    const flushes = this.#flushTimes();
    const bytesIn = grown(this.#bytesIn, stats.bytesReceived);
    const bytesOut = grown(this.#bytesOut, stats.bytesSent);
    this.#bytesIn = stats.bytesReceived;
    this.#bytesOut = stats.bytesSent;
    return [
      reads.count / seconds,
      writes.count / seconds,
      reads.mean,
      reads.p99,
      writes.mean,
      writes.p99,
      bytesIn / seconds,
      bytesOut / seconds,
      flushes.count / seconds,
      flushes.mean,
      connections,
      coordinator.sessions.size,
      coordinator.watches.watchCount,
      outstandingRequests,
    ];
  }

  #flushTimes(): { readonly count: number; readonly mean: number } {
    const { flushes = 0, flushMsMean = 0 } = this.#inspection.status ?? {};
    const count = grown(this.#flushes, flushes);
    const flushMs = flushes * flushMsMean;
    const mean = count === 0 ? 0 : Math.max(0, flushMs - this.#flushMs) / count;
    this.#flushes = flushes;
    this.#flushMs = flushMs;
    return { count, mean };
  }
}

/** The increase of a counter, which an operator may have reset in between. */
const grown = (before: number, now: number): number => (now < before ? now : now - before);

class IntervalOf {
  readonly #summary: Summary;
  #sum: number;
  #buckets: Float64Array;

  constructor(summary: Summary) {
    this.#summary = summary;
    this.#sum = summary.sum;
    this.#buckets = summary.copyBuckets();
  }

  next(): { readonly count: number; readonly mean: number; readonly p99: number } {
    const before = this.#buckets;
    const sum = grown(this.#sum, this.#summary.sum);
    this.#sum = this.#summary.sum;
    this.#buckets = this.#summary.copyBuckets();
    const since = this.#buckets.map((count, at) => grown(before[at] ?? 0, count));
    const count = since.reduce((total, each) => total + each, 0);
    if (count === 0) return { count, mean: 0, p99: 0 };
    return { count, mean: sum / count, p99: quantileIn(since, count, 0.99) };
  }
}
