import { onceAborted } from '@bellwether/basics';
import { settlesWithin } from './within.ts';

/**
 * The steps of a start that may continue in the background: the join, and the opening of each
 * database. Jobs wait for all of them, as they would if the program had awaited them.
 */
export class Startup {
  readonly #waitMs: number;
  /** A step that has failed in the background stays here. */
  readonly #unfinished = new Set<Promise<unknown>>();
  readonly #onFailed: (error: Error, source: string) => void;
  #lateSteps = 0;

  /** @param waitMs the option `startWaitMs` */
  constructor(waitMs = Infinity, onFailed: (error: Error, source: string) => void = () => {}) {
    this.#waitMs = waitMs;
    this.#onFailed = onFailed;
  }

  get isDone(): boolean {
    return this.#unfinished.size === 0;
  }

  /** Settles with the oldest unfinished step, which is the join while that lasts. */
  get joined(): Promise<unknown> | undefined {
    return this.#unfinished.values().next().value;
  }

  /** Settles like `step`, or resolves when the time to wait is over or `cutShort` resolves. */
  async run(source: string, step: Promise<unknown>, cutShort?: Promise<void>): Promise<void> {
    if (this.#waitMs === Infinity) return void (await step);
    // One missing cluster delays the program once, however many databases it opens.
    const isInTime = settlesWithin(step, this.#lateSteps > 0 ? 0 : this.#waitMs, cutShort);
    const finishing: Promise<void> = isInTime.then(async (hasSettled) => {
      if (!hasSettled) await this.#continue(step);
      return void this.#unfinished.delete(finishing);
    });
    this.#unfinished.add(finishing);
    finishing.catch((error: Error) => this.#onFailed(error, source));
    if (await isInTime) await step;
  }

  /** Rejects with the error of a step that has failed. */
  async done(): Promise<void> {
    while (!this.isDone) await Promise.all(this.#unfinished);
  }

  /** Resolves when jobs may start, or when the signal aborts. */
  beforeJobs(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const stopListening = onceAborted(signal, () => resolve());
      const onDone = (): void => {
        stopListening();
        resolve();
      };
      this.done().then(onDone, () => undefined);
    });
  }

  async #continue(step: Promise<unknown>): Promise<void> {
    this.#lateSteps += 1;
    await step;
    this.#lateSteps -= 1;
  }
}
