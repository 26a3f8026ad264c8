import { AsyncLocalStorage } from 'node:async_hooks';

/** A transaction of one of the application's databases, or a savepoint in it. */
export interface Enclosing {
  /** Its `tx`. */
  readonly calls: object;
  /** False once it is being committed. One that was rolled back stays in force, and refuses puts. */
  readonly takesPuts: boolean;
}

interface Link {
  readonly transaction: Enclosing;
  readonly job: object | undefined;
  readonly outer: Link | undefined;
}

/** Tells a put in which transaction's callback it runs. */
export class EnclosingTransactions {
  readonly #storage = new AsyncLocalStorage<Link | undefined>();
  readonly #currentJob: () => object | undefined;

  constructor(currentJob: () => object | undefined) {
    this.#currentJob = currentJob;
  }

  run<T>(transaction: Enclosing, work: () => T): T {
    return this.#storage.run({ transaction, job: this.#currentJob(), outer: this.#link }, work);
  }

  get current(): object | undefined {
    return this.#link?.transaction.calls;
  }

  get #link(): Link | undefined {
    let link = this.#storage.getStore();
    while (link?.transaction.takesPuts === false) link = link.outer;
    // The jobs of a worker that was started in a callback inherit its context, but not its work.
    return link !== undefined && link.job === this.#currentJob() ? link : undefined;
  }
}
