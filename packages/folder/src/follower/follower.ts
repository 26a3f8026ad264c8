import { setTimeout as delay } from 'node:timers/promises';
import { StateDamaged } from '@bellwether/cluster';
import { FolderError } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import type { EventType } from '../local/watch.ts';
import { type Store, StoreClosed } from '../state/store.ts';
import { Interrupted } from './outbox.ts';
import { Session, type SessionParts } from './session.ts';

export interface Begun {
  readonly store: Store;
  readonly session: number;
}

export interface FollowerParts extends SessionParts {
  /** Discards the draft. @throws FolderError if another replica has taken over */
  readonly begin: () => Promise<Begun>;
  readonly onChange: (path: string, type: EventType) => void;
}

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

const MIB = 2 ** 20;

/** Replicates the changes of the active replica's folders, in passes that each end in a commit. */
export class Follower {
  /** Why changes cannot be replicated at present. */
  problem: string | undefined;
  /** The cluster has every change that caused an event before this time, by the clock of the files. */
  replicatedMs = Date.now();
  readonly #parts: FollowerParts;
  #session: Session;
  /** The first ones wait for the present pass, and the others for the next. */
  readonly #waiters: Waiter[] = [];
  #served = 0;
  #running: Promise<void> | undefined;
  #isDue = false;
  #isHeld = true;
  #version = 0;
  #mustPublish = false;
  #beforePublish: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;
  #backgroundMs: number = FOLDER_LIMITS.backgroundMs;
  #passSinceMs = 0;
  #faultSinceMs: number | undefined;

  /** It notes changes from now on, but sends none until `start`. */
  constructor(parts: FollowerParts, { store, session }: Begun) {
    this.#parts = parts;
    this.#session = new Session(parts, store, session);
    parts.local.listen(this);
  }

  /** For how long a pass has been waiting for the cluster, or failing. */
  get stalledMs(): number {
    const sinceMs = this.#faultSinceMs ?? Math.max(this.#passSinceMs, this.#session.progressMs);
    return this.#running === undefined ? 0 : performance.now() - sinceMs;
  }

  get sentBytes(): number {
    return this.#session.outbox.sentBytes;
  }

  get isStarted(): boolean {
    return !this.#isHeld;
  }

  /** The first pass sends these folders as they are, and calls back just before that is final. */
  adopt(roots: readonly string[], beforePublish: () => void): void {
    this.#session.distrust(roots);
    this.#beforePublish = beforePublish;
  }

  /** Sends nothing until the next `start`. */
  hold(): void {
    this.#isHeld = true;
  }

  /** @param version of the program's data, which the first pass records */
  start(version: number): void {
    if (!this.#isHeld) return;
    this.#version = version;
    this.#isHeld = false;
    this.#mustPublish = true;
    this.#run();
  }

  /**
   * Resolves when a majority has all changes from before the call.
   *
   * @throws FolderError if a file cannot be replicated; the reason of the signal
   */
  untilReplicated(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#parts.signal.throwIfAborted();
      this.#waiters.push({ resolve, reject });
      this.#run();
    });
  }

  /** Ends the present calls of `untilReplicated`. */
  refuse(error: Error): void {
    this.#served = 0;
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }

  onEvent(path: string, type: EventType): void {
    this.#parts.onChange(path, type);
    const urgency = this.#session.onEvent(path, type);
    // A WAL that is read soon is not overwritten first, and a commit overlaps the program's flush.
    if (urgency === 'now') this.#run();
    else if (urgency === 'later') this.#runLater();
  }

  onAccess(path: string, type: 'opened' | 'closed'): void {
    this.#session.onAccess(path, type);
    if (type === 'closed') this.#runLater();
  }

  onOverflow(): void {
    this.#session.onOverflow();
    this.#run();
  }

  /** The file may differ from its copy there, without an event. */
  doubt(path: string, offset: number): void {
    this.#session.doubt(path, offset);
    this.#runLater();
  }

  /**
   * Looks for files that have changed without an event. It never rejects.
   *
   * @param ageMsMin a younger change may still be under way, and then have its event
   */
  async scan(ageMsMin: number): Promise<void> {
    await this.#session.scan(ageMsMin).catch(() => undefined);
    this.#runLater();
  }

  /** Call it after the signal has aborted. */
  async close(): Promise<void> {
    this.#parts.local.listen(undefined);
    await this.#running;
    clearTimeout(this.#timer);
    this.#session.close();
    this.refuse(this.#parts.signal.reason as Error);
  }

  #runLater(): void {
    if (this.#parts.signal.aborted) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#run();
    }, this.#backgroundMs);
  }

  #run(): void {
    this.#isDue = true;
    if (this.#isHeld || this.#running !== undefined) return;
    this.#passSinceMs = performance.now();
    this.#running = this.#passWhileDue();
  }

  async #passWhileDue(): Promise<void> {
    const { signal } = this.#parts;
    // The caller stores the promise first.
    await Promise.resolve();
    while (this.#isDue && !this.#isHeld && !signal.aborted) {
      this.#served = this.#waiters.length;
      this.#isDue = false;
      this.#passSinceMs = performance.now();
      try {
        const startedMs = Date.now();
        await this.#pass();
        this.replicatedMs = startedMs;
        this.problem = this.#faultSinceMs = undefined;
        for (const { resolve } of this.#waiters.splice(0, this.#served)) resolve();
      } catch (error) {
        this.#isDue = true;
        await this.#recover(error as Error);
      }
    }
    this.#running = undefined;
  }

  async #pass(): Promise<void> {
    const session = this.#session;
    const { outbox } = session;
    const { comparedBytes, sentBytes } = outbox;
    await session.read(() => (this.#served = this.#waiters.length));
    this.#parts.local.volumes.check();
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const { backgroundMs, backgroundMsPerMib, backgroundMsMax } = FOLDER_LIMITS;
    const wasted = outbox.comparedBytes - comparedBytes - (outbox.sentBytes - sentBytes);
    const restMs = (Math.max(0, wasted) / MIB) * backgroundMsPerMib;
    this.#backgroundMs = Math.min(backgroundMs + restMs, backgroundMsMax);
    if (session.hasChanges) this.#runLater();
    if (!outbox.hasDraft && !this.#mustPublish) return;
    this.#beforePublish?.();
    await outbox.send(this.#version);
    this.#beforePublish = undefined;
    this.#mustPublish = false;
  }

  async #recover(failure: Error): Promise<void> {
    const { signal } = this.#parts;
    try {
      if (![Interrupted, StoreClosed, StateDamaged].some((it) => failure instanceof it))
        throw failure;
      const { store, session } = await this.#parts.begin();
      this.#session.close();
      this.#session = new Session(this.#parts, store, session);
      this.#session.distrust([...this.#parts.local.roots.keys()]);
    } catch (cause) {
      if (signal.aborted) return;
      this.#onFault(cause as Error);
      await delay(FOLDER_LIMITS.retryMs, undefined, { signal }).catch(() => undefined);
    }
  }

  /** A file may be unreadable for a moment, so the first failures only delay the output. */
  #onFault(cause: Error): void {
    this.#faultSinceMs ??= performance.now();
    if (performance.now() - this.#faultSinceMs < FOLDER_LIMITS.faultMs) return;
    const isDenied = (cause as NodeJS.ErrnoException).code === 'EACCES';
    this.problem =
      cause.message + (isDenied ? ': make it readable, or leave it out with --exclude' : '');
    this.refuse(new FolderError(this.problem, { cause }));
  }
}
