/* oxlint-disable typescript/unbound-method -- the functions of `process` do not use `this` */
import { constants } from 'node:os';
import { realTime } from '@bellwether/basics';
import { isRefusal } from '../../objects/refusals.ts';
import { runExitHooks } from './exit-hooks.ts';
import { processWide } from './process-wide.ts';

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

/** An application that is still open this long after a signal has probably been forgotten. */
const FORGOTTEN_MS = 8_000;

/** An application that should hand over before its process ends. */
export interface Stoppable {
  close(): Promise<void>;
  warn(message: string): void;
}

/** The application reports its progress here, whoever closes it. */
export interface StopListener {
  readonly onClosing: () => void;
  readonly onClosed: () => void;
}

/**
 * Closes `app` before SIGTERM or SIGINT ends the process. A program or framework that listens for
 * the signal may still need the application, so it then stays open, and its exit hooks hand
 * over if that listener ends the process. A second signal ends the process at once.
 */
export function closeOnStopSignals(app: Stoppable): StopListener {
  return processWide<Pick<Shutdown, 'add'>>('shutdown', new Shutdown()).add(app);
}

/** True after SIGTERM or SIGINT. With `closeOnSignals: false`, no signal is observed. */
export function hasStopSignal(): boolean {
  return stopSignal().isReceived;
}

const stopSignal = () => processWide('stopSignal', { isReceived: false });

/** Serves all applications of the process, so that they do not wait for each other's listeners. */
class Shutdown {
  readonly #apps = new Set<Stoppable>();
  readonly #closing = new Set<Stoppable>();
  /** Set from the first signal on. */
  #stopIntercepting: (() => void) | undefined;
  /** Ends the process. Set while that waits for the applications. */
  #end: (() => void) | undefined;
  /** The first uncaught error during a hand-over, which is thrown again after it. */
  #crash: { readonly error: unknown } | undefined;

  add(app: Stoppable): StopListener {
    this.#apps.add(app);
    this.#listen();
    return {
      onClosing: () => {
        this.#closing.add(app);
        this.#holdCrashes();
      },
      onClosed: () => {
        this.#apps.delete(app);
        this.#closing.delete(app);
        if (this.#end !== undefined) return;
        if (this.#apps.size === 0) this.#detach();
        if (this.#closing.size === 0) this.#releaseCrash();
      },
    };
  }

  #listen(): void {
    for (const signal of SIGNALS) {
      // First, so that listeners that run only once are still there to be counted.
      process.off(signal, this.#onSignal).prependListener(signal, this.#onSignal);
    }
  }

  #detach(): void {
    for (const signal of SIGNALS) process.off(signal, this.#onSignal);
    this.#stopIntercepting?.();
    this.#stopIntercepting = undefined;
    stopSignal().isReceived = false;
  }

  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (this.#end !== undefined) return this.#finish();
    stopSignal().isReceived = true;
    // Some libraries end the process only if theirs is the last listener.
    process.off(signal, this.#onSignal);
    this.#stopIntercepting ??= this.#intercept(signal);
    if (isFatal(signal)) this.#closeThen(() => endBy(signal));
  };

  /** NestJS ends the process by sending the signal again, for which Node.js has no event. */
  #intercept(received: NodeJS.Signals): () => void {
    const { kill } = process;
    let isActive = true;
    const ownKill: typeof kill = (pid, given = 'SIGTERM') => {
      const signal = SIGNALS.find((name) => name === given || constants.signals[name] === given);
      if (!isActive || pid !== process.pid || signal === undefined) return kill(pid, given);
      if (process.listeners(signal).some((it) => it !== this.#onSignal)) return kill(pid, given);
      runExitHooks(exitCodeOf(signal));
      this.#detach();
      return endBy(signal);
    };
    process.kill = ownKill;
    const timer = realTime.setTimeout(() => this.#remind(received), FORGOTTEN_MS).unref();
    return () => {
      isActive = false;
      realTime.clearTimeout(timer);
      if (process.kill === ownKill) process.kill = kill;
    };
  }

  #remind(signal: NodeJS.Signals): void {
    const message =
      `the application is still open ${FORGOTTEN_MS} ms after ${signal}, because the program ` +
      'listens for that signal: call app.close() or process.exit() when its requests have finished';
    for (const app of this.#apps) if (!this.#closing.has(app)) app.warn(message);
  }

  #closeThen(end: () => void): void {
    this.#end = end;
    // For a second signal. It also keeps signal-exit from cleaning up while jobs still run.
    this.#listen();
    this.#holdCrashes();
    void Promise.allSettled([...this.#apps].map((app) => app.close())).then(() => this.#finish());
  }

  #finish(): void {
    const end = this.#crash === undefined ? this.#end : undefined;
    this.#end = undefined;
    this.#detach();
    this.#releaseCrash();
    end?.();
  }

  /** A loop without a `catch` fails as soon as the application refuses its next call. */
  #holdCrashes(): void {
    process.off('uncaughtException', this.#onCrash);
    process.prependListener('uncaughtException', this.#onCrash);
  }

  readonly #onCrash = (error: unknown): void => {
    const isExpected = this.#stopIntercepting !== undefined && isRefusal(error);
    if (!isExpected && process.listenerCount('uncaughtException') === 1) this.#crash ??= { error };
  };

  #releaseCrash(): void {
    const crash = this.#crash;
    this.#crash = undefined;
    process.off('uncaughtException', this.#onCrash);
    if (crash === undefined) return;
    realTime.nextTick(() => {
      throw crash.error;
    });
  }
}

/** True if only signal-exit 3 or 4 listens, which cleans up and lets the signal end the process. */
function isFatal(signal: NodeJS.Signals): boolean {
  const emitters: ({ readonly count?: number } | undefined)[] = [
    Reflect.get(process, '__signal_exit_emitter__'),
    Reflect.get(globalThis, Symbol.for('signal-exit emitter')),
  ];
  const count = emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
  return process.listenerCount(signal) <= count;
}

const exitCodeOf = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

function endBy(signal: NodeJS.Signals): never {
  // Twice, because signal-exit 3 acts only once version 4 has stopped listening.
  for (let i = 0; i < 2 && isFatal(signal); i++) process.emit(signal, signal);
  process.kill(process.pid, signal);
  // Process 1 of a container is not ended by a signal that it does not handle.
  process.exit(exitCodeOf(signal));
}
