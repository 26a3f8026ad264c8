import type { OnDone } from '../file-system.ts';

interface Write {
  readonly begin: (onDone: OnDone) => void;
  readonly onDone: OnDone;
}

/** Delays the durable writes of a node while its files are being copied. */
export class WriteGate {
  /** Undefined while the gate is open. */
  #delayed: Write[] | undefined;
  #failure: Error | undefined;
  #inFlight = 0;
  #onIdle: (() => void) | undefined;

  pass(begin: Write['begin'], onDone: OnDone): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#delayed !== undefined) return void this.#delayed.push({ begin, onDone });
    begin((error) => {
      this.#inFlight -= 1;
      onDone(error);
      this.#checkIdle();
    });
    this.#inFlight += 1;
  }

  /** @param onIdle called, possibly at once, when no write is in flight */
  close(onIdle: () => void): void {
    this.#delayed ??= [];
    this.#onIdle = onIdle;
    this.#checkIdle();
  }

  open(): void {
    const delayed = this.#delayed ?? [];
    this.#delayed = undefined;
    for (const { begin, onDone } of delayed) {
      try {
        this.pass(begin, onDone);
      } catch (error) {
        onDone(error as Error);
      }
    }
  }

  /** Fails the delayed writes, and all later ones. */
  fail(error: Error): void {
    this.#failure = error;
    this.open();
  }

  #checkIdle(): void {
    const onIdle = this.#onIdle;
    if (onIdle === undefined || this.#inFlight > 0) return;
    this.#onIdle = undefined;
    onIdle();
  }
}
