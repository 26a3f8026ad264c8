import { realTime } from '@bellwether/basics';
import type { Inspection } from '../reports/inspection.ts';
import { LOAD_LIMITS } from './limits.ts';
import { LOAD_FIELDS, LoadMeter } from './load-meter.ts';

/** A ring buffer of rows of LOAD_FIELDS. */
class Ring {
  readonly #values: Float64Array;
  readonly #rows: number;
  #written = 0;

  constructor(rows: number) {
    this.#rows = rows;
    this.#values = new Float64Array(rows * LOAD_FIELDS.length);
  }

  add(row: readonly number[]): void {
    this.#values.set(row, (this.#written % this.#rows) * LOAD_FIELDS.length);
    this.#written++;
  }

  get rows(): readonly (readonly number[])[] {
    const first = Math.max(0, this.#written - this.#rows);
    return Array.from({ length: this.#written - first }, (_, at) => {
      const from = ((first + at) % this.#rows) * LOAD_FIELDS.length;
      return Array.from(this.#values.subarray(from, from + LOAD_FIELDS.length), rounded);
    });
  }
}

const rounded = (value: number): number => Math.round(value * 1_000) / 1_000;

export interface LoadReport {
  readonly fields: readonly string[];
  /** The last minutes, and the last hour. The last row is the current one. */
  readonly recent: LoadRows;
  readonly hour: LoadRows;
}

export interface LoadRows {
  readonly stepMs: number;
  readonly rows: readonly (readonly number[])[];
}

export type LoadSpan = 'recent' | 'hour';

export const stepMsOf = (span: LoadSpan): number =>
  LOAD_LIMITS.stepMs * (span === 'hour' ? LOAD_LIMITS.longStep : 1);

/** The node's load over the last hour. It costs 60 kB, and a few microseconds per second. */
export class LoadHistory {
  readonly #recent = new Ring(LOAD_LIMITS.steps);
  readonly #hour = new Ring(LOAD_LIMITS.longSteps);
  readonly #timer: NodeJS.Timeout;
  /** The values of the last step, for open dashboards. */
  newest: readonly number[] = LOAD_FIELDS.map(() => 0);

  constructor(inspection: Inspection, nowMs: () => number) {
    const meter = new LoadMeter(inspection, nowMs);
    const longMeter = new LoadMeter(inspection, nowMs);
    let steps = 0;
    this.#timer = realTime
      .setInterval(() => {
        this.newest = meter.measure().map(rounded);
        this.#recent.add(this.newest);
        if (++steps % LOAD_LIMITS.longStep === 0) this.#hour.add(longMeter.measure());
      }, LOAD_LIMITS.stepMs)
      .unref();
  }

  rows(span: LoadSpan): LoadRows {
    return { stepMs: stepMsOf(span), rows: (span === 'hour' ? this.#hour : this.#recent).rows };
  }

  report(): LoadReport {
    return { fields: LOAD_FIELDS, recent: this.rows('recent'), hour: this.rows('hour') };
  }

  close(): void {
    realTime.clearTimeout(this.#timer);
  }
}
