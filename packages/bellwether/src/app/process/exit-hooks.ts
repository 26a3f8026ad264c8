/*
 * The last work of a process that ends without `app.close()`. The event loop never turns again, so
 * a hook can only write to a socket, or exchange messages with the consensus thread.
 */
import { realTime } from '@bellwether/basics';
import { processWide } from './process-wide.ts';

/** All reports are sent before any hand-over, so that a successor knows why its work has moved. */
const PHASES = ['report', 'handOver'] as const;
type Phase = (typeof PHASES)[number];

const POLL_MS = 2;

/**
 * Receives the exit code, and must not call the program's code. To wait, it is a generator, which
 * is resumed every few milliseconds, and must end by itself.
 */
export type ExitHook = (code: number) => Generator<void> | void;

interface Entry {
  readonly phase: Phase;
  readonly hook: ExitHook;
  readonly mayListen: boolean;
}

/**
 * Runs `hook` when the process exits, unless the returned function has been called. With
 * `closeOnSignals: false`, it adds no listener, and so runs only beside another hook.
 */
export function onExit(
  phase: Phase,
  hook: ExitHook,
  { closeOnSignals = true }: { readonly closeOnSignals?: boolean | undefined } = {},
): () => void {
  return shared().add({ phase, hook, mayListen: closeOnSignals });
}

/** For an end of the process without the event `exit`. Each hook runs at most once. */
export function runExitHooks(code: number): void {
  shared().run(code);
}

/** Lets a hook wait for this long. */
export function* waitMs(durationMs: number): Generator<void> {
  const endMs = realTime.nowMs() + durationMs;
  while (realTime.nowMs() < endMs) yield;
}

const shared = () => processWide<Pick<ExitHooks, 'add' | 'run'>>('exitHooks', new ExitHooks());

/** Serves all applications of the process, so that they share one wait. */
class ExitHooks {
  readonly #hooks = new Set<Entry>();
  readonly #process: NodeJS.EventEmitter = process;

  add(entry: Entry): () => void {
    this.#hooks.add(entry);
    this.#listen();
    return () => void (this.#hooks.delete(entry) && this.#listen());
  }

  readonly run = (code: number): void => {
    const all = PHASES.flatMap((phase) => [...this.#hooks].filter((it) => it.phase === phase));
    this.#hooks.clear();
    let waiting = all.map(({ hook }) => stepsOf(hook, code));
    const never = new Int32Array(new SharedArrayBuffer(4));
    while ((waiting = waiting.filter((steps) => steps.next().done !== true)).length > 0) {
      Atomics.wait(never, 0, 0, POLL_MS);
    }
  };

  /** Listens last, so that the program's own clean-up still has its locks. */
  readonly #listen = (): void => {
    this.#process.off('newListener', this.#onNewListener).off('exit', this.run);
    if ([...this.#hooks].some(({ mayListen }) => mayListen))
      this.#process.on('exit', this.run).on('newListener', this.#onNewListener);
  };

  readonly #onNewListener = (event: unknown): void => {
    if (event === 'exit') realTime.nextTick(this.#listen);
  };
}

function* stepsOf(hook: ExitHook, code: number): Generator<void> {
  try {
    yield* hook(code) ?? [];
  } catch {
    // It would come out of `process.exit()`, and the program would continue. The others see a crash.
  }
}
