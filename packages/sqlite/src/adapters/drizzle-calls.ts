/** Code for Drizzle's synchronous drivers awaits nothing. These checks keep it from losing writes. */
import { realTime } from '@bellwether/basics';
import { SqlError } from '../errors.ts';

const notAwaited = (what: string): SqlError =>
  new SqlError(
    'TRANSACTION_MISUSED',
    `${what} was not awaited. This driver is asynchronous: make the transaction's callback async, and await each call in it`,
  );

/** A promise that knows whether its result has been asked for. */
class Call<T> extends Promise<T> {
  static override readonly [Symbol.species] = Promise;
  onAwaited: (() => void) | undefined;

  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.onAwaited?.();
    return super.then(onValue, onError);
  }

  get changes(): never {
    throw notAwaited('the result of run()');
  }

  get lastInsertRowid(): never {
    return this.changes;
  }
}

/** The calls that one transaction's callback has started. */
export class Calls {
  /** With the name of each call whose result the callback cannot have done without. */
  readonly #unawaited = new Map<Promise<unknown>, string | undefined>();

  /** @param what omitted for a call that is made only for its effect */
  add<T>(result: Promise<T>, what?: string): Promise<T> {
    const call = new Call<T>((resolve) => resolve(result));
    call.catch(() => undefined);
    call.onAwaited = () => this.#unawaited.delete(result);
    this.#unawaited.set(result, what);
    return call;
  }

  /** @throws the error of a write that was not awaited; SqlError TRANSACTION_MISUSED */
  async finish(): Promise<void> {
    for (const [result, what] of this.#unawaited) {
      if (what !== undefined) throw notAwaited(what);
      await result;
    }
  }
}

let hasWarned = false;

/** Drizzle starts a raw statement only when it is awaited or put into a batch. */
export function warnIfUnused<Query extends object>(query: Query): Query {
  if (hasWarned) return query;
  let isUsed = false;
  const methods = query as Record<string, () => unknown>;
  for (const name of ['execute', '_prepare', 'getSQL']) {
    const original = methods[name]!;
    methods[name] = () => {
      isUsed = true;
      return original.call(query);
    };
  }
  realTime.setImmediate(() => {
    if (isUsed || hasWarned) return;
    hasWarned = true;
    process.emitWarning(
      "a statement of Drizzle's run() has not been executed. This driver is asynchronous: await the call, or pass it to batch()",
      'DatabaseWarning',
    );
  });
  return query;
}
