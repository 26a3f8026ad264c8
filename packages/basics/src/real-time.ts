/*
 * The library and the client share a thread with their user's tests. Fake timers replace the
 * globals and the exports of `node:timers`, possibly before this module is loaded. A session or a
 * lease is counted in real time by other machines, so the code here must not follow a fake clock.
 */
/* oxlint-disable typescript/unbound-method -- the functions of `process` do not use `this` */

/** Clocks and timers. Functions named as in Node.js behave as they do there. */
export interface RealTime {
  /** Monotonic, in ms with fractions: the real `performance.now()`. */
  readonly nowMs: () => number;
  /** In ms since 1970: the real `Date.now()`. */
  readonly wallMs: () => number;
  readonly setTimeout: (action: () => void, delayMs: number) => NodeJS.Timeout;
  readonly setInterval: (action: () => void, intervalMs: number) => NodeJS.Timeout;
  /** Clears a timeout or an interval. */
  readonly clearTimeout: (timer: NodeJS.Timeout | undefined) => void;
  readonly setImmediate: (action: () => void) => NodeJS.Immediate;
  readonly nextTick: (action: () => void) => void;
  /** Unlike the global one, it reports an exception as an unhandled rejection. */
  readonly queueMicrotask: (action: () => void) => void;
}

/** Loads modules only where they are needed, and leaves their ES module bindings alone. */
const builtin = process.getBuiltinModule;

/** Clocks and timers that a user's fake timers neither stop nor advance. */
export const realTime: RealTime = /* @__PURE__ */ findRealTime();

/** Resolves after `delayMs` of real time. */
export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => void realTime.setTimeout(resolve, delayMs));
}

function findRealTime(): RealTime {
  const timers = builtin('timers');
  const { performance } = builtin('perf_hooks');
  const queueMicrotask = (action: () => void): void => void Promise.resolve().then(action);
  const names = ['setTimeout', 'setInterval', 'setImmediate'] as const;
  const { setTimeout, setInterval, setImmediate } = names.some((name) => isFake(timers, name))
    ? rebuildTimers()
    : timers;
  const isRealDate = String(Date.now).includes('native code');
  return {
    // Fakes shadow the method and leave the prototype alone. In Bun, the prototype lacks it.
    nowMs: (
      (Object.getPrototypeOf(performance) as Partial<typeof performance>).now ?? performance.now
    ).bind(performance),
    wallMs: isRealDate ? Date.now : builtin('vm').runInNewContext('Date.now'),
    setTimeout,
    setInterval,
    clearTimeout: (timer) => timer?.close(),
    setImmediate,
    nextTick: isFake(process, 'nextTick') ? queueMicrotask : process.nextTick,
    queueMicrotask,
  };
}

/** The fakes of `node:test` and Jest's legacy ones have other names; Sinon's have a `clock`. */
function isFake<Name extends string>(owner: Record<Name, Function>, name: Name): boolean {
  return owner[name].name !== name || 'clock' in owner[name];
}

/**
 * For fakes that were installed first: no API returns the original functions then. The methods on
 * the prototype of `scheduler` still create real timers, and an async hook reveals their classes.
 */
function rebuildTimers(): Pick<RealTime, 'setTimeout' | 'setInterval' | 'setImmediate'> {
  const { scheduler } = builtin('timers/promises');
  const real = Object.getPrototypeOf(scheduler) as typeof scheduler;
  const classes = {} as TimerClasses & Record<string, unknown>;
  const hook = builtin('async_hooks')
    .createHook({ init: (_id, type, _trigger, made) => (classes[type] = made.constructor) })
    .enable();
  void real.wait.call(scheduler, 0);
  void real.yield.call(scheduler);
  hook.disable();
  const starter = (repeats: boolean) => (action: () => void, ms: number) =>
    new classes.Timeout(action, ms, undefined, repeats, true).refresh();
  return {
    setTimeout: starter(false),
    setInterval: starter(true),
    setImmediate: (action) => new classes.Immediate(action),
  };
}

/** Node.js does not document these constructors; the packages proof checks each major version. */
interface TimerClasses {
  readonly Timeout: new (
    action: () => void,
    delayMs: number,
    args: undefined,
    repeats: boolean,
    hasRef: boolean,
  ) => NodeJS.Timeout;
  readonly Immediate: new (action: () => void) => NodeJS.Immediate;
}
