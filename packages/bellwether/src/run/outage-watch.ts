import { type LeasePeriod, leasePeriodOf } from '@bellwether/client/internal';
import type { RunApp } from './shared-state.ts';

const POLL_MS = 200;

/** Remembers an outage for one lease after its end. */
export class OutageWatch {
  readonly #app: RunApp;
  readonly #leaseMs: number;
  #period: LeasePeriod | undefined;
  #lapsedMs = -Infinity;
  #outnumberedMs = -Infinity;

  constructor(app: RunApp, leaseMs: number) {
    this.#app = app;
    this.#leaseMs = leaseMs;
  }

  /** @param onChange called when `hasLapsed` has changed */
  start(onChange: () => void): void {
    let known = this.hasLapsed;
    setInterval(() => known === (known = this.hasLapsed) || onChange(), POLL_MS).unref();
  }

  /** This replica has had no lease, as before its start. So the program's may have ended too. */
  get hasLapsed(): boolean {
    const [period, nowMs] = [leasePeriodOf(this.#app.client), performance.now()];
    if (period !== this.#period || period.leftMs() <= 0) this.#lapsedMs = nowMs;
    if (this.#app.hasNoMajority) this.#outnumberedMs = nowMs;
    this.#period = period;
    return nowMs - this.#lapsedMs < this.#leaseMs;
  }

  /** Also true after an outage that was shorter than a lease. */
  get isRecent(): boolean {
    return this.hasLapsed || performance.now() - this.#outnumberedMs < this.#leaseMs;
  }
}
