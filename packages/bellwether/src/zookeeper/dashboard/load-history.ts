import type { Inspection } from '../reports/inspection.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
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

interface LoadRows {
  readonly stepMs: number;
  readonly rows: readonly (readonly number[])[];
}

/** The node's load over the last hour. It costs 60 kB, and a few microseconds per second. */
export class LoadHistory {
  readonly #recent = new Ring(DASHBOARD_LIMITS.loadSteps);
  readonly #hour = new Ring(DASHBOARD_LIMITS.loadLongSteps);
  readonly #timer: NodeJS.Timeout;
  /** The values of the last step, for open dashboards. */
  newest: readonly number[] = LOAD_FIELDS.map(() => 0);

  constructor(inspection: Inspection, nowMs: () => number) {
    const meter = new LoadMeter(inspection, nowMs);
    const longMeter = new LoadMeter(inspection, nowMs);
    let steps = 0;
    this.#timer = setInterval(() => {
      this.newest = meter.measure().map(rounded);
      this.#recent.add(this.newest);
      if (++steps % DASHBOARD_LIMITS.loadLongStep === 0) this.#hour.add(longMeter.measure());
    }, DASHBOARD_LIMITS.loadStepMs).unref();
  }

  report(): LoadReport {
    const { loadStepMs, loadLongStep } = DASHBOARD_LIMITS;
    return {
      fields: LOAD_FIELDS,
      recent: { stepMs: loadStepMs, rows: this.#recent.rows },
      hour: { stepMs: loadStepMs * loadLongStep, rows: this.#hour.rows },
    };
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
