import { whenAborted } from '../abort-listeners.ts';
import { ClientError, isClientError } from '../errors.ts';
import type { WatchEvent } from './events.ts';
import type { PersistentWatch } from './registry.ts';

type Next = IteratorResult<WatchEvent, undefined>;

interface Waiting {
  resolve(next: Next): void;
  reject(error: Error): void;
}

const DONE: Next = { done: true, value: undefined };

/** The parts of the client that a stream uses. */
export interface WatchStreamPorts {
  /** Adds the watch on the server. Events flow from the reply onwards. */
  start(stream: PersistentWatch): Promise<void>;
  /** Waits between attempts to add the watch. */
  pause(): Promise<void>;
  stop(stream: PersistentWatch): void;
  readonly eventsMax: number;
  /** The path reported in the `gap` event after an overflow. */
  readonly path: string;
  readonly signal: AbortSignal | undefined;
}

/**
 * The events of a persistent watch, to be read with `for await`. The stream survives reconnects and
 * new sessions, and yields a `gap` after each because changes may have been missed. It ends when
 * you leave the loop, call `close()`, abort the signal or close the client.
 */
export class WatchStream implements AsyncIterableIterator<WatchEvent> {
  /** Resolves when the watch is active; later changes are reported. */
  readonly ready: Promise<void>;
  readonly #ports: WatchStreamPorts;
  #stopListening: (() => void) | undefined;
  #events: WatchEvent[] = [];
  #waiting: Waiting[] = [];
  #listener: ((event: WatchEvent) => void) | undefined;
  #isOver = false;
  #error: Error | undefined;

  constructor(ports: WatchStreamPorts) {
    this.#ports = ports;
    this.ready = this.#start();
    // Awaiting `ready` is optional: the iterator throws the error too.
    this.ready.catch(() => undefined);
  }

  /** Returns the next event. Rejects if the server refused or removed the watch. */
  next(): Promise<Next> {
    const event = this.#events.shift();
    if (event !== undefined) return Promise.resolve({ done: false, value: event });
    if (this.#error !== undefined) {
      const error = this.#error;
      this.#error = undefined;
      return Promise.reject(error);
    }
    if (this.#isOver) return Promise.resolve(DONE);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /**
   * @internal Passes each event on as it arrives, before any later reply, instead of buffering it.
   * Settles when the stream ends.
   */
  async forward(listener: (event: WatchEvent) => void): Promise<void> {
    this.#listener = listener;
    for (const event of this.#events.splice(0)) listener(event);
    await this.next();
  }

  /** Ends the watch and discards buffered events. Called when a `for await` loop is left. */
  return(): Promise<Next> {
    this.#events = [];
    this.#end();
    return Promise.resolve(DONE);
  }

  /** Ends the watch. Buffered events can still be read. */
  close(): void {
    this.#end();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #start(): Promise<void> {
    const { signal } = this.#ports;
    if (signal?.aborted === true) return this.#end();
    this.#stopListening = whenAborted(signal, () => this.#end());
    try {
      await this.#setUp();
      // The stream was closed in the meantime.
      if (this.#isOver) this.#ports.stop(this.#watch);
    } catch (error) {
      this.#end(error as Error);
      throw error;
    }
  }

  /** Retries after connection loss, session expiry and timeouts. */
  async #setUp(): Promise<void> {
    for (;;) {
      try {
        return await this.#ports.start(this.#watch);
      } catch (error) {
        const passes = isClientError(error) && (error.retryable || error.code === 'sessionExpired');
        if (!passes || this.#isOver) throw error;
      }
      await this.#ports.pause();
    }
  }

  readonly #watch: PersistentWatch = (event) => {
    const { type, path } = event;
    if (type === 'closed' || type === 'lost') return this.#end();
    if (type !== 'removed') return this.#push(event as WatchEvent);
    const message = `${path}: the server removed the watch`;
    this.#end(new ClientError('noWatcher', { path, message }));
  };

  #push(event: WatchEvent): void {
    if (this.#isOver) return;
    if (this.#listener !== undefined) return this.#listener(event);
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) return waiting.resolve({ done: false, value: event });
    this.#events.push(event);
    if (this.#events.length <= this.#ports.eventsMax) return;
    this.#events = [{ type: 'gap', path: this.#ports.path }];
  }

  #end(error?: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopListening?.();
    this.#ports.stop(this.#watch);
    const [first, ...others] = this.#waiting;
    this.#waiting = [];
    if (first === undefined || error === undefined) {
      this.#error = error;
      first?.resolve(DONE);
    } else {
      first.reject(error);
    }
    for (const waiting of others) waiting.resolve(DONE);
  }
}
