import { realTime } from '@bellwether/basics';
import { TIME_LIMITS } from '../limits.ts';
import type { Classified } from './classify.ts';
import type { Connection } from './connection.ts';
import type { Ticked } from './costs.ts';
import { Postponed } from './failures.ts';
import { TICK } from './ticks.ts';

/** How long a statement may occupy the event loop. */
export interface Allowance {
  /** The caller must be able to stop it after this long. */
  readonly limitMs: number;
  /** True if the caller has a signal, or has chosen a limit. */
  readonly isStrict?: boolean;
  /** True if it has no other place to run, and so gets all of its limit. */
  readonly isWhole?: boolean;
}

interface Run {
  readonly statement: Classified;
  /** True if much time can pass between two ticks. */
  readonly isBlind: boolean;
  readonly ticksMax: number;
  readonly beganMs: number;
  readonly untilMs: number;
  ticks: number;
}

/** Only for so many ticks is the clock read, which also spares short statements on a busy host. */
const TICKS_PER_CHECK = 32;
/** A statement that was stopped gets few ticks, for this many times the time that it has wasted. */
const WARY_FACTOR = 100;
const WARY_TICKS = 1000;

/** Whether a statement with this bound needs an allowance to run on the event loop. */
export const mayBeLong = (visits: number, canWatch: () => boolean): boolean =>
  visits > TIME_LIMITS.inlineRowsMax || (visits > TIME_LIMITS.unwatchedRowsMax && canWatch());

/** A statement has begun on the event loop, and turned out to be long. */
export class Stopped extends Postponed {
  constructor() {
    super('costly');
  }
}

/** Stops the statements of a connection that take too long for the event loop. */
export class Watch {
  readonly #wary = new WeakMap<Classified, { untilMs: number; ticksMax: number }>();
  #run: Run | undefined;

  constructor(connection: Connection) {
    connection.define(TICK, { deterministic: false, varargs: false }, () => this.tick());
  }

  /**
   * Returns the text to run, whose ticks throw Postponed when it is time. `end` must follow.
   *
   * @throws Postponed if the statement could not be stopped here
   */
  begin(statement: Classified, ticked: Ticked | undefined, allowance: Allowance): string {
    const { limitMs, isStrict = false, isWhole = false } = allowance;
    const { inlineMs, inlineWriteTicksMax, blindRowsMax } = TIME_LIMITS;
    if (ticked === undefined) throw new Postponed('costly');
    const isBlind = ticked.blindRows > blindRowsMax;
    // A write is judged by its time afterwards, which for a query would be too late.
    if (isBlind && isStrict && statement.isQuery) throw new Postponed('costly');
    const beganMs = realTime.nowMs();
    const wary = this.#wary.get(statement);
    // An UPDATE or DELETE may do most of its work after its last tick.
    let ticksMax = statement.isQuery || isWhole ? Infinity : inlineWriteTicksMax;
    if (!isWhole && wary !== undefined && beganMs < wary.untilMs) ticksMax = wary.ticksMax;
    if (ticksMax === 0) throw new Postponed('costly');
    const untilMs = beganMs + (isWhole ? limitMs : Math.min(limitMs, inlineMs));
    this.#run = { statement, isBlind, ticksMax, beganMs, untilMs, ticks: 0 };
    return ticked.sql;
  }

  end(): void {
    const run = this.#run;
    this.#run = undefined;
    if (run?.isBlind !== true) return;
    if (realTime.nowMs() - run.beganMs > TIME_LIMITS.inlineMsMax) this.#beWary(run, 0);
  }

  tick(): 1 {
    const run = this.#run;
    if (run === undefined || (++run.ticks % TICKS_PER_CHECK !== 0 && !run.isBlind)) return 1;
    if (run.ticks <= run.ticksMax && realTime.nowMs() <= run.untilMs) return 1;
    if (run.ticksMax !== WARY_TICKS) this.#beWary(run, WARY_TICKS);
    throw new Stopped();
  }

  #beWary({ statement, beganMs }: Run, ticksMax: number): void {
    const nowMs = realTime.nowMs();
    this.#wary.set(statement, { untilMs: nowMs + WARY_FACTOR * (nowMs - beganMs), ticksMax });
  }
}
