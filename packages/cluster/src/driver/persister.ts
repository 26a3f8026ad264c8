import type { Message, RaftNode, Ready, ReadyNumber } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import type { Clock } from '../clock.ts';
import type { AnswerTimer } from '../detection/answer-timer.ts';
import { LIMITS } from '../limits.ts';
import type { OnEvent } from '../log-note.ts';
import type { WorkCounts } from '../work/work-counts.ts';

interface Owner {
  readonly work: Pick<WorkCounts, 'onFlushed'>;
  readonly health: { readonly disk: AnswerTimer };
  readonly core: RaftNode;
  readonly log: Log;
  /** A message that waited for the disk. */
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
  /** The node can't go on. */
  readonly onFailed: (error: Error) => void;
  readonly onEvent: OnEvent | undefined;
}

/**
 * Holds back what may leave the node only once the work before it is durable. One flush is under
 * way at a time; everything that comes meanwhile waits for the next one, together (group commit).
 */
export class Persister {
  readonly #owner: Owner;
  readonly #clock: Clock;
  readonly #on: PersisterEvents;
  #waiting: Waiting[] = [];
  #isFlushing = false;
  /** How many of `#waiting` the last flush was begun for. */
  #flushing = 0;
  #ticksIdle = 0;
  /** Since when something waits for the next flush; undefined: nothing does. */
  #queuedSinceMs: number | undefined;
  readonly #statistics = { flushes: 0, msTotal: 0, msMax: 0 };

  constructor(owner: Owner, clock: Clock, on: PersisterEvents) {
    this.#owner = owner;
    this.#clock = clock;
    this.#on = on;
  }

  /** Flushes so far, their total and longest time in ms. */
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

  /** After a while without a write, what was written last is confirmed on the disk. */
  tick(): void {
    this.#ticksIdle = this.#isFlushing ? 0 : this.#ticksIdle + 1;
    if (this.#ticksIdle === LIMITS.confirmTicks) this.#owner.log.confirm();
    // A flush that waits shows in the vitals, so that peers do not take this node for fit.
    if (!this.#isFlushing && this.#owner.log.upkeep.fullDisk !== undefined) {
      this.#queuedSinceMs ??= this.#clock.nowMs();
    }
  }

  /** Starts the next flush unless one is under way; batches with nothing to flush pass at once. */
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
    if (ms >= LIMITS.slowFlushMs) this.#sayHowSlow(Math.round(ms));
  }

  /** Clients have noticed it. */
  #sayHowSlow(ms: number): void {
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
