import { readerOf, type Clock } from '../clock.ts';

/*
 * The times look like real ones. A field that has only held small whole numbers changes the shape of
 * its object at the first fraction, and V8 throws away all code that knew the old shape.
 */
const WALL_MS_AT_START = 1.8e12;
const STEP_MS = 0.013;

interface Timer {
  readonly dueMs: number;
  readonly action: () => void;
}

/**
 * Time and order of a rehearsal: time passes a little with each step and when it is told to, and
 * nothing happens beside it.
 */
export class Stage {
  #nowMs = STEP_MS;
  #actions: (() => void)[] = [];
  #timers: Timer[] = [];
  readonly later = (action: () => void): void => void this.#actions.push(action);

  /** A new one for each node: V8 would compile for the very function if it saw only one. */
  newClock(): Clock {
    return {
      nowMs: readerOf(this),
      wallMs: () => WALL_MS_AT_START + Math.floor(this.#nowMs),
      upMs: () => this.#nowMs,
      after: (delayMs, action) => void this.#timers.push({ dueMs: this.#nowMs + delayMs, action }),
      soon: this.later,
    };
  }

  now(): number {
    return this.#nowMs;
  }

  /** Does what is to be done now, and what follows from that. */
  run(): void {
    while (this.#actions.length > 0) this.step();
  }

  /** The same without what follows. */
  step(): void {
    const actions = this.#actions;
    this.#actions = [];
    this.#nowMs += STEP_MS;
    for (const action of actions) action();
  }

  /** Lets time pass, and does what is due by then. */
  pass(ms: number): void {
    this.#nowMs += ms;
    const due = this.#timers.filter(({ dueMs }) => dueMs <= this.#nowMs);
    this.#timers = this.#timers.filter(({ dueMs }) => dueMs > this.#nowMs);
    for (const { action } of due) action();
    this.run();
  }
}
