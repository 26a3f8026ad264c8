/* Evidence that a process has failed by itself, and was not killed from outside. */
import { getHeapStatistics } from 'node:v8';
import { realTime } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { memoryLimits } from '../../common/memory-limits.ts';
import { onExit } from './exit-hooks.ts';
import { monitorUncaughtErrors } from './uncaught-errors.ts';
import type { HeardSign } from '../../objects/crashes/signs.ts';

/** An embedded replica's direct path to the others. */
export interface SignExchange {
  sendExit(): void;
  heardFrom(replicaId: string): HeardSign | undefined;
}

/** A close within this time of an uncaught error is taken to be the program's answer to it. */
const ERROR_RECENT_MS = 10_000;
const MEMORY_SHARE = 0.85;
/** The heap's limit includes this much that long-lived objects cannot use. */
const YOUNG_HEAP_BYTES = 48 * 2 ** 20;

/** The signs of this process, and those that it has heard. */
export class CrashSigns {
  readonly #exchange: SignExchange | undefined;
  readonly #memoryBytes = memoryLimits().memoryBytes;
  #errorMs = -Infinity;
  #stopWatching: (() => void) | undefined;
  #isClosingAfterError = false;

  constructor(_client: Client, exchange?: SignExchange) {
    this.#exchange = exchange;
  }

  /** Such a close counts as a crash: the work that caused it would close the next replica too. */
  get isClosingAfterError(): boolean {
    return this.#isClosingAfterError;
  }

  /** Begins with the first job, so that a program without any gets no process listeners. */
  watchErrors(): void {
    this.#stopWatching ??= monitorUncaughtErrors(() => (this.#errorMs = realTime.nowMs()));
  }

  /** Stops watching for good. */
  close(): void {
    this.#stopWatching?.();
    this.#stopWatching = () => {};
  }

  onClosing(): void {
    this.#isClosingAfterError = realTime.nowMs() - this.#errorMs < ERROR_RECENT_MS;
    if (this.#isClosingAfterError) this.#exchange?.sendExit();
  }

  get isLowOnMemory(): boolean {
    const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
    if (usedBytes > MEMORY_SHARE * Math.max(limitBytes - YOUNG_HEAP_BYTES, limitBytes / 2))
      return true;
    try {
      return process.memoryUsage.rss() > MEMORY_SHARE * this.#memoryBytes;
    } catch {
      // Linux needs a free file descriptor for it.
      return false;
    }
  }

  heardFrom(replicaId: string): HeardSign | undefined {
    return this.#exchange?.heardFrom(replicaId);
  }

  /**
   * Reports an exit of this process, until the returned function is called.
   *
   * @param write makes the requests that record it, for a process without an exchange
   */
  reportExit(write?: (code: number) => void): () => void {
    this.watchErrors();
    // The hand-over that follows sends what is written here.
    return onExit('report', (code) => (this.#exchange ? this.#exchange.sendExit() : write?.(code)));
  }
}
