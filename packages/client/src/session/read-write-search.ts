import { ATTEMPT_MS_MAX, READ_WRITE_SEARCH_MS_MAX, READ_WRITE_SEARCH_MS_MIN } from '../limits.ts';
import type { Runtime, Transport } from '../runtime.ts';
import { askWord } from './four-letter-word.ts';
import type { HostList } from './host-list.ts';
import { cleared } from './timer.ts';

/**
 * While the client is connected to a read-only server, polls the servers in turn with the
 * four-letter word `isro` to find one that has a quorum.
 */
export class ReadWriteSearch {
  readonly #runtime: Runtime;
  readonly #hosts: HostList;
  readonly #onFound: () => void;
  #timer: unknown;
  #transport: Transport | undefined;
  #next = 0;
  #pauseMs = READ_WRITE_SEARCH_MS_MIN;

  constructor(runtime: Runtime, hosts: HostList, onFound: () => void) {
    this.#runtime = runtime;
    this.#hosts = hosts;
    this.#onFound = onFound;
  }

  start(): void {
    this.stop();
    this.#pauseMs = READ_WRITE_SEARCH_MS_MIN;
    this.#askLater();
  }

  stop(): void {
    this.#timer = cleared(this.#runtime, this.#timer);
    this.#transport?.destroy();
    this.#transport = undefined;
  }

  #askLater(): void {
    this.stop();
    this.#setTimer(() => this.#ask(), this.#pauseMs);
    this.#pauseMs = Math.min(this.#pauseMs * 2, READ_WRITE_SEARCH_MS_MAX);
  }

  #ask(): void {
    const { targets } = this.#hosts;
    const target = targets[this.#next++ % targets.length]!;
    this.#setTimer(() => this.#askLater(), ATTEMPT_MS_MAX);
    this.#transport = askWord(this.#runtime, target, 'isro', (answer) => {
      if (!answer.startsWith('rw')) return this.#askLater();
      this.stop();
      this.#onFound();
    });
  }

  #setTimer(onTime: () => void, delayMs: number): void {
    cleared(this.#runtime, this.#timer);
    this.#timer = this.#runtime.setTimer(onTime, delayMs);
  }
}
