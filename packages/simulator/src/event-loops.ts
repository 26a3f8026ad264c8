import { realTime } from 'bellwether/internal';
import type { MachineClock } from './node/machine-clock.ts';
import type { SimulatedThread } from './thread.ts';
import type { World } from './world.ts';

/** Yields the times for which the world runs between its steps, in ms. */
export type Script = Generator<number, void, void>;

interface Program {
  readonly thread: SimulatedThread;
  readonly clock: MachineClock;
}

export interface EventLoops {
  readonly world: World;
  /** Set by each event on a program's thread. */
  running: Program | undefined;
}

/**
 * Runs a script whose programs await promises. After each event on a program's event loop, its
 * promises settle without time passing. Meanwhile `realTime` is that program's simulated time.
 */
export async function runWithEventLoops(loops: EventLoops, script: Script): Promise<void> {
  const { world } = loops;
  const [time, random] = [{ ...realTime }, Math.random];
  const source = world.random.fork('programs');
  const hasRun = (): boolean => loops.running !== undefined;
  Object.assign(realTime, simulatedTime(loops));
  Math.random = () => source.next();
  try {
    // A tick that is queued from a microtask runs after all microtasks.
    await Promise.resolve();
    for (const durationMs of script) {
      const untilMs = world.nowMs + durationMs;
      do {
        if (hasRun()) await new Promise<void>((resolve) => process.nextTick(resolve));
        loops.running = undefined;
        world.run(untilMs, hasRun);
      } while (hasRun());
    }
  } finally {
    await new Promise<void>((resolve) => process.nextTick(resolve));
    Object.assign(realTime, time);
    Math.random = random;
  }
}

/** Reads a program's state by its own clock, as it would if it ran at this moment. */
export function asSeenBy<T>(loops: EventLoops, program: Program, read: () => T): T {
  const { running } = loops;
  loops.running = program;
  try {
    return read();
  } finally {
    loops.running = running;
  }
}

function simulatedTime(loops: EventLoops): Partial<Record<keyof typeof realTime, unknown>> {
  const program = (): Program => loops.running!;
  const timer = (kind: TimerKind) => (action: () => void, delayMs: number) =>
    new SimulatedTimer(program(), action, delayMs, kind).refresh();
  const soon = (action: () => void): void => program().thread.post(0, action);
  return {
    nowMs: () => loops.running?.clock.nowMs() ?? loops.world.nowMs,
    wallMs: () => program().clock.wallMs(),
    setTimeout: timer('timeout'),
    setInterval: timer('interval'),
    setImmediate: soon,
    nextTick: soon,
  };
}

type TimerKind = 'timeout' | 'interval';

/** The part of a Node.js timer that the production code uses. */
class SimulatedTimer {
  readonly #program: Program;
  readonly #action: () => void;
  readonly #delayMs: number;
  readonly #kind: TimerKind;
  #run = 0;

  constructor(program: Program, action: () => void, delayMs: number, kind: TimerKind) {
    this.#program = program;
    this.#action = action;
    this.#delayMs = Math.max(1, delayMs);
    this.#kind = kind;
  }

  refresh(): this {
    const { thread, clock } = this.#program;
    const run = (this.#run += 1);
    thread.post(this.#delayMs / clock.rate, () => {
      if (run !== this.#run) return;
      if (this.#kind === 'interval') this.refresh();
      this.#action();
    });
    return this;
  }

  close(): void {
    this.#run += 1;
  }

  unref(): this {
    return this;
  }
}
