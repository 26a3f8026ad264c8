import { onceAborted } from '@bellwether/basics';
import type { Claim } from './claim.ts';
import type { Consumer, Demand } from './consumer.ts';
import { TAKE_POLICY } from './options.ts';
import { type Picked, Picker, type PickRequest } from './picker.ts';

interface Taker {
  readonly patience: 'waits' | 'tries';
  resolve(claim: Claim | undefined): void;
  reject(error: Error): void;
}

/** The calls of `take`, `tryTake` and `use` in progress. They get items in strict order. */
export class Takers implements Demand {
  readonly policy = TAKE_POLICY;
  readonly claimsSingly = true;
  readonly #picker = new Picker();
  readonly #takers = new Set<Taker>();

  take(
    consumer: Consumer,
    patience: Taker['patience'],
    signal: AbortSignal,
  ): Promise<Claim | undefined> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const leaving =
        <Result>(settle: (result: Result) => void) =>
        (result: Result): void => {
          stopListening();
          this.#takers.delete(taker);
          if (this.#takers.size === 0) consumer.remove(this);
          settle(result);
        };
      const taker: Taker = { patience, resolve: leaving(resolve), reject: leaving(reject) };
      const stopListening = onceAborted(signal, () => taker.reject(signal.reason as Error));
      this.#takers.add(taker);
      consumer.add(this, this.#picker);
    });
  }

  room(): number {
    return this.#takers.size;
  }

  pick(picker: Picker, request: PickRequest): Picked {
    return this.#trying().length > 0 ? picker.first(request) : picker.inTurn(request);
  }

  start(claim: Claim): void {
    const [first] = this.#takers;
    first!.resolve(claim);
  }

  onEmpty(): void {
    for (const taker of this.#trying()) taker.resolve(undefined);
  }

  onError(error: Error): void {
    for (const taker of this.#takers) taker.reject(error);
  }

  #trying(): Taker[] {
    return [...this.#takers].filter(({ patience }) => patience === 'tries');
  }
}
