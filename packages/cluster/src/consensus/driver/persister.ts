import type { Message, RaftNode, Ready, ReadyNumber } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { Clock } from '../../shared/clock.ts';
import type { AnswerTimer } from '../../shared/detection/answer-timer.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { WorkCounts } from '../../shared/work/work-counts.ts';

interface Owner {
  readonly work: Pick<WorkCounts, 'onFlushed'>;
  readonly health: { readonly disk: AnswerTimer };
  readonly core: RaftNode;
  readonly log: Log;
  /** Sends a message that was waiting for the disk. */
  send(message: Message): void;
  onPersisted(): void;
}

interface Waiting {
  readonly number: ReadyNumber;
  readonly messages: readonly Message[];
  readonly entries: number;
}

/** A full disk may last for days. Older messages are dropped meanwhile, as a network may do. */
const joined = (older: Waiting, newer: Waiting): Waiting => ({
  number: newer.number,
  messages: newer.messages.length > 0 ? newer.messages : older.messages,
  entries: older.entries + newer.entries,
});

export interface PersisterEvents {
  /** The node cannot continue. */
  readonly onFailed: (error: Error) => void;
  readonly onEvent: OnEvent | undefined;
}

/**
 * Holds back messages until the work before them is durable. One flush runs at a time; everything
 * that arrives meanwhile shares the next one (group commit).
 */
export class Persister {
  readonly #owner: Owner;
  readonly #clock: Clock;
  readonly #on: PersisterEvents;
  #waiting: Waiting[] = [];
  #isFlushing = false;
  /** The number of `#waiting` batches that the last flush covers. */
  #flushing = 0;
  #ticksIdle = 0;
  /** Time since which something has been waiting for the next flush, if anything is. */
  #queuedSinceMs: number | undefined;
  readonly #statistics = { flushes: 0, msTotal: 0, msMax: 0 };

  constructor(owner: Owner, clock: Clock, on: PersisterEvents) {
    this.#owner = owner;
    this.#clock = clock;
    this.#on = on;
  }

  /** The number of flushes, and their total and longest time in ms. */
  get statistics(): { readonly flushes: number; readonly msTotal: number; readonly msMax: number } {
    return this.#statistics;
  }

  add(ready: Ready): void {
    const { number, mustFlush, messagesAfterPersist: messages, entries } = ready;
    if (mustFlush) this.#queuedSinceMs ??= this.#clock.nowMs();
    const waiting = { number, messages, entries: entries.length };
    const last = this.#owner.log.upkeep.fullDisk && this.#takeLastUnflushed();
    this.#waiting.push(last ? joined(last, waiting) : waiting);
  }

  #takeLastUnflushed(): Waiting | undefined {
    return this.#waiting.length > this.#flushing ? this.#waiting.pop() : undefined;
  }

  /** Confirms the last write on disk after a period without writes. */
  tick(): void {
    this.#ticksIdle = this.#isFlushing ? 0 : this.#ticksIdle + 1;
    if (this.#ticksIdle === LIMITS.confirmTicks) this.#owner.log.confirm();
    // A pending flush shows in the vitals, so that peers do not consider this node fit.
    if (!this.#isFlushing && this.#owner.log.upkeep.fullDisk !== undefined) {
      this.#queuedSinceMs ??= this.#clock.nowMs();
    }
  }

  /** Starts the next flush unless one is running. Batches with nothing to flush pass at once. */
  flush(): void {
    if (this.#isFlushing) return;
    if (this.#queuedSinceMs === undefined) return this.#passAtOnce();
    const count = this.#waiting.length;
    this.#flushing = count;
    this.#isFlushing = true;
    this.#owner.health.disk.onAsked();
    this.#ticksIdle = 0;
    const startedMs = this.#clock.nowMs();
    const queuedMs = startedMs - this.#queuedSinceMs;
    this.#queuedSinceMs = undefined;
    this.#owner.log.flush((error) => {
      this.#isFlushing = false;
      if (error !== undefined) return this.#on.onFailed(error);
      this.#count(count, queuedMs, this.#clock.nowMs() - startedMs);
      this.#release(count);
      this.#owner.onPersisted();
    });
  }

  #passAtOnce(): void {
    this.#release(this.#waiting.length);
    if (this.#owner.core.hasReady()) this.#owner.onPersisted();
  }

  #count(batches: number, queuedMs: number, ms: number): void {
    let entries = 0;
    for (let at = 0; at < batches; at += 1) entries += this.#waiting[at]?.entries ?? 0;
    // An empty flush says nothing about the disk's latency. A node under repair has many of them.
    this.#owner.health.disk.onAnswered(entries > 0 || ms >= 1);
    this.#owner.work.onFlushed(entries, queuedMs, ms);
    this.#statistics.flushes += 1;
    this.#statistics.msTotal += ms;
    if (ms > this.#statistics.msMax) this.#statistics.msMax = ms;
    if (ms >= LIMITS.slowFlushMs) this.#logSlowFlush(Math.round(ms));
  }

  #logSlowFlush(ms: number): void {
    const { logBytes: bytes } = this.#owner.log;
    this.#on.onEvent?.(`a flush of the log took ${ms} ms`, { event: 'slowFlush', ms, bytes });
  }

  #release(count: number): void {
    if (count === 0) return;
    const released = this.#waiting;
    this.#waiting = count === released.length ? [] : released.splice(count);
    for (const { messages } of released) {
      for (const message of messages) this.#owner.send(message);
    }
    this.#owner.core.onPersisted(released[count - 1]!.number);
  }
}
