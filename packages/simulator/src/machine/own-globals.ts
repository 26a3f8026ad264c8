import type { RandomSource } from '../random.ts';

/** A node's own clock and random source. */
export interface NodeGlobals {
  /** The machine's wall-clock time in ms since the Unix epoch. */
  readonly wallMs: () => number;
  readonly random: RandomSource;
}

const RealDate = Date;

/**
 * Runs state machine code with its node's `Date`, `performance.now` and `Math.random`. As in
 * production, they differ between nodes; but they are the same when a seed is replayed.
 */
export function withGlobalsOf<T>({ wallMs, random }: NodeGlobals, work: () => T): T {
  const { performance, Date: date } = globalThis;
  const realRandom = Math.random;
  globalThis.Date = dateOf(wallMs);
  globalThis.performance = Object.create(performance, {
    now: { value: wallMs },
  }) as typeof performance;
  Math.random = () => random.next();
  try {
    return work();
  } finally {
    globalThis.Date = date;
    globalThis.performance = performance;
    Math.random = realRandom;
  }
}

function dateOf(wallMs: () => number): DateConstructor {
  return new Proxy(RealDate, {
    construct: (target, args: readonly unknown[]) =>
      args.length === 0 ? new target(wallMs()) : (Reflect.construct(target, args) as Date),
    apply: () => new RealDate(wallMs()).toString(),
    get: (target, key) => (key === 'now' ? wallMs : (Reflect.get(target, key) as unknown)),
  });
}
