import { realTime } from '@bellwether/basics';
import { VACUUMS_KEY } from '../sql/executor.ts';
import type { Writer } from '../sql/writer.ts';
import type { Log } from '../timing.ts';
import { UPKEEP_LIMITS } from './limits.ts';
import type { Store } from './store.ts';

interface State {
  readonly store: Store;
  readonly writer: Writer;
  exclusively(work: () => Promise<void>): Promise<void>;
}

/**
 * Returns a replica's free space: after a VACUUM, and by itself where that is quick. No result
 * depends on it, so each replica decides alone, and a failure is only reported.
 */
export class Compactor {
  readonly #state: State;
  readonly #log: Log;
  #schemaGeneration: number;
  #vacuums: unknown;
  #timer: NodeJS.Timeout | undefined;
  #rewrittenAtMs = -Infinity;
  #isClosed = false;

  constructor(state: State, log: Log) {
    this.#state = state;
    this.#log = log;
    this.#schemaGeneration = state.writer.schemaGeneration;
    this.#vacuums = state.writer.getMeta(VACUUMS_KEY);
    this.#plan();
  }

  /** @returns a promise if writes must pause until it resolves. It never rejects */
  afterCommit(): Promise<void> | undefined {
    const { writer } = this.#state;
    this.#plan();
    if (writer.schemaGeneration === this.#schemaGeneration) return undefined;
    this.#schemaGeneration = writer.schemaGeneration;
    const before = this.#vacuums;
    this.#vacuums = writer.getMeta(VACUUMS_KEY);
    return this.#vacuums === before ? undefined : this.#rewrite();
  }

  close(): void {
    this.#isClosed = true;
    realTime.clearTimeout(this.#timer);
  }

  #plan(): void {
    if (this.#timer !== undefined || this.#isClosed) return;
    const measure = (): void => {
      this.#timer = undefined;
      // The next read or write meets whatever keeps the file from being measured.
      this.#measure().catch(() => undefined);
    };
    this.#timer = realTime.setTimeout(measure, UPKEEP_LIMITS.measureAfterMs).unref();
  }

  async #measure(): Promise<void> {
    const { store, writer } = this.#state;
    const { freeBytesMin, usedBytesMax, rewriteGapMs } = UPKEEP_LIMITS;
    const { usedBytes, freeBytes, fileBytes } = store.space();
    const isWasteful = freeBytes >= Math.max(freeBytesMin, usedBytes) && usedBytes <= usedBytesMax;
    // A reader or a snapshot has kept the last rewrite in the WAL.
    const isUnfinished = fileBytes - usedBytes - freeBytes >= freeBytesMin;
    if (!isWasteful && !isUnfinished) return;
    const isEarly = isWasteful && realTime.nowMs() - this.#rewrittenAtMs < rewriteGapMs;
    // The pause would count against the time limit of a transaction.
    if (!isEarly && !writer.rehearsal.isOpen) {
      await this.#state.exclusively(() => (isWasteful ? this.#rewrite() : store.shrink()));
    }
    this.#plan();
  }

  async #rewrite(): Promise<void> {
    const { store, writer } = this.#state;
    this.#rewrittenAtMs = realTime.nowMs();
    try {
      const { usedBytes, freeBytes } = store.space();
      store.checkRoomFor(2 * usedBytes);
      await store.vacuum().finally(() => {
        // The tables have other root pages, also if only a step after the commit has failed.
        if (!this.#isClosed) writer.reload('changed');
      });
      if (this.#isClosed) return;
      this.#plan();
      const sizes = `from ${usedBytes + freeBytes} to ${store.space().usedBytes} bytes`;
      this.#log(`compacted the database ${sizes}`, 'info');
    } catch (error) {
      if (this.#isClosed) return;
      this.#log(`cannot compact the database: ${(error as Error).message}`, 'warn');
    }
  }
}
