import { kindOf } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { Cron } from 'croner';
import { messageOf } from '../json.ts';

const EXPRESSION_LENGTH_MAX = 1024;
/** Ticks that `count` visits, since a long outage can span millions. */
const COUNTED_MAX = 200;

/** The ticks of a cron expression in a time zone. Times are in ms since 1970. */
export class Schedule {
  readonly expression: string;
  readonly timeZone: string;
  /** Without a function, croner only computes times and starts no timer. */
  readonly #cron: Cron;

  /** Throws BAD_OPTIONS for an invalid expression or time zone. `source` names the job. */
  constructor(expression: string, timeZone: string, source: string) {
    const refuse = (problem: string, cause?: unknown): never => {
      throw new ClusterError('BAD_OPTIONS', `${source}: ${problem}`, { cause });
    };
    if (typeof expression !== 'string' || expression.length > EXPRESSION_LENGTH_MAX) {
      const expected = `a string of at most ${EXPRESSION_LENGTH_MAX} characters`;
      refuse(`the expression is ${kindOf(expression)}: it must be ${expected}`);
    }
    if (!isTimeZone(timeZone)) {
      refuse(`unknown timeZone "${timeZone}": use an IANA name, such as "Europe/Berlin"`);
    }
    const invalid = `invalid expression "${expression}"`;
    // croner would read it as the date of a single run.
    if (expression.includes(':')) refuse(`${invalid}: expected fields, such as "0 3 * * *"`);
    this.expression = expression;
    this.timeZone = timeZone;
    try {
      // With `no-wildcard`, "30 2,14 * * *" also runs once on the days when the clocks change.
      // With `sloppyRanges`, "0/5" means "0-59/5", as in most schedulers.
      const rules = {
        mode: '5-or-6-parts',
        fixedTimeRule: 'no-wildcard',
        sloppyRanges: true,
      } as const;
      this.#cron = new Cron(expression, { timezone: timeZone, ...rules });
    } catch (error) {
      throw refuse(`${invalid}: ${messageOf(error).replace(/^CronPattern: /, '')}`, error);
    }
    if (this.after(0) === Infinity) refuse(`${invalid}: no date matches it`);
  }

  /** The first tick after `timeMs`, or Infinity. */
  after(timeMs: number): number {
    return this.#cron.nextRun(new Date(timeMs))?.getTime() ?? Infinity;
  }

  /** The number of ticks from the tick `firstMs` up to `toMs`. A high number is extrapolated. */
  count(firstMs: number, toMs: number): number {
    let count = 0;
    for (let tickMs = firstMs; tickMs <= toMs; tickMs = this.after(tickMs)) {
      if (count === COUNTED_MAX)
        return Math.floor((count * (toMs - firstMs)) / (tickMs - firstMs)) + 1;
      count += 1;
    }
    return count;
  }

  /** The last tick after `fromMs` and not after `toMs`, if there is one. */
  latest(fromMs: number, toMs: number): number | undefined {
    if (this.after(fromMs) > toMs) return undefined;
    // Bisects, since a long outage can span millions of ticks. Ticks are whole seconds.
    let [low, high] = [fromMs, toMs];
    while (high - low > 1000) {
      const middle = Math.floor((low + high) / 2);
      if (this.after(middle) <= toMs) low = middle;
      else high = middle;
    }
    return this.after(low);
  }
}

function isTimeZone(timeZone: string): boolean {
  // Spares the default the memory of the time zone database.
  if (timeZone === 'UTC') return true;
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}
