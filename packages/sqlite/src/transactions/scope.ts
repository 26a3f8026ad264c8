import { AsyncLocalStorage } from 'node:async_hooks';
import type { Application, Enclosing } from '../application.ts';
import { misused } from '../sql/transaction.ts';

/** Notices a call on a database from inside its own transaction, for which a write would wait. */
export class Scope {
  readonly #storage = new AsyncLocalStorage<readonly object[]>();
  /** With the application's job that has begun each. */
  readonly #open = new Map<object, object | undefined>();
  readonly #app: Application['context'];

  constructor(app: Application['context']) {
    this.#app = app;
  }

  run<T>(transaction: Enclosing, work: () => T): T {
    this.#open.set(transaction, this.#currentJob());
    return this.#storage.run([...this.#current, transaction], () =>
      this.#app ? this.#app.transactions.run(transaction, work) : work(),
    );
  }

  #currentJob(): object | undefined {
    return this.#app?.crashGate.currentWork;
  }

  isInside(transaction: object): boolean {
    return this.#current.includes(transaction);
  }

  /** The open transaction and savepoints whose callbacks have led to this call. */
  get #current(): readonly object[] {
    return this.#storage.getStore()?.filter((it) => this.#open.has(it)) ?? [];
  }

  onEnded(transaction: object): void {
    // Before Node.js 24, an enabled storage slows down every promise of the process.
    if (this.#open.delete(transaction) && this.#open.size === 0) this.#storage.disable();
  }

  /** @throws SqlError TRANSACTION_MISUSED */
  checkOutside(): void {
    if (this.#open.size === 0) return;
    // The jobs of a worker that was started in a callback inherit its context, but not its wait.
    if (!this.#current.some((it) => this.#open.get(it) === this.#currentJob())) return;
    throw misused(
      'the database was used inside its own transaction, where a write would wait for ever and a ' +
        "query would miss the transaction's writes: use the callback's argument, tx",
    );
  }
}
