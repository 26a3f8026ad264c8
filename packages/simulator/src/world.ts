import { assert } from './assert.ts';
import { IDEAL_CONDITIONS, type Conditions } from './conditions.ts';
import { EventLog } from './event-log.ts';
import { EventQueue } from './event-queue.ts';
import type { RandomSource } from './random.ts';

const US_PER_MS = 1000;
/** A run has tens of thousands of events; reaching this many indicates a livelock. */
const EVENTS_MAX = 20_000_000;

/** Virtual time and the queue of scheduled events. */
export class World {
  readonly random: RandomSource;
  readonly log: EventLog;
  readonly conditions: Conditions;
  readonly #queue = new EventQueue();
  #nowUs = 0;
  #order = 0;
  #events = 0;

  constructor(random: RandomSource, log = new EventLog(), conditions = IDEAL_CONDITIONS) {
    this.conditions = conditions;
    this.random = random;
    this.log = log;
  }

  /** Virtual time since the start, in fractional ms. */
  get nowMs(): number {
    return this.#nowUs / US_PER_MS;
  }

  /** Number of events executed. */
  get events(): number {
    return this.#events;
  }

  /** Schedules `run` after `delayMs`, with microsecond resolution. */
  after(delayMs: number, run: () => void): void {
    assert(delayMs >= 0, 'nothing happens in the past');
    this.#order += 1;
    const atUs = this.#nowUs + Math.round(delayMs * US_PER_MS);
    this.#queue.push({ atUs, order: this.#order, run });
  }

  /** Schedules `run` for now, after the events already scheduled for now. */
  soon(run: () => void): void {
    this.after(0, run);
  }

  /** Executes the next event. Returns false if there is none. */
  step(): boolean {
    const event = this.#queue.pop();
    if (event === undefined) return false;
    assert(event.atUs >= this.#nowUs, 'time does not run backwards');
    this.#nowUs = event.atUs;
    this.#events += 1;
    assert(this.#events < EVENTS_MAX, 'a run terminates');
    event.run();
    return true;
  }

  /** Executes events up to `untilMs`, or until `isDone` returns true after an event. */
  run(untilMs: number, isDone: () => boolean = () => false): void {
    const untilUs = Math.round(untilMs * US_PER_MS);
    for (let next = this.#queue.peek(); next !== undefined; next = this.#queue.peek()) {
      if (next.atUs > untilUs) break;
      this.step();
      if (isDone()) return;
    }
    this.#nowUs = Math.max(this.#nowUs, untilUs);
  }

  /** Writes a timestamped line to the event log. */
  note(text: string): void {
    this.log.write(`${this.nowMs.toFixed(3)} ${text}`);
  }
}
