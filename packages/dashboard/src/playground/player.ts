import type { Act } from './model/acts.ts';
import type { FlightKind } from './model/flights.ts';
import { type Plan, Run } from './model/run.ts';

/** Playback speed. `auto` slows down during a failover. */
export type Pace = 'auto' | 'slow' | 'fast';

/** Virtual ms per real ms. */
const RATES = { slow: 0.02, eventful: 0.035, calm: 0.09, fast: 0.25 } as const;
/** Caps the time per frame, so that a background tab resumes where it left off. */
const FRAME_MS_MAX = 100;
/** Share of the difference to the target rate that is closed per frame. */
const EASING = 0.12;
/** Maximum virtual time that one step skips. */
const STEP_MS_MAX = 2_000;
/** Messages that slow down automatic playback. */
const EVENTFUL: ReadonlySet<FlightKind> = new Set(['question', 'vote', 'yes', 'no', 'handOver']);

/** Plays, pauses and rewinds a run. */
export class Player {
  run: Run;
  isPlaying: boolean;
  pace: Pace = 'auto';
  #rate: number = RATES.calm;

  constructor(plan: Plan, isPlaying: boolean) {
    this.run = new Run(plan);
    this.isPlaying = isPlaying;
  }

  /** The current slowdown relative to real time. */
  get slowness(): number {
    return 1 / this.#rate;
  }

  open(plan: Plan): void {
    this.run = new Run(plan);
  }

  /** Advances by one animation frame, `elapsedMs` after the previous one. */
  frame(elapsedMs: number): void {
    if (!this.isPlaying) return;
    this.#rate += (this.#wantedRate() - this.#rate) * EASING;
    const { run } = this;
    run.run(run.nowMs + Math.min(FRAME_MS_MAX, elapsedMs) * this.#rate);
  }

  act(act: Act): void {
    this.run.act(act);
  }

  /** Advances to the next event. */
  stepForward(): void {
    const { run } = this;
    const { chronicle } = run.cluster;
    const { count } = chronicle;
    run.run(run.nowMs + STEP_MS_MAX, () => chronicle.count > count);
  }

  /** Rewinds to the previous event by replaying the run from the start. */
  stepBack(): void {
    const { run } = this;
    const times = run.cluster.chronicle.events.map(({ atMs }) => run.since(atMs));
    const newestMs = times.at(-1) ?? 0;
    const beforeMs = times.findLast((atMs) => atMs < newestMs - 0.1) ?? 0;
    this.run = new Run(run.plan);
    this.run.run(beforeMs + 0.1);
  }

  #wantedRate(): number {
    if (this.pace !== 'auto') return RATES[this.pace];
    const { flights } = this.run.cluster;
    return flights.all.some(({ kind }) => EVENTFUL.has(kind)) ? RATES.eventful : RATES.calm;
  }
}
